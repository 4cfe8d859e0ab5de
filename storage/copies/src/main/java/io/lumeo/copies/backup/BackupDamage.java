package io.lumeo.copies.backup;

import io.lumeo.block.StorageException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.common.json.InvalidJsonException;
import io.lumeo.common.json.Json;
import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.copies.restic.BlobReader;
import io.lumeo.copies.restic.ResticId;
import io.lumeo.copies.restic.ResticRepository;
import io.lumeo.problem.RemedyAction;
import io.lumeo.storage.content.DamageMark;
import io.lumeo.storage.content.VolumeRange;
import java.time.Instant;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// The mark of a backup that is known to be bad. It is stored in the repository, so that every
/// installation sees it, and belongs to the backup's content, so that it survives `restic tag`.
///
/// @param ranges those of the volume that have wrong data; empty if they are unknown
public record BackupDamage(Cause cause, Instant foundAt, List<VolumeRange> ranges) {
  /// Why a backup is bad.
  public enum Cause {
    /// It was made from damaged data. Its checksums match, so no verification removes this mark.
    WRONG_DATA,

    /// An object that it needs is missing or damaged. The mark is removed when that is repaired.
    DAMAGED_OBJECT
  }

  /// Marks a backup that was made from damaged data, and the later ones that have the same blobs
  /// there.
  ///
  /// @param ranges not empty, ascending and disjoint
  /// @return all backups that have this damage
  /// @throws StorageException if the repository is not writable
  public static List<VolumeBackup> markWrongData(
      ResticRepository repository, VolumeBackup backup, List<VolumeRange> ranges)
      throws StorageException {
    var history =
        BackupListing.read(repository).filter(one -> one.history().equals(backup.history()));
    var blobs = BlobReader.open(repository, ProgressMonitor.none());
    var bad = BackupImage.open(blobs, backup).table();
    var marked = new ArrayList<VolumeBackup>();
    // An older backup rightly has the content that a lost write leaves in a newer one.
    for (var later :
        VolumeBackup.timeline(history.backups()).oldestFirst().stream()
            .dropWhile(one -> !one.snapshotUuid().equals(backup.snapshotUuid()))
            .toList()) {
      var shared = VolumeRange.intersect(ranges, sharedRanges(bad, blobs, later));
      if (!shared.isEmpty()) {
        var known = later.damage();
        var all = known == null ? shared : VolumeRange.union(known.ranges, shared);
        var damage = new BackupDamage(Cause.WRONG_DATA, repository.now(), all);
        repository.treeMarks().put(later.treeId(), Json.write(damage));
        marked.add(later.withDamage(damage));
      }
    }
    return marked;
  }

  /// Describes the damage, to follow the backup's name.
  public String describe() {
    return switch (cause) {
      case WRONG_DATA ->
          "was made from damaged data"
              + (ranges.isEmpty() ? "" : " at " + DamageMark.describe(ranges).text());
      case DAMAGED_OBJECT -> "needs an object that is missing or damaged";
    };
  }

  boolean isOfUnknownRanges() {
    return cause == Cause.WRONG_DATA && ranges.isEmpty();
  }

  /// Whether a range of the volume may have wrong data.
  boolean mayCover(VolumeRange range) {
    return isOfUnknownRanges() || !VolumeRange.intersect(ranges, List.of(range)).isEmpty();
  }

  /// The error for an attempt to use a backup's wrong data.
  StorageException.Damaged refusal(VolumeBackup backup) {
    return new StorageException.Damaged(
        "backup %s %s".formatted(backup.name(), describe()),
        RemedyAction.VERIFY_BACKUP.of().withInstruction("find an intact backup with '{command}'"));
  }

  /// Reads the marks by tree. One that is itself damaged counts as the worst case.
  static Map<ResticId, BackupDamage> readAll(ResticRepository repository) throws StorageException {
    var all = new HashMap<ResticId, BackupDamage>();
    for (var tree : repository.treeMarks().list()) {
      try {
        var json = repository.treeMarks().get(tree);
        if (json.isPresent()) {
          all.put(
              tree,
              JsonRecordMapper.fromStoredTree(Json.read("it", json.get()), BackupDamage.class));
        }
      } catch (StorageException.Damaged | InvalidJsonException unreadable) {
        all.put(tree, new BackupDamage(Cause.WRONG_DATA, repository.now(), List.of()));
      }
    }
    return all;
  }

  /// Sets or removes a backup's [Cause#DAMAGED_OBJECT] mark, if the repository is writable.
  static void recordObjects(ResticRepository repository, VolumeBackup backup, boolean areIntact)
      throws StorageException {
    var known = backup.damage();
    try {
      if (known == null && !areIntact) {
        repository
            .treeMarks()
            .put(
                backup.treeId(),
                Json.write(new BackupDamage(Cause.DAMAGED_OBJECT, repository.now(), List.of())));
      } else if (known != null && known.cause == Cause.DAMAGED_OBJECT && areIntact) {
        repository.treeMarks().remove(backup.treeId());
      }
    } catch (StorageException.Denied
        | StorageException.OutOfSpace
        | StorageException.CommandFailed _) {
      // The caller reports the damage, and every verification finds a damaged object again.
    }
  }

  private static List<VolumeRange> sharedRanges(SlotTable bad, BlobReader blobs, VolumeBackup other)
      throws StorageException {
    SlotTable table;
    try {
      table = BackupImage.open(blobs, other).table();
    } catch (StorageException.Damaged _) {
      return List.of(); // it cannot be restored at all, which a verification reports
    }
    var slots = new BitSet();
    if (table.layout().blobBytes() == bad.layout().blobBytes()) {
      for (int slot = 0; slot < Math.min(table.layout().slots(), bad.layout().slots()); slot++) {
        slots.set(slot, table.get(slot).equals(bad.get(slot)));
      }
    }
    return table.layout().rangesOf(slots);
  }
}
