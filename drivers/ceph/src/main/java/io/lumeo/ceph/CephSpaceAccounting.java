package io.lumeo.ceph;

import io.lumeo.block.StorageException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.storage.ReclaimableSnapshotSpace;
import io.lumeo.storage.SpaceAccounting;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/// Measures the space of RBD images and snapshots from the history of their objects. Thread-safe.
final class CephSpaceAccounting implements SpaceAccounting {
  private final CephStateReader reader;
  private final RbdImageLocationCache locations;
  private final CephScanner scanner;
  private final RbdDiffCalculator diffs;

  CephSpaceAccounting(
      CephStateReader reader,
      RbdImageLocationCache locations,
      CephScanner scanner,
      RbdDiffCalculator diffs) {
    this.reader = reader;
    this.locations = locations;
    this.scanner = scanner;
    this.diffs = diffs;
  }

  @Override
  public List<ReclaimableSnapshotSpace> snapshotSpace(String pool) throws StorageException {
    return spaces(
        locations.list(scanner.recentMap(), List.of(pool)).getFirst(),
        _ -> true,
        ProgressMonitor.none());
  }

  private List<ReclaimableSnapshotSpace> spaces(
      RbdNamespaceListing listing, Predicate<RbdVolume> wanted, ProgressMonitor progress)
      throws StorageException {
    return histories(listing, wanted, progress).stream()
        .flatMap(it -> it.spaces().stream())
        .toList();
  }

  /// Measures the images that have a matching snapshot.
  private List<RbdObjectHistory> histories(
      RbdNamespaceListing listing, Predicate<RbdVolume> wanted, ProgressMonitor progress)
      throws StorageException {
    var images =
        listing.all().stream()
            .filter(RbdVolume::isSnapshot)
            .filter(wanted)
            .map(listing::imageOf)
            .distinct()
            .toList();
    var histories = new ArrayList<RbdObjectHistory>();
    for (int i = 0; i < images.size(); i++) {
      var image = images.get(i);
      progress.report("count", i, images.size());
      if (listing.all().stream()
          .filter(it -> it.image().id().equals(image.key()))
          .allMatch(RbdVolume::isAddressable)) {
        histories.add(diffs.history(listing, image, progress));
      }
    }
    return histories;
  }

  /// Ceph keeps the data of a snapshot while it has clones. The snapshots of a clone are not
  /// measured, because `rbd diff` reports the parent's data as their own.
  @Override
  public Map<String, Long> freedBytes(Map<String, Set<String>> sets, ProgressMonitor progress)
      throws StorageException {
    var listings = scanner.scan(false).listings();
    var all = listings.stream().flatMap(listing -> listing.all().stream()).toList();
    var parents = all.stream().map(it -> it.image().parent()).collect(Collectors.toSet());
    var cloned =
        all.stream()
            .filter(it -> parents.contains(it.namespace().spec(it.path())))
            .map(RbdVolume::uuid)
            .collect(Collectors.toSet());
    var bytes = new HashMap<String, Long>();
    for (var set : sets.entrySet()) {
      var uuids = set.getValue();
      var unmeasured = new HashSet<>(uuids);
      long freed = 0;
      for (var listing : listings) {
        for (var history :
            histories(
                listing,
                it -> uuids.contains(it.uuid()) && it.image().parent().isEmpty(),
                progress)) {
          freed += history.freedBytes(uuid -> uuids.contains(uuid) && !cloned.contains(uuid));
          history.spaces().forEach(space -> unmeasured.remove(space.snapshot()));
        }
      }
      if (unmeasured.isEmpty()) {
        bytes.put(set.getKey(), freed);
      }
    }
    return bytes;
  }

  @Override
  public Map<String, Long> exclusiveBytes(Set<String> volumes, ProgressMonitor progress)
      throws StorageException {
    var map = scanner.recentMap();
    if (volumes.stream().anyMatch(uuid -> locations.namespaceOf(map, uuid).isEmpty())) {
      scanner.scan(false);
    }
    var bytes = new HashMap<String, Long>();
    for (var namespace :
        volumes.stream()
            .flatMap(it -> locations.namespaceOf(map, it).stream())
            .distinct()
            .toList()) {
      var listing = locations.list(map, namespace);
      spaces(listing, it -> volumes.contains(it.uuid()), progress)
          .forEach(it -> bytes.put(it.snapshot(), it.uniqueBytes()));
      var written = reader.writtenBytes(namespace, _ -> {});
      listing.volumes().stream()
          .filter(item -> !item.isSnapshot() && written.containsKey(item.key()))
          .forEach(image -> bytes.put(image.uuid(), written.get(image.key())));
    }
    bytes.keySet().retainAll(volumes);
    return bytes;
  }
}
