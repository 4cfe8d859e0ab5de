package io.lumeo.ceph;

import io.lumeo.block.StorageException;
import io.lumeo.storage.naming.VolumeTags;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Finds images that have not been read or written for months. Ceph reports this per image, so only
/// unlocked images without clones are queried, at most a few hundred per scan and each once a day.
/// Thread-safe.
final class UnusedImageDetector {
  static final Duration UNUSED_AFTER = Duration.ofDays(90);

  private static final Duration CACHE_TTL = Duration.ofDays(1);
  private static final int MAX_QUERIES = 200;

  private final CephStateReader reader;
  private Map<String, LastAccess> known = Map.of();

  private record LastAccess(Instant queriedAt, Instant accessedAt) {}

  UnusedImageDetector(CephStateReader reader) {
    this.reader = reader;
  }

  /// Returns the last access time of each unused image, by uuid.
  synchronized Map<String, Instant> find(CephInventory scan) throws StorageException {
    var now = scan.takenAt();
    var uses = new HashMap<String, LastAccess>();
    int queries = 0;
    for (var image : candidates(scan)) {
      var use = known.get(image.uuid());
      if ((use == null || use.queriedAt().plus(CACHE_TTL).isBefore(now))
          && queries++ < MAX_QUERIES) {
        use = new LastAccess(now, lastUse(image, now));
      }
      if (use != null) {
        uses.put(image.uuid(), use);
      }
    }
    known = uses;
    var unused = new HashMap<String, Instant>();
    uses.forEach((uuid, use) -> unused.put(uuid, use.accessedAt()));
    unused.values().removeIf(last -> !isLongAgo(last, now));
    return unused;
  }

  /// Returns the images to query, least recently queried first.
  private List<RbdVolume> candidates(CephInventory scan) {
    var all = scan.listings().stream().flatMap(listing -> listing.volumes().stream()).toList();
    var parents =
        all.stream()
            .map(item -> item.image().parent().replaceFirst("@.*", ""))
            .collect(Collectors.toSet());
    var now = scan.takenAt();
    return all.stream()
        .filter(item ->
            !item.isSnapshot()
                && item.isAddressable()
                && !item.image().locked()
                && !VolumeTags.isInTrash(item.tags()))
        .filter(item ->
            !parents.contains(item.namespace().spec(item.path()))
                && !scan.mappings().containsKey(item.namespace().spec(item.path())))
        .filter(
            item -> item.label().createdAt() == null || isLongAgo(item.label().createdAt(), now))
        .sorted(
            Comparator.comparing(item ->
                Optional.ofNullable(known.get(item.uuid()))
                    .map(LastAccess::queriedAt)
                    .orElse(Instant.MIN)))
        .toList();
  }

  private Instant lastUse(RbdVolume image, Instant now) throws StorageException {
    var info = reader.info(image);
    var last =
        Stream.concat(
                info.at("access_timestamp").time().stream(),
                info.at("modify_timestamp").time().stream())
            .max(Comparator.naturalOrder())
            .orElse(now);
    return isLongAgo(last, now) && reader.watchers(image).isEmpty() ? last : now;
  }

  private static boolean isLongAgo(Instant then, Instant now) {
    return then.plus(UNUSED_AFTER).isBefore(now);
  }
}
