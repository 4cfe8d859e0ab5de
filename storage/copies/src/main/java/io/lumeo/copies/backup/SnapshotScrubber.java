package io.lumeo.copies.backup;

import io.lumeo.block.StorageException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.common.text.UnitFormat;
import io.lumeo.copies.SnapshotCopier;
import io.lumeo.copies.objects.RateLimiter;
import io.lumeo.copies.restic.ResticId;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.Volume;
import io.lumeo.storage.content.DamageMark;
import io.lumeo.storage.content.DataChecksums;
import io.lumeo.storage.content.DataRepair;
import io.lumeo.storage.content.MappedRange;
import io.lumeo.storage.content.VolumeDamage;
import io.lumeo.storage.content.VolumeRange;
import io.lumeo.storage.naming.VolumeTags;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.IntPredicate;
import java.util.stream.Gatherers;
import java.util.stream.Stream;

/// Compares snapshots of one pool with the checksums in their backups, and repairs them. It
/// downloads only the slots that differ, to find the damaged sectors. Not thread-safe.
final class SnapshotScrubber {
  /// The most that is read at once. A pool without a server is locked meanwhile.
  private static final int MAX_BATCH_BYTES = 256 << 20;

  /// The most damaged data that is examined at once.
  private static final int EXAMINED_BYTES = 8 << 20;

  private static final int READ_BYTES = 512 << 10;

  final DamageTracker tracker;
  final Set<String> errors = new LinkedHashSet<>();
  final Set<String> damagedBackups = new LinkedHashSet<>();
  final Set<String> modified = new LinkedHashSet<>();

  /// Where backups have been found to have wrong data.
  final Map<VolumeBackup, List<VolumeRange>> wrongBackups = new HashMap<>();

  /// The UUIDs of the snapshots that are damaged according to their own backups.
  final Set<String> differing = new HashSet<>();

  private final StorageSystem system;
  private final boolean repairs;
  private final RateLimiter limiter;
  private final ProgressMonitor progress;

  /// Many snapshots usually share a difference, which is located only once.
  private final Set<Difference> located = new HashSet<>();

  private record Difference(int slot, ResticId expected, String actual) {}

  /// @param intact the slots that equal the backup
  /// @param damaged the slots that should have
  record Comparison(BitSet intact, BitSet damaged) {}

  record CheckResult(List<ScrubReport.AffectedVolume> damaged, List<String> warnings) {}

  SnapshotScrubber(
      StorageSystem system,
      String pool,
      SnapshotCopier.ChangeApplier applier,
      boolean repairs,
      RateLimiter limiter,
      ProgressMonitor progress) {
    this.system = system;
    this.repairs = repairs;
    this.limiter = limiter;
    this.progress = progress;
    tracker = new DamageTracker(system, pool, applier, errors::add);
  }

  /// Compares some slots for a backup or a restore, and marks the damage.
  static CheckResult check(
      StorageSystem system,
      Volume snapshot,
      BackupImage image,
      BitSet slots,
      SnapshotCopier.ChangeApplier applier,
      ProgressMonitor progress)
      throws StorageException {
    var scrubber =
        new SnapshotScrubber(
            system, snapshot.pool(), applier, false, RateLimiter.unlimited(), progress);
    scrubber.checkBackup(snapshot, image, scrubber.compare(snapshot, image, slots).intact()::get);
    var affected =
        scrubber.tracker.affected().stream().filter(volume -> !volume.damaged().isEmpty()).toList();
    var warnings = new ArrayList<>(scrubber.errors);
    affected.forEach(volume ->
        warnings.add(
            "%s is damaged in the pool at %s"
                .formatted(volume.name(), DamageMark.describe(volume.damaged()))));
    scrubber.damagedBackups.forEach(
        name -> warnings.add("backup %s was made from damaged data".formatted(name)));
    return new CheckResult(affected, warnings);
  }

