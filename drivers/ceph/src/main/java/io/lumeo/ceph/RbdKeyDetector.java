package io.lumeo.ceph;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.StorageException;
import io.lumeo.filesystem.LuksHeader;
import io.lumeo.storage.content.VolumeRange;
import io.lumeo.storage.naming.VolumeTags;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;

/// Finds the images and snapshots that were created as encrypted, but have no key. Their clients
/// bypass Lumeo, so they can have plaintext, and only their first sector shows that. Thread-safe.
///
/// The header of a snapshot, or of an image with a key, is read once.
final class RbdKeyDetector {
  // The values in the caches.
  private static final long HAS_KEY = 0;
  private static final long PLACEHOLDER = 1;
  private static final long NO_HEADER = 2;

  private final CephClient client;
  private final RbdDiffStreamCache streams;
  private final RbdImageAttributeCache snapshots;
  private final RbdImageAttributeCache images;

  /// @param directory where the caches are kept
  RbdKeyDetector(CephClient client, RbdDiffStreamCache streams, Path directory) {
    this.client = client;
    this.streams = streams;
    snapshots = new RbdImageAttributeCache(directory.resolve("snapshot-headers"));
    images = new RbdImageAttributeCache(directory.resolve("image-headers"));
  }

  /// Returns the tags that the headers add to a namespace's volumes, by their keys. The listing
  /// gets a warning about those that were not read.
  Map<String, Set<String>> tags(RbdNamespaceListing listing) throws StorageException {
    var ofSnapshots = lookUp(listing, snapshots, true, _ -> true);
    var headers = new HashMap<>(ofSnapshots);
    // A rollback could take the key away again.
    Predicate<RbdVolume> keepsItsKey =
        item ->
            item.image().snapshots().stream()
                .map(snapshot -> RbdVolume.key(item.image(), snapshot))
                .allMatch(key -> ofSnapshots.getOrDefault(key, HAS_KEY) == HAS_KEY);
    headers.putAll(lookUp(listing, images, false, keepsItsKey));
    var tags = new HashMap<String, Set<String>>();
    headers.forEach((key, header) -> {
      if (header == PLACEHOLDER) {
        tags.put(key, Set.of(VolumeTags.KEYLESS));
      } else if (header == NO_HEADER) {
        tags.put(key, Set.of(VolumeTags.KEYLESS, VolumeTags.PLAINTEXT));
      }
    });
    return tags;
  }

  /// @param mayCache whether an item's header can be remembered; an image's only if it has a key
  private Map<String, Long> lookUp(
      RbdNamespaceListing listing,
      RbdImageAttributeCache cache,
      boolean ofSnapshots,
      Predicate<RbdVolume> mayCache)
      throws StorageException {
    var items = new LinkedHashMap<String, RbdVolume>();
    listing.volumes().stream()
        .filter(item -> item.isSnapshot() == ofSnapshots && item.isFoundByPath())
        .filter(item -> VolumeTags.isEncrypted(item.tags()))
        .filter(item -> !VolumeTags.isIncompleteCopy(item.tags()))
        .filter(item -> item.sizeBytes() >= BlockDevice.SECTOR_BYTES)
        .forEach(item -> items.put(item.key(), item));
    var headers = new HashMap<String, Long>();
    headers.putAll(
        cache.lookUp(
            listing.namespace(),
            items.keySet(),
            RbdImageAttributeCache.MAX_QUERIES,
            key -> {
              var item = Objects.requireNonNull(items.get(key));
              try {
                long header = read(item);
                headers.put(key, header);
                return mayCache.test(item) && (ofSnapshots || header == HAS_KEY)
                    ? Map.of(key, header)
                    : Map.of();
              } catch (StorageException.NotFound | StorageException.CommandFailed _) {
                return Map.of(); // the warning below counts it, and the next scan tries again
              }
            }));
    if (headers.size() < items.size()) {
      listing
          .warnings()
          .add(
              ("the LUKS headers of %d images or snapshots of %s have not been read yet; until a"
                      + " later scan, they are assumed to have a key")
                  .formatted(items.size() - headers.size(), listing.namespace().spec()));
    }
    return headers;
  }

  private long read(RbdVolume item) throws StorageException {
    var sector = List.of(new VolumeRange(0, BlockDevice.SECTOR_BYTES));
    try (var start = new RbdExtentChannel(client, streams, item, sector, false)) {
      return LuksHeader.parse(start.read(0, BlockDevice.SECTOR_BYTES))
          .map(header -> header.uuid() == null ? PLACEHOLDER : HAS_KEY)
          .orElse(NO_HEADER);
    }
  }
}
