package io.lumeo.cluster.protocol.status;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_NULL;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.lumeo.block.holder.VolumeHolders;
import io.lumeo.cluster.protocol.ClusterVolumeChange;
import io.lumeo.storage.naming.VolumeRef;
import io.lumeo.storage.naming.VolumeTags;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Instant;
import java.util.SortedSet;
import org.jspecify.annotations.Nullable;

/// The status of a cluster volume or snapshot. Sizes are in bytes and include all replicas.
///
/// @param origin the uuid of a snapshot's volume, or of the snapshot that a volume was cloned from
///   or rolled back to
/// @param sharedBytes the cost of its shared extents; -1 until the next scan
/// @param uniqueBytes the cost of its unshared extents; -1 until the next scan
/// @param mappedBytes the approximate part of its size that holds data
/// @param debtBytes the space that a thick volume could not reserve during copy-on-write
/// @param gateway the lease holder, or null
/// @param fewestReplicas the lowest number of current replicas up among its extents
/// @param holders null if it never had one
/// @param tier null if none of its data is known to be in a performance tier; since protocol 1.4
@RecordBuilder
public record VolumeInfo(
    String uuid,
    String name,
    boolean snapshot,
    boolean trashed,
    long sizeBytes,
    ClusterVolumeChange.Options options,
    @Nullable String origin,
    Instant createdAt,
    SortedSet<String> tags,
    long sharedBytes,
    long uniqueBytes,
    long mappedBytes,
    long debtBytes,
    @Nullable String gateway,
    int fewestReplicas,
    @JsonInclude(NON_NULL) @Nullable VolumeHolders holders,
    @JsonInclude(NON_NULL) @Nullable TierShare tier)
    implements VolumeInfoRecordBuilder.With {

  /// The part of a volume's data that is in a performance tier. Both sizes include all replicas,
  /// and the data that it shares with other volumes.
  public record TierShare(long performanceBytes, long totalBytes) {
    /// Returns the part from 0 to 1.
    public double ratio() {
      return (double) performanceBytes / Math.max(1, totalBytes);
    }
  }

  /// Its holders, never null.
  public VolumeHolders holdersOrNone() {
    return holders == null ? VolumeHolders.NONE : holders;
  }

  /// Whether these tags mark an incomplete copy from another system. Gateways do not serve such a
  /// volume; only the copying command attaches it.
  public static boolean isIncompleteCopy(SortedSet<String> tags) {
    return tags.stream().anyMatch(tag -> tag.startsWith("lumeo.arriving="));
  }

  /// Returns a reference for the storage model's rules. Its origin comes from the tags, because
  /// [#origin] changes with a rollback and is unknown for a copy.
  public VolumeRef ref() {
    return new VolumeRef(
        uuid, name, snapshot, VolumeTags.originIn(tags).orElse(snapshot ? origin : null), tags);
  }
}