  /// Whether a snapshot is the one that was backed up, or a complete copy of it.
  static boolean isComparable(Volume snapshot, VolumeBackup backup) {
    return sourcesOf(snapshot).contains(backup.snapshotUuid())
        && snapshot.kind() == Volume.Kind.THIN_SNAPSHOT
        && !snapshot.isIncompleteCopy()
        && snapshot.sizeBytes() >= backup.sizeBytes()
        && !snapshot.tags().contains(DamageMark.ACCEPTED);
  }

  /// The UUIDs under which a snapshot's content may have been backed up.
  static List<String> sourcesOf(Volume snapshot) {
    return Stream.concat(
            Stream.of(snapshot.uuid()), VolumeTags.copySourceIn(snapshot.tags()).stream())
        .toList();
  }

  /// Reads slots of a snapshot, and marks or repairs their damage wherever the pool has it.
  Comparison compare(Volume snapshot, BackupImage image, BitSet slots) throws StorageException {
    var differences = read(snapshot, image, slots);
    var intact = (BitSet) slots.clone();
    differences.forEach(difference -> intact.clear(difference.slot()));
    var damaged = new BitSet();
    if (!differences.isEmpty()) {
      var written = possiblyWritten(snapshot, image);
      for (var difference : differences) {
        if (written.get(difference.slot())
            && difference.actual().equals(DataChecksums.UNREADABLE)) {
          errors.add(
              "%s has read errors where its backup cannot replace the data; check the disk"
                  .formatted(image.backup().name()));
        }
      }
      if (differences.removeIf(difference -> written.get(difference.slot()))
          && VolumeDamage.of(snapshot).isEmpty()) {
        modified.add(image.backup().name());
      }
      dropDamageOfBackup(snapshot, image, differences);
      for (var difference : differences) {
        damaged.set(difference.slot());
        differing.add(snapshot.uuid());
      }
      for (var batch :
          differences.stream()
              .filter(difference -> !located.contains(difference))
              .gather(Gatherers.windowFixed(EXAMINED_BYTES / image.layout().blobBytes()))
              .toList()) {
        examine(snapshot, image, batch);
      }
    }
    return new Comparison(intact, damaged);
  }

  /// Repairs the marked damage of a volume for which a backup has the good data, even in blocks
  /// that the volume has written.
  void repairCopies(Volume volume, BackupImage image) throws StorageException {
    for (var mark : tracker.marks(volume)) {
      // Content that cannot be read may be a later write.
      if (!mark.damaged().equals(DataChecksums.UNREADABLE)) {
        var data = download(image, mark.range(), mark.good());
        if (data.isPresent()) {
          repair(volume, mark, data.get(), true);
        }
      }
    }
  }

  /// Reads ranges that no backup covers, and returns their unreadable blocks.
  List<DamagedBlock> findUnreadable(Volume volume, List<VolumeRange> ranges)
      throws StorageException {
    var units = DataChecksums.units(ranges, READ_BYTES);
    var checksums =
        throttled(ranges, () -> system.scrub().checksums(volume.uuid(), ranges, READ_BYTES))
            .iterator();
    var blocks = new ArrayList<DamagedBlock>();
    for (var unit : units) {
      if (checksums.next().equals(DataChecksums.UNREADABLE)) {
        var parts = DataChecksums.units(List.of(unit), MappedRange.UNIT_BYTES);
        var sectors = tracker.sectors(volume, parts);
        parts.stream()
            .map(part ->
                new DamagedBlock(part, sectors.getOrDefault(part.offset(), List.of()), List.of()))
            .filter(block -> block.actual().contains(DataChecksums.UNREADABLE))
            .forEach(blocks::add);
      }
    }
    return blocks;
  }

