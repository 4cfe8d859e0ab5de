package io.lumeo.copies.backup;

import static io.lumeo.storage.content.MappedRange.UNIT_BYTES;

import io.lumeo.block.StorageException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.copies.SnapshotCopier;
import io.lumeo.copies.backup.PoolScrubber.Source;
import io.lumeo.storage.Pool;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.Volume;
import io.lumeo.storage.content.VolumeRange;
import java.util.BitSet;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Gatherers;
import org.jspecify.annotations.Nullable;

/// Compares every snapshot of a pool that has a backup with that backup's checksums. Data that a
/// volume's snapshots share is read once. For one use.
final class BackupComparison {
  private static final int UNITS_PER_READ = 512;

  private final StorageSystem system;
  private final Pool pool;

  private final ProgressMonitor progress;
  private final SnapshotScrubber scrubber;
  private final Set<String> compared = new HashSet<>();

  /// The [units][io.lumeo.storage.content.MappedRange#UNIT_BYTES] of the pool's data that were
  /// compared.
  private final BitSet covered = new BitSet();

  /// Those of them that equal a backup.
  private final BitSet intact = new BitSet();

  private @Nullable BackupImage previous;

  private interface UnitVisitor {
    void visit(int slot, int dataUnit);
  }

  BackupComparison(
      StorageSystem system, Pool pool, SnapshotScrubber scrubber, ProgressMonitor progress) {
    this.system = system;
    this.pool = pool;
    this.scrubber = scrubber;
    this.progress = progress;
  }

  /// The number of snapshots that were compared.
  int snapshots() {
    return compared.size();
  }

  long coveredBytes() {
    return (long) covered.cardinality() * UNIT_BYTES;
  }

  /// Records the damage, and repairs it if the scrubber does. A backup that cannot be read is
  /// reported and skipped.
  void compare(List<Source> sources) throws StorageException {
    var tracker = scrubber.tracker;
    var bySnapshot =
        sources.stream().collect(Collectors.groupingBy(source -> source.backup().snapshotUuid()));
    for (var snapshot :
        tracker.volumes().stream()
            .filter(Volume::isSnapshot)
            .sorted(
                Comparator.comparing(SnapshotCopier::originOf)
                    .thenComparing(SnapshotCopier::takenAt))
            .toList()) {
      for (var uuid : SnapshotScrubber.sourcesOf(snapshot)) {
        for (var source : bySnapshot.getOrDefault(uuid, List.of())) {
          if (source.backup().hasWrongData()) {
            scrubber.listDamaged(source.backup());
          } else if (SnapshotScrubber.isComparable(snapshot, source.backup())) {
            scrub(snapshot, source);
          }
        }
      }
    }
  }

  /// Data without a checksum can still turn out to be unreadable.
  void readUncovered() throws StorageException {
    var read = (BitSet) covered.clone();
    long doneBytes = (long) read.cardinality() * UNIT_BYTES;
    for (var volume : scrubber.tracker.volumes()) {
      try {
        var units = new BitSet();
        system
            .scrub()
            .mappings(
                volume.uuid(),
                new VolumeRange(0, Math.clamp(volume.sizeBytes(), 1, ImageLayout.MAX_SIZE_BYTES)),
                mapped -> {
                  for (long at = mapped.offset();
                      at < Math.min(mapped.end(), volume.sizeBytes());
                      at += UNIT_BYTES) {
                    int unit =
                        Math.toIntExact((mapped.dataOffset() + at - mapped.offset()) / UNIT_BYTES);
                    if (!read.get(unit)) {
                      read.set(unit);
                      units.set(Math.toIntExact(at / UNIT_BYTES));
                    }
                  }
                });
        var batches =
            units.stream()
                .mapToObj(unit -> new VolumeRange((long) unit * UNIT_BYTES, UNIT_BYTES))
                .gather(Gatherers.windowFixed(UNITS_PER_READ))
                .iterator();
        while (batches.hasNext()) {
          var ranges = VolumeRange.normalize(batches.next(), volume.sizeBytes());
          var unreadable = scrubber.findUnreadable(volume, ranges);
          // A pool that counts errors has recorded them itself.
          if (!unreadable.isEmpty() && pool.ioErrors() == null) {
            scrubber.tracker.locate(volume, unreadable);
          }
          doneBytes += VolumeRange.totalBytes(ranges);
          progress.report(
              "read the data without a backup",
              doneBytes,
              Math.max(doneBytes, pool.data().usedBytes()));
        }
      } catch (StorageException.NotFound | StorageException.Unsupported _) {
        // It was deleted, or its system cannot list its mappings.
      }
    }
  }

