package io.lumeo.copies;

import static io.lumeo.storage.content.MappedRange.UNIT_BYTES;

import io.lumeo.block.StorageException;
import io.lumeo.problem.Message;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.Volume;
import io.lumeo.storage.content.DamageMark;
import io.lumeo.storage.content.VolumeDamage;
import io.lumeo.storage.content.VolumeRange;
import io.lumeo.storage.naming.Timeline;
import io.lumeo.storage.naming.VolumeNameResolver;
import io.lumeo.storage.plan.Change;
import java.util.List;
import java.util.TreeSet;
import java.util.stream.LongStream;

/// Marks snapshots that have wrong data, such as copies that were made from a damaged source. The
/// marks are their tags, so no comparison with an equally damaged source removes them.
public final class SnapshotDamage {
  /// LVM's metadata area is small, and one mark already prevents the use of a snapshot.
  private static final int MAX_MARKS = 32;

  private SnapshotDamage() {}

  /// Returns the damage that a pool has recorded for a volume whose read has failed, or else the
  /// failure itself.
  public static StorageException explain(
      StorageSystem system, Volume snapshot, StorageException failure) {
    try {
      var inventory = system.basicInventory();
      var ranges =
          inventory.volume(snapshot.uuid()).map(VolumeDamage::unreadableIn).orElse(List.of());
      if (!ranges.isEmpty()) {
        var damaged =
            DamageMark.refusal(
                Message.of("read"),
                new VolumeNameResolver(inventory).address(snapshot).path(),
                ranges);
        damaged.addSuppressed(failure);
        return damaged;
      }
    } catch (StorageException unreachable) {
      failure.addSuppressed(unreachable);
    }
    return failure;
  }

  /// Marks a snapshot, and the later ones of its volume that share the ranges with it.
  ///
  /// @param ranges ascending and disjoint
  public static void mark(
      StorageSystem system,
      Volume snapshot,
      List<VolumeRange> ranges,
      SnapshotCopier.ChangeApplier applier)
      throws StorageException {
    for (var other : system.basicInventory().volumes()) {
      if (other.isSnapshot()
          && other.kind() != Volume.Kind.CLASSIC_SNAPSHOT
          && !other.isIncompleteCopy()
          && other.pool().equals(snapshot.pool())
          && SnapshotCopier.originOf(other).equals(SnapshotCopier.originOf(snapshot))
          && !Timeline.isOlder(/* snapshot= */ other, /* other= */ snapshot)) {
        var tags = new TreeSet<String>();
        approximateMarks(shared(system, snapshot, other, ranges))
            .forEach(mark -> tags.add(mark.tag()));
        if (!other.tags().containsAll(tags)) {
          applier.applyOrThrow(system, new Change.SetTags(other.uuid(), tags, new TreeSet<>()));
        }
      }
    }
  }

  /// Marks whole units, because a write can resolve the mark of a single sector.
  private static List<DamageMark> approximateMarks(List<VolumeRange> ranges) {
    return ranges.stream()
        .flatMapToLong(range ->
            LongStream.rangeClosed(range.offset() / UNIT_BYTES, (range.end() - 1) / UNIT_BYTES))
        .distinct()
        .limit(MAX_MARKS)
        .mapToObj(unit ->
            new DamageMark(
                new VolumeRange(unit * UNIT_BYTES, UNIT_BYTES),
                DamageMark.UNKNOWN,
                DamageMark.UNKNOWN))
        .toList();
  }

  private static List<VolumeRange> shared(
      StorageSystem system, Volume snapshot, Volume other, List<VolumeRange> ranges)
      throws StorageException {
    if (other.uuid().equals(snapshot.uuid())) {
      return ranges;
    }
    var delta = system.data().delta(other.uuid(), snapshot.uuid());
    return VolumeRange.subtract(ranges, VolumeRange.union(delta.written(), delta.emptied()));
  }
}