  private List<Difference> read(Volume snapshot, BackupImage image, BitSet slots)
      throws StorageException {
    var layout = image.layout();
    int perBatch =
        Math.clamp(limiter.bytesPerSecond(), layout.blobBytes(), MAX_BATCH_BYTES)
            / layout.blobBytes();
    long totalBytes = VolumeRange.totalBytes(layout.rangesOf(slots));
    long doneBytes = 0;
    var differences = new ArrayList<Difference>();
    for (int next = slots.nextSetBit(0); next >= 0; ) {
      var batch = new BitSet();
      for (int count = 0; count < perBatch && next >= 0; count++) {
        batch.set(next);
        next = slots.nextSetBit(next + 1);
      }
      var ranges = layout.rangesOf(batch);
      var checksums =
          throttled(
                  ranges,
                  () -> system.scrub().checksums(snapshot.uuid(), ranges, layout.blobBytes()))
              .iterator();
      for (int slot : batch.stream().toArray()) {
        var actual = checksums.next();
        if (!actual.equals(image.table().get(slot).toString())) {
          differences.add(new Difference(slot, image.table().get(slot), actual));
        }
      }
      doneBytes += VolumeRange.totalBytes(ranges);
      progress.report("scrub " + image.backup().name(), doneBytes, totalBytes);
    }
    return differences;
  }

  private <T> T throttled(List<VolumeRange> ranges, ThrottledRead<T> read) throws StorageException {
    return ThrottledRead.run(limiter, progress, VolumeRange.totalBytes(ranges), read);
  }

  /// The slots that a write or a discard may have changed. A restore or a copy writes its snapshot,
  /// so there the mappings cannot tell, but it has verified the result.
  private BitSet possiblyWritten(Volume snapshot, BackupImage image) throws StorageException {
    var layout = image.layout();
    boolean isCopy =
        snapshot.tags().contains(VolumeTags.copy(image.backup().snapshotUuid()))
            && !snapshot.tags().contains(VolumeTags.DIVERGED);
    if (snapshot.readOnly()
        && (isCopy || snapshot.tags().contains(VolumeTags.content(image.backup().tree())))) {
      return new BitSet();
    }
    return layout.slotsOf(possiblyWritten(system, snapshot.uuid(), image));
  }

  /// The ranges of a snapshot that may have been written or discarded since its backup, after it
  /// was made writable.
  static List<VolumeRange> possiblyWritten(StorageSystem system, String snapshot, BackupImage image)
      throws StorageException {
    var unmodified = system.data().unmodifiedExtents(snapshot);
    boolean lostNoData =
        Objects.equals(image.metadata().unmodifiedBytes(), VolumeRange.totalBytes(unmodified));
    return VolumeRange.subtract(
        lostNoData
            ? system.data().delta(snapshot, null).written()
            : List.of(new VolumeRange(0, image.layout().sizeBytes())),
        unmodified);
  }

  /// A backup that was made before a repair may contain the damage, and must not bring it back.
  private void dropDamageOfBackup(Volume snapshot, BackupImage image, List<Difference> differences)
      throws StorageException {
    var healed =
        DamageMark.healedIn(
            system.basicInventory().volume(snapshot.uuid()).orElse(snapshot).tags());
    for (var mark : healed) {
      int slot = image.layout().slotAt(mark.range().offset());
      if (differences.stream().anyMatch(difference -> difference.slot() == slot)
          && download(image, mark.range(), mark.damaged()).isPresent()) {
        reportDamaged(image.backup(), List.of(mark.range()));
        differences.removeIf(
            difference -> difference.slot() == slot || healed.size() >= DamageTracker.MAX_MARKS);
      }
    }
  }

  /// Reports a backup that equals a snapshot in a slot with known damage.
  void checkBackup(Volume snapshot, BackupImage image, IntPredicate isEqual) {
    var wrong =
        tracker.marks(snapshot).stream()
            .filter(mark -> !mark.good().equals(DamageMark.UNKNOWN))
            .filter(mark -> isEqual.test(image.layout().slotAt(mark.range().offset())))
            .toList();
    if (!wrong.isEmpty()) {
      reportDamaged(image.backup(), DamageMark.ranges(wrong));
    }
  }

  void reportDamaged(VolumeBackup backup, List<VolumeRange> ranges) {
    wrongBackups.merge(backup, ranges, VolumeRange::union);
    listDamaged(backup);
  }

  void listDamaged(VolumeBackup backup) {
    damagedBackups.add("%s (%s)".formatted(backup.name(), backup.shortId()));
  }

