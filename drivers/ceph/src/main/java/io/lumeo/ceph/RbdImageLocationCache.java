package io.lumeo.ceph;

import io.lumeo.block.StorageException;
import io.lumeo.ceph.report.OsdMap;
import io.lumeo.ceph.report.RbdNamespace;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/// Caches the location of each volume, so that a change reads only its own images; listing a
/// namespace opens all of them. A location is only a hint: if the uuid is not found there, the
/// namespace is listed. Thread-safe.
final class RbdImageLocationCache {
  private final String system;
  private final CephStateReader reader;

  /// Keyed by namespace uuid.
  private final Map<String, NamespaceEntries> namespaces = new HashMap<>();

  /// @param byUuid the location of each volume
  private record NamespaceEntries(RbdNamespace namespace, Map<String, ImageLocation> byUuid) {}

  /// @param path as [RbdVolume#path]; empty if `rbd` does not find it by that
  private record ImageLocation(String path) {
    static ImageLocation of(RbdVolume item) {
      return new ImageLocation(item.isFoundByPath() ? item.path() : "");
    }

    ImageLocation renamed(String from, String to) {
      return path.equals(from) || path.startsWith(from + "@")
          ? new ImageLocation(to + path.substring(from.length()))
          : this;
    }
  }

  RbdImageLocationCache(String system, CephStateReader reader) {
    this.system = system;
    this.reader = reader;
  }

  /// Reads the namespaces that are or contain these uuids, in order, each with only the requested
  /// images.
  List<RbdNamespaceListing> read(OsdMap map, List<String> uuids) throws StorageException {
    var wanted = new LinkedHashMap<RbdNamespace, List<String>>();
    for (var uuid : uuids) {
      var namespace = namespaceOf(map, uuid);
      if (namespace.isEmpty()) {
        return list(map, uuids);
      }
      wanted.computeIfAbsent(namespace.get(), _ -> new ArrayList<>()).add(uuid);
    }
    var listings = new ArrayList<RbdNamespaceListing>();
    for (var entry : wanted.entrySet()) {
      var namespace = entry.getKey();
      var listing = reader.read(map, namespace, paths(namespace, entry.getValue()));
      var images = listing.all().stream().map(it -> it.image().name()).collect(Collectors.toSet());
      listings.add(
          entry.getValue().stream().allMatch(listing::contains)
              ? listing.withKnownNames(name -> hasName(namespace, name, images))
              : list(map, namespace));
    }
    return listings;
  }

  /// Like [#read], but with all images. Other namespaces are searched only for uncached uuids.
  List<RbdNamespaceListing> list(OsdMap map, List<String> uuids) throws StorageException {
    var listings = new LinkedHashMap<RbdNamespace, RbdNamespaceListing>();
    for (var uuid : uuids) {
      var known = namespaceOf(map, uuid);
      if (known.isEmpty() || !listings.containsKey(known.get())) {
        var listing = known.isEmpty() ? search(map, uuid) : list(map, known.get());
        listings.put(listing.namespace(), listing);
      }
    }
    return List.copyOf(listings.values());
  }

  /// Returns the namespaces that are or contain these uuids.
  List<RbdNamespace> namespaces(OsdMap map, List<String> uuids) throws StorageException {
    var found = new LinkedHashSet<RbdNamespace>();
    for (var uuid : uuids) {
      var known = namespaceOf(map, uuid);
      found.add(known.isEmpty() ? search(map, uuid).namespace() : known.get());
    }
    return List.copyOf(found);
  }

  private RbdNamespaceListing search(OsdMap map, String uuid) throws StorageException {
    for (var namespace : reader.namespaces(map, _ -> {})) {
      var listing = list(map, namespace);
      if (listing.contains(uuid)) {
        return listing;
      }
    }
    throw RbdNamespaceListing.notFound(uuid, system);
  }

  /// Lists one namespace and updates the cache.
  RbdNamespaceListing list(OsdMap map, RbdNamespace namespace) throws StorageException {
    var listing = reader.list(map, namespace);
    var byUuid = new HashMap<String, ImageLocation>();
    listing.volumes().forEach(item -> byUuid.put(item.uuid(), ImageLocation.of(item)));
    synchronized (this) {
      namespaces.put(namespace.uuid(), new NamespaceEntries(namespace, byUuid));
    }
    return listing;
  }

  /// Updates the cache with the effects of a plan.
  synchronized void applySteps(List<CephPlanStep> steps) {
    for (var step : steps) {
      var byUuid = locationsIn(step.namespace());
      switch (step.action()) {
        case LABEL ->
            RbdVolumeLabel.fromJson(step.value())
                .ifPresent(label -> applyLabel(byUuid, step.path(), label));
        case RENAME -> byUuid.replaceAll((_, it) -> it.renamed(step.path(), step.value()));
        case REMOVE -> byUuid.values().removeIf(it -> it.path().equals(step.path()));
        default -> {}
      }
    }
  }

  private static void applyLabel(
      Map<String, ImageLocation> byUuid, String path, RbdVolumeLabel label) {
    if (label.hidden()) {
      byUuid.values().removeIf(it -> it.path().equals(path));
    } else if (label.uuid() != null) {
      byUuid.put(label.uuid(), new ImageLocation(path));
    }
  }

  /// Returns the namespace in which the uuid was last seen.
  synchronized Optional<RbdNamespace> namespaceOf(OsdMap map, String uuid) {
    return namespaces.entrySet().stream()
        .filter(it -> it.getKey().equals(uuid) || it.getValue().byUuid().containsKey(uuid))
        .findFirst()
        .flatMap(it -> it.getValue().namespace().resolveIn(map))
        .or(() -> reader.dataPool(map, uuid));
  }

  private synchronized List<String> paths(RbdNamespace namespace, Collection<String> uuids) {
    return uuids.stream()
        .map(locationsIn(namespace.uuid())::get)
        .filter(Objects::nonNull)
        .map(ImageLocation::path)
        .filter(path -> !path.isEmpty())
        .toList();
  }

  /// @param read the images that were just read, whose cached names are ignored
  private synchronized boolean hasName(RbdNamespace namespace, String name, Set<String> read) {
    return locationsIn(namespace.uuid()).values().stream()
        .anyMatch(it -> it.path().equals(name) && !read.contains(name));
  }

  private Map<String, ImageLocation> locationsIn(String namespace) {
    var entries = namespaces.get(namespace);
    return entries == null ? new HashMap<>() : entries.byUuid();
  }
}
