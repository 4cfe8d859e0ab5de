package io.lumeo.cluster.protocol.status;

import io.lumeo.cluster.protocol.VolumeChange;
import io.lumeo.storage.naming.OwnTags;
import io.lumeo.storage.naming.VolumeRef;
import java.time.Instant;
import java.util.SortedSet;
import org.jspecify.annotations.Nullable;

/// A volume or snapshot of a cluster. Sizes are bytes, over all replicas.
///
/// @param origin the uuid of the volume that a snapshot is of, or of the snapshot that a volume was
///   cloned from or rolled back to
/// @param sharedBytes what its extents with other referrers cost; -1 until the next scan
/// @param uniqueBytes what its other extents cost; -1 until the next scan
/// @param mappedBytes about how much of its size holds data
/// @param debtBytes what a thick volume could not reserve at a copy-on-write
/// @param gateway the holder of its lease, or null
/// @param fewestReplicas the current replicas that are up, of the extent with the fewest
public record VolumeInfo(
    String uuid,
    String name,
    boolean snapshot,
    boolean trashed,
    long sizeBytes,
    VolumeChange.Options options,
    @Nullable String origin,
    Instant createdAt,
    SortedSet<String> tags,
    long sharedBytes,
    long uniqueBytes,
    long mappedBytes,
    long debtBytes,
    @Nullable String gateway,
    int fewestReplicas) {

  /// Whether these tags mark a copy from another system that is not complete. Gateways do not serve
  /// it; only the command that writes it attaches it.
  public static boolean isIncompleteCopy(SortedSet<String> tags) {
    return tags.stream().anyMatch(tag -> tag.startsWith("lumeo.arriving="));
  }

  /// This volume for the rules of the storage model. Its origin is that in its tags: [#origin]
  /// changes with a rollback, and is unknown for a copy.
  public VolumeRef ref() {
    return new VolumeRef(
        uuid, name, snapshot, OwnTags.originIn(tags).orElse(snapshot ? origin : null), tags);
  }
}