  /// Reads the slots again by sector, so a transient error is not taken for damage.
  private void examine(Volume snapshot, BackupImage image, List<Difference> differences)
      throws StorageException {
    var layout = image.layout();
    var slots = new BitSet();
    var exact = new BitSet();
    var good = new HashMap<Integer, byte[]>();
    for (var difference : differences) {
      slots.set(difference.slot());
      download(image, difference.slot())
          .ifPresent(data -> {
            good.put(difference.slot(), data);
            exact.set(difference.slot());
            if (!repairs && !difference.actual().equals(DataChecksums.UNREADABLE)) {
              located.add(difference);
            }
          });
    }
    var units = DataChecksums.units(layout.rangesOf(slots), MappedRange.UNIT_BYTES);
    var sectors = throttled(units, () -> tracker.sectors(snapshot, units));
    var blocks = new ArrayList<DamagedBlock>();
    for (var unit : units) {
      var data = good.get(layout.slotAt(unit.offset()));
      var actual =
          Objects.requireNonNull(sectors.get(unit.offset()))
              .subList(0, (int) unit.lengthBytes() / UnitFormat.SECTOR_BYTES);
      var expected =
          data == null ? List.<String>of() : DataChecksums.ofSectors(slice(layout, data, unit));
      if (!actual.equals(expected)) {
        blocks.add(new DamagedBlock(unit, actual, expected));
      }
    }
    if (!blocks.isEmpty()) {
      tracker.dropApproximate(layout.rangesOf(exact));
      tracker.locate(snapshot, blocks);
      if (repairs) {
        repair(snapshot, layout, blocks, good);
      }
    }
  }

  /// The marks are stored first and removed last, so an interrupted repair leaves the damage known.
  private void repair(
      Volume snapshot, ImageLayout layout, List<DamagedBlock> blocks, Map<Integer, byte[]> good)
      throws StorageException {
    for (var block : blocks) {
      var data = good.get(layout.slotAt(block.range().offset()));
      if (data != null) {
        for (var mark : block.inShared(block.actual())) {
          repair(snapshot, mark, slice(layout, data, mark.range()), false);
        }
      }
    }
    tracker.recheck();
    // A write may have copied a block just before it was repaired.
    tracker.locate(snapshot, blocks);
  }

  /// The caller reads the result back, whether or not the system has written anything.
  private void repair(Volume volume, DamageMark mark, byte[] data, boolean evenIfWritten)
      throws StorageException {
    try {
      var _ =
          system
              .scrub()
              .repair(
                  volume.uuid(),
                  new DataRepair(
                      mark.range().offset(),
                      mark.damaged(),
                      Base64.getEncoder().encodeToString(data),
                      evenIfWritten));
    } catch (StorageException.CommandFailed | StorageException.Refused failure) {
      errors.add(failure.getMessage());
    }
  }

  /// A range of a backup, if it has the fingerprint.
  private Optional<byte[]> download(BackupImage image, VolumeRange range, String fingerprint)
      throws StorageException {
    var layout = image.layout();
    return range.end() > layout.sizeBytes()
        ? Optional.empty()
        : download(image, layout.slotAt(range.offset()))
            .map(slot -> slice(layout, slot, range))
            .filter(data ->
                DataChecksums.fingerprint(DataChecksums.ofSectors(data)).equals(fingerprint));
  }

  private Optional<byte[]> download(BackupImage image, int slot) throws StorageException {
    try {
      return Optional.of(
          image.table().isHole(slot)
              ? new byte[image.layout().lengthBytes(slot)]
              : image.read(slot));
    } catch (StorageException.Cancelled stopped) {
      throw stopped;
    } catch (StorageException failure) {
      errors.add(failure.getMessage());
      return Optional.empty();
    }
  }

  private static byte[] slice(ImageLayout layout, byte[] slot, VolumeRange range) {
    int begin = (int) (range.offset() % layout.blobBytes());
    return Arrays.copyOfRange(slot, begin, begin + (int) range.lengthBytes());
  }
}