  private void scrub(Volume snapshot, Source source) throws StorageException {
    try {
      scrub(snapshot, BackupImage.open(source.blobs(), source.backup()));
      compared.add(snapshot.uuid());
    } catch (StorageException.NotFound _) {
      // Retention has deleted the snapshot meanwhile.
    } catch (StorageException.Damaged failure) {
      scrubber.errors.add(failure.getMessage());
    }
  }

  private void scrub(Volume snapshot, BackupImage image) throws StorageException {
    var table = image.table();
    var unmapped = table.dataSlots();
    var slots = new BitSet();
    var disputed = new BitSet();
    forEachUnit(
        snapshot,
        image,
        (slot, unit) -> {
          unmapped.clear(slot);
          if (!intact.get(unit)) {
            slots.set(slot);
          } else if (!hasPreviousChecksum(table, slot)) {
            (repeatsPrevious(image) ? disputed : slots).set(slot);
          }
        });
    if (!disputed.isEmpty()) {
      scrubber.reportDamaged(image.backup(), image.layout().rangesOf(disputed));
    }
    slots.or(unmapped);
    var result = scrubber.compare(snapshot, image, slots);
    forEachUnit(
        snapshot,
        image,
        (slot, unit) -> {
          if (slots.get(slot)) {
            intact.set(unit, result.intact().get(slot));
          }
          if (result.intact().get(slot) || result.damaged().get(slot)) {
            covered.set(unit);
          }
        });
    if (disputed.isEmpty()) {
      previous = image;
    }
    scrubber.checkBackup(snapshot, image, slot -> !slots.get(slot) || result.intact().get(slot));
  }

  /// Whether this is a later backup of the same snapshot. Where it disagrees with both the earlier
  /// one and the disk, it was misread.
  private boolean repeatsPrevious(BackupImage image) {
    return previous != null
        && previous.backup().snapshotUuid().equals(image.backup().snapshotUuid())
        && previous.layout().equals(image.layout());
  }

  private boolean hasPreviousChecksum(SlotTable table, int slot) {
    return previous != null
        && slot < previous.layout().slots()
        && previous.table().get(slot).equals(table.get(slot));
  }

  private void forEachUnit(Volume snapshot, BackupImage image, UnitVisitor visitor)
      throws StorageException {
    var layout = image.layout();
    system
        .scrub()
        .mappings(
            snapshot.uuid(),
            new VolumeRange(0, layout.sizeBytes()),
            mapped -> {
              for (long at = mapped.offset();
                  at < Math.min(mapped.end(), layout.sizeBytes());
                  at += UNIT_BYTES) {
                visitor.visit(
                    layout.slotAt(at),
                    Math.toIntExact((mapped.dataOffset() + at - mapped.offset()) / UNIT_BYTES));
              }
            });
  }

  /// The snapshot in which the damage was found may be gone, so this tries every backup of the
  /// damaged volumes and their ancestors.
  void repairCopies(List<Source> sources) throws StorageException {
    var tracker = scrubber.tracker;
    var inventory = system.basicInventory();
    for (var volume : tracker.volumes()) {
      var lineage = new HashSet<String>();
      var uuid = volume.uuid();
      while (!tracker.marks(volume).isEmpty() && lineage.add(uuid)) {
        uuid = inventory.volume(uuid).map(SnapshotCopier::originOf).orElse(uuid);
      }
      for (var source : sources.reversed()) {
        var backup = source.backup();
        if (!tracker.marks(volume).isEmpty()
            && (lineage.contains(backup.volumeUuid()) || lineage.contains(backup.snapshotUuid()))) {
          try {
            scrubber.repairCopies(volume, BackupImage.open(source.blobs(), backup));
          } catch (StorageException.Damaged failure) {
            scrubber.errors.add(failure.getMessage());
          }
          tracker.recheck();
        }
      }
    }
  }
}
