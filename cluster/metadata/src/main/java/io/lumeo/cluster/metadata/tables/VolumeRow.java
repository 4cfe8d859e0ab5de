package io.lumeo.cluster.metadata.tables;

import io.lumeo.cluster.metadata.Volume;
import java.util.BitSet;
import java.util.TreeMap;

/// A [Volume] with its table and the sizes of the last scan.
public final class VolumeRow {
  public static final long NOT_COMPUTED = -1;

  public final Lineage lineage;

  /// The children that are being made, by slot. Each counts this volume as its referrer.
  public final TreeMap<Integer, ExtentRow> unborn = new TreeMap<>();

  /// The extents whose writer it is; kept by the [io.lumeo.cluster.metadata.space.Ledger].
  public final PidSet active = new PidSet();

  public Volume volume;
  public ExtentRow[] slots = ExtentRow.NONE;

  /// The slots at which a write makes a child.
  public BitSet cow = new BitSet();

  public long sharedBytes = NOT_COMPUTED;
  public long uniqueBytes = NOT_COMPUTED;
  public long mappedBytes;

  /// See [io.lumeo.cluster.metadata.ClusterState#resumableEpoch].
  public long resumableEpoch;

  /// The decision that last rolled it back, or 0.
  public long branch;

  public VolumeRow(Volume volume, Lineage lineage) {
    this.volume = volume;
    this.lineage = lineage;
  }

  public String uuid() {
    return volume.uuid();
  }

  @Override
  public String toString() {
    return (volume.snapshot() ? "snapshot " : "volume ") + volume.name();
  }
}
