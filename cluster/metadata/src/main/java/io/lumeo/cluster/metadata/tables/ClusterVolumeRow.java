package io.lumeo.cluster.metadata.tables;

import io.lumeo.block.holder.LegacyHolderTags;
import io.lumeo.block.holder.VolumeHolders;
import io.lumeo.cluster.metadata.VolumeMetadata;
import java.util.BitSet;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/// The mutable state of a [VolumeMetadata]: its extent table, and its sizes as of the last scan.
public final class ClusterVolumeRow {
  public static final long NOT_COMPUTED = -1;

  /// Limits the extents that one command creates: 64 TiB with standard extents.
  public static final int MAX_SLOTS = 1 << 18;

  public final VolumeLineage lineage;

  /// The uncommitted copy-on-write children by slot. This volume holds a reference to each.
  public final TreeMap<Integer, ExtentRow> pendingChildren = new TreeMap<>();

  /// The extents that this volume is writing; maintained by
  /// [io.lumeo.cluster.metadata.space.ExtentAccounting].
  public final ExtentIdSet active = new ExtentIdSet();

  public VolumeMetadata volume;
  public ExtentRow[] slots = ExtentRow.NONE;

  /// The copy-on-write slots, where a write creates a child.
  public BitSet cow = new BitSet();

  public long sharedBytes = NOT_COMPUTED;
  public long uniqueBytes = NOT_COMPUTED;
  public long mappedBytes;

  /// See [io.lumeo.cluster.metadata.ClusterState#resumableEpoch].
  public long resumableEpoch;

  /// The command index of the last rollback, or 0.
  public long branch;

  /// Excludes those in [LegacyHolderTags], so that old log entries replay identically.
  public VolumeHolders storedHolders = VolumeHolders.NONE;

  public ClusterVolumeRow(VolumeMetadata volume, VolumeLineage lineage) {
    this.volume = volume;
    this.lineage = lineage;
  }

  /// Returns the estimated heap usage of a volume or snapshot, without its extent table.
  public static long memoryBytes(String name, Set<String> tags) {
    return 1000 + name.length() + tags.stream().mapToLong(tag -> 90 + tag.length()).sum();
  }

  public String uuid() {
    return volume.uuid();
  }

  /// All its holders.
  public VolumeHolders holders() {
    var tagged = LegacyHolderTags.in(volume.tags());
    return tagged.isEmpty()
        ? storedHolders
        : new VolumeHolders(
            storedHolders.version(),
            Stream.concat(tagged.stream(), storedHolders.entries().stream()).toList());
  }

  @Override
  public String toString() {
    return (volume.snapshot() ? "snapshot " : "volume ") + volume.name();
  }
}
