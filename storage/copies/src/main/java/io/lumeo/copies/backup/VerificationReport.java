package io.lumeo.copies.backup;

import io.lumeo.block.StorageException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.copies.restic.RepositoryChecker;
import io.lumeo.copies.restic.ResticRepository;
import io.lumeo.copies.restic.ResticSnapshot;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// The result of verifying backups.
///
/// @param verified the number of snapshots checked
/// @param readBytes the size of the packs that were read
public record VerificationReport(int verified, long readBytes, List<DamagedObject> damage) {
  /// A missing or damaged object of the repository.
  ///
  /// @param object its key
  /// @param affected the backups and other snapshots that need it; empty if none does
  public record DamagedObject(String object, String message, List<AffectedBackup> affected) {
    /// The message, followed by the affected backups.
    public String describe() {
      if (object.startsWith("keys/")) {
        return message + "; restore it from a copy, or replace it with 'restic key'";
      }
      return affected.isEmpty()
          ? message + "; no backup needs the damaged part, and the next prune removes it"
          : message
              + "; affected: "
              + affected.stream().map(AffectedBackup::describe).collect(Collectors.joining(", "));
    }
  }

  /// A snapshot that cannot be restored completely.
  ///
  /// @param name `VOLUME@SNAPSHOT`; null if it is unreadable or not the backup of a volume
  public record AffectedBackup(String id, @Nullable String name) {
    String describe() {
      return name == null
          ? id
          : "%s (%s)".formatted(name, id.substring(0, VolumeBackup.SHORT_ID_LENGTH));
    }
  }

  /// Verifies the selected snapshots, and updates their [marks][BackupDamage]; see
  /// [RepositoryChecker#check].
  ///
  /// @throws StorageException if the repository is inaccessible or locked exclusively
  public static VerificationReport run(
      ResticRepository repository,
      Predicate<ResticSnapshot> selection,
      RepositoryChecker.DataSample sample,
      ProgressMonitor progress)
      throws StorageException {
    var result =
        RepositoryChecker.check(repository, selection, sample, new BackupValidator(), progress);
    var backups = BackupListing.backupsIn(repository, result.snapshots());
    var names =
        backups.stream().collect(Collectors.toMap(VolumeBackup::resticId, VolumeBackup::name));
    var damage = new ArrayList<DamagedObject>();
    for (var object : result.damage()) {
      damage.add(
          new DamagedObject(
              object.object(),
              object.message(),
              object.affected().stream()
                  .map(id -> new AffectedBackup(id.toString(), names.get(id)))
                  .toList()));
    }
    var selected =
        result.snapshots().stream()
            .filter(selection)
            .map(ResticSnapshot::id)
            .collect(Collectors.toSet());
    var affected =
        result.damage().stream()
            .flatMap(object -> object.affected().stream())
            .collect(Collectors.toSet());
    for (var backup : backups) {
      var id = backup.resticId();
      if (selected.contains(id) || affected.contains(id)) {
        BackupDamage.recordObjects(repository, backup, !affected.contains(id));
      }
      var defect = backup.defect();
      if (defect.isPresent() && selected.contains(id)) {
        damage.add(
            new DamagedObject(
                "snapshots/" + id,
                "a backup in %s %s".formatted(repository.name(), defect.get()),
                List.of(new AffectedBackup(backup.id(), backup.name()))));
      }
    }
    return new VerificationReport(selected.size(), result.readBytes(), damage);
  }

  /// The IDs of all affected snapshots.
  public Set<String> affectedIds() {
    return damage.stream()
        .flatMap(object -> object.affected().stream())
        .map(AffectedBackup::id)
        .collect(Collectors.toSet());
  }
}
