package io.lumeo.storage.content;

import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/// A byte range in which two snapshots may differ.
public record ChangedExtent(long offset, long lengthBytes, Kind kind) {

  /// The kind of change to an extent.
  public enum Kind {
    /// The range must be read from the snapshot.
    WRITTEN,
    /// The range had data before, and reads as zeroes in the snapshot.
    EMPTIED
  }

  /// The exclusive end offset.
  public long end() {
    return offset + lengthBytes;
  }

  /// The extents of a delta, in ascending order.
  public static List<ChangedExtent> of(SnapshotDelta delta) {
    return Stream.concat(of(delta.written(), Kind.WRITTEN), of(delta.emptied(), Kind.EMPTIED))
        .sorted(Comparator.comparingLong(ChangedExtent::offset))
        .toList();
  }

  private static Stream<ChangedExtent> of(List<VolumeRange> extents, Kind kind) {
    return extents.stream()
        .map(extent -> new ChangedExtent(extent.offset(), extent.lengthBytes(), kind));
  }

  /// The reverse of [#of(SnapshotDelta)].
  public static SnapshotDelta delta(List<ChangedExtent> changes) {
    return new SnapshotDelta(extents(changes, Kind.WRITTEN), extents(changes, Kind.EMPTIED));
  }

  private static List<VolumeRange> extents(List<ChangedExtent> changes, Kind kind) {
    return changes.stream()
        .filter(change -> change.kind() == kind)
        .map(change -> new VolumeRange(change.offset(), change.lengthBytes()))
        .toList();
  }
}
