package io.lumeo.cluster.metadata;

import java.util.BitSet;
import java.util.TreeMap;

/// A [Volume] with its table and the sizes of the last scan.
final class VolumeRow {
  static final long NOT_COMPUTED = -1;

  final Lineage lineage;

  /// The children that are being made, by slot. Each counts this volume as its referrer.
  final TreeMap<Integer, ExtentRow> unborn = new TreeMap<>();

  /// The extents whose writer it is; kept by the [Ledger].
  final PidSet active = new PidSet();

  Volume volume;
  ExtentRow[] slots = ExtentRow.NONE;

  /// The slots at which a write makes a child.
  BitSet cow = new BitSet();

  long sharedBytes = NOT_COMPUTED;
  long uniqueBytes = NOT_COMPUTED;
  long mappedBytes;

  /// See [ClusterState#resumableEpoch].
  long resumableEpoch;

  /// The decision that last rolled it back, or 0.
  long branch;

  VolumeRow(Volume volume, Lineage lineage) {
    this.volume = volume;
    this.lineage = lineage;
  }

  String uuid() {
    return volume.uuid();
  }

  @Override
  public String toString() {
    return (volume.snapshot() ? "snapshot " : "volume ") + volume.name();
  }
}
