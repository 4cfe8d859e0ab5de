package io.lumeo.copies.backup;

import io.lumeo.block.StorageException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.copies.SnapshotCopier;
import io.lumeo.copies.VerifiedSnapshotView;
import io.lumeo.copies.restic.ResticRepository;
import io.lumeo.problem.Message;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.Volume;
import io.lumeo.storage.content.DamageMark;
import io.lumeo.storage.content.VolumeRange;
import io.lumeo.storage.naming.VolumeTags;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Compares the blocks that a transfer reads for the first time with their backup in another
/// repository. That is their only checksum if an older release made it, or the recorded ones were
/// lost. It opens the repository only if that may have such blocks. Not thread-safe.
public final class BackupCrossCheck implements VerifiedSnapshotView.EarlierBackups {
  private static final System.Logger LOG = System.getLogger(BackupCrossCheck.class.getName());

  private final StorageSystem system;
  private final Volume snapshot;
  private final BackupCatalog.LastBackup last;
  private final RepositoryOpener repository;
  private final SnapshotCopier.ChangeApplier applier;

  /// The ranges that the repository may have; null until the first check.
  private @Nullable List<VolumeRange> covered;

  private @Nullable Reference reference;

  /// Opens the repository of the backup.
  public interface RepositoryOpener {
    /// The caller of the transfer closes its store.
    ResticRepository open() throws StorageException;
  }

  private record Reference(Volume snapshot, BackupImage image) {}

  /// @param last the last backup of the snapshot's volume in the repository
  public BackupCrossCheck(
      StorageSystem system,
      Volume snapshot,
      BackupCatalog.LastBackup last,
      RepositoryOpener repository,
      SnapshotCopier.ChangeApplier applier) {
    this.system = system;
    this.snapshot = snapshot;
    this.last = last;
    this.repository = repository;
    this.applier = applier;
  }

  /// Compares the ranges, or warns if that is impossible: one destination must not stop another.
  @Override
  public void check(List<VolumeRange> ranges) throws StorageException {
    List<ScrubReport.AffectedVolume> damaged;
    try {
      damaged = findDamage(ranges);
    } catch (StorageException.Cancelled stopped) {
      throw stopped;
    } catch (StorageException failure) {
      covered = List.of();
      LOG.log(
          System.Logger.Level.WARNING,
          "%s was not compared with the backups in %s: %s"
              .formatted(snapshot.name(), last.address(), failure.getMessage()));
      return;
    }
    for (var volume : damaged) {
      if (volume.uuid().equals(snapshot.uuid())) {
        throw DamageMark.refusal(Message.of("read"), volume.name(), volume.damaged());
      }
    }
  }

  private List<ScrubReport.AffectedVolume> findDamage(List<VolumeRange> ranges)
      throws StorageException {
    if (covered == null) {
      covered = coveredByLastBackup();
    }
    if (reference == null && !VolumeRange.intersect(ranges, covered).isEmpty()) {
      reference = closestBackup();
      covered = reference == null ? List.of() : sharedWith(reference.snapshot());
    }
    var shared = VolumeRange.intersect(ranges, covered);
    if (reference == null || shared.isEmpty()) {
      return List.of();
    }
    var image = reference.image();
    return SnapshotScrubber.check(
            system,
            reference.snapshot(),
            image,
            image.layout().slotsOf(shared),
            applier,
            ProgressMonitor.none())
        .damaged();
  }

  private List<VolumeRange> coveredByLastBackup() throws StorageException {
    long second = last.takenAt().getEpochSecond();
    if (SnapshotCopier.takenAt(snapshot).getEpochSecond() <= second) {
      return List.of(new VolumeRange(0, snapshot.sizeBytes())); // it may have a backup itself
    }
    List<VolumeRange> shared = List.of();
    for (var other : system.basicInventory().snapshotsOf(SnapshotCopier.originOf(snapshot))) {
      if (isRelative(other) && SnapshotCopier.takenAt(other).getEpochSecond() == second) {
        shared = VolumeRange.union(shared, sharedWith(other));
      }
    }
    return shared;
  }

  private @Nullable Reference closestBackup() throws StorageException {
    var open = repository.open();
    var relatives = new HashMap<String, Volume>();
    for (var other : system.basicInventory().volumes()) {
      if (isRelative(other) && !other.tags().contains(VolumeTags.DIVERGED)) {
        SnapshotScrubber.sourcesOf(other).forEach(uuid -> relatives.put(uuid, other));
      }
    }
    var takenAt = SnapshotCopier.takenAt(snapshot);
    for (var backup :
        BackupListing.read(open).backups().stream()
            .sorted(Comparator.comparing(one -> Duration.between(one.takenAt(), takenAt).abs()))
            .toList()) {
      var other = relatives.get(backup.snapshotUuid());
      if (other != null
          && backup.fault().isEmpty()
          && SnapshotScrubber.isComparable(other, backup)) {
        return new Reference(other, BackupImage.open(open, backup, ProgressMonitor.none()));
      }
    }
    return null;
  }

  private boolean isRelative(Volume other) {
    return other.kind() == Volume.Kind.THIN_SNAPSHOT
        && other.readOnly()
        && other.pool().equals(snapshot.pool())
        && SnapshotCopier.originOf(other).equals(SnapshotCopier.originOf(snapshot));
  }

  private List<VolumeRange> sharedWith(Volume other) throws StorageException {
    var mapped =
        system.data().delta(other.uuid(), null).alignedToSectors(other.sizeBytes()).written();
    if (other.uuid().equals(snapshot.uuid())) {
      return mapped;
    }
    var delta = system.data().delta(snapshot.uuid(), other.uuid());
    return VolumeRange.subtract(mapped, VolumeRange.union(delta.written(), delta.emptied()));
  }
}
