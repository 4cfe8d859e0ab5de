package io.lumeo.copies.backup;

import io.lumeo.block.StorageException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.common.Sha256;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.Volume;
import io.lumeo.storage.content.DataChecksums;
import io.lumeo.storage.content.DataRepair;
import io.lumeo.storage.content.SnapshotDelta;
import io.lumeo.storage.content.VolumeDamage;
import io.lumeo.storage.content.VolumeRange;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/// Refills from backups the ranges that a metadata repair has lost. It writes only to blocks that
/// are still unmapped.
///
/// A range is repaired if a snapshot with a backup has lost the same mappings. Otherwise the volume
/// may have written there since. It then gets its latest backup's data, and stays damaged.
///
/// @param blockBytes the pool's data block size
/// @param sources oldest first
/// @param hasAllSources false if a repository is unavailable. It may have the exact data, which
///   could not replace older data later
record LostRangeRefiller(
    StorageSystem system,
    long blockBytes,
    SnapshotScrubber scrubber,
    List<PoolScrubber.Source> sources,
    boolean hasAllSources,
    ProgressMonitor progress) {
  /// In Base64, this fits into one request to a server. A request has at least one block.
  private static final int REQUEST_BYTES = 128 << 10;

  void run() throws StorageException {
    // The snapshots with backups are the proof for the others, so they are repaired last.
    var damaged =
        scrubber.tracker.volumes().stream()
            .filter(volume -> !VolumeDamage.of(volume).isEmpty())
            .sorted(Comparator.comparing(volume -> backupOf(volume).isPresent()))
            .toList();
    for (var volume : damaged) {
      for (var loss : VolumeDamage.of(volume)) {
        try {
          if (loss.lostWith() != null) {
            repair(volume, loss, damaged);
          }
        } catch (StorageException.Damaged
            | StorageException.Refused
            | StorageException.OutOfSpace failure) {
          scrubber.errors.add(failure.getMessage());
          if (blockBytes > REQUEST_BYTES && failure instanceof StorageException.Refused) {
            scrubber.errors.add(
                "a server cannot refill blocks larger than 128 KiB; if one serves the pool, stop it and repair again");
          }
          return; // the next attempt needs the proof
        }
      }
    }
  }

  private void repair(Volume volume, VolumeDamage loss, List<Volume> damaged)
      throws StorageException {
    var rest = List.of(loss.range());
    for (var witness : damaged) {
      var common =
          VolumeRange.intersect(
              rest,
              VolumeDamage.ranges(
                  VolumeDamage.of(witness).stream()
                      .filter(other -> Objects.equals(other.lostWith(), loss.lostWith()))
                      .toList()));
      var backup = backupOf(witness);
      if (backup.isPresent() && !common.isEmpty()) {
        scrubber.tracker.resolve(
            volume, VolumeRange.subtract(common, refill(volume, common, backup.get())), false);
        rest = VolumeRange.subtract(rest, common);
      }
    }
    var latest =
        sources.reversed().stream()
            .filter(source ->
                source.backup().history().equals(VolumeBackup.historyOf(volume))
                    && !source.backup().salvaged())
            .findFirst();
    if (!rest.isEmpty() && hasAllSources && latest.isPresent()) {
      var _ = refill(volume, rest, latest.get());
      scrubber.errors.add(
          "%s was refilled from backup %s, but may have lost later writes there; check its file system, then accept the damage"
              .formatted(volume.name(), latest.get().backup().name()));
    }
  }

  /// Returns the blocks that differ from the backup's data afterwards.
  private List<VolumeRange> refill(
      Volume volume, List<VolumeRange> ranges, PoolScrubber.Source source) throws StorageException {
    var image = BackupImage.open(source.blobs(), source.backup());
    var withData =
        new SnapshotDelta(image.layout().rangesOf(image.table().dataSlots()), List.of())
            .alignedTo((int) blockBytes, volume.sizeBytes())
            .written();
    var parts =
        DataChecksums.units(
            VolumeRange.intersect(ranges, withData),
            (int) (Math.max(1, REQUEST_BYTES / blockBytes) * blockBytes));
    var differing = new ArrayList<VolumeRange>();
    int done = 0;
    for (var part : parts) {
      if (progress.isCancelled()) {
        throw new StorageException.Cancelled("the repair was stopped");
      }
      var data = image.read(part);
      var _ =
          system
              .scrub()
              .repair(
                  volume.uuid(),
                  new DataRepair(
                      part.offset(),
                      DataChecksums.UNMAPPED,
                      Base64.getEncoder().encodeToString(data),
                      false));
      var checksums =
          system.scrub().checksums(volume.uuid(), List.of(part), (int) blockBytes).iterator();
      for (var block : DataChecksums.units(List.of(part), (int) blockBytes)) {
        if (!checksums
            .next()
            .equals(
                Sha256.hex(
                    Arrays.copyOfRange(
                        data,
                        (int) (block.offset() - part.offset()),
                        (int) (block.end() - part.offset()))))) {
          differing.add(block);
        }
      }
      progress.report("refill " + volume.name(), ++done, parts.size());
    }
    return differing;
  }

  private Optional<PoolScrubber.Source> backupOf(Volume snapshot) {
    return sources.stream()
        .filter(source -> SnapshotScrubber.isComparable(snapshot, source.backup()))
        .findFirst();
  }
}
