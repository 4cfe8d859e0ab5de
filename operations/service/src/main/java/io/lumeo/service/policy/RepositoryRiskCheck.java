package io.lumeo.service.policy;

import io.lumeo.agent.backup.RepositoryPlacement;
import io.lumeo.agent.backup.RepositorySession;
import io.lumeo.block.StorageException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.copies.backup.BackupImage;
import io.lumeo.copies.backup.VolumeBackup;
import io.lumeo.copies.objects.ObjectStores;
import io.lumeo.copies.restic.BlobReader;
import io.lumeo.copies.restic.TreeMarks;
import io.lumeo.host.VolumeKeys;
import io.lumeo.problem.Message;
import io.lumeo.problem.Problem;
import io.lumeo.problem.ProblemCode;
import io.lumeo.problem.Remedy;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.naming.VolumeTags;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;

/// Finds the reasons why the backups in one repository might not help: they are marked as damaged,
/// it would be lost with the pool, it has no space for the next ones, or they need a key that was
/// replaced.
///
/// @param isLocal whether the system's mount points are on this machine
record RepositoryRiskCheck(
    StorageSystem system, boolean isLocal, Inventory inventory, RepositorySession session) {
  /// A backup needs space for a few packs at least.
  private static final long MIN_FREE_BYTES = 64L << 20;

  private static final int MIN_FREE_PERCENT = 2;

  List<Problem> checkDisk() throws StorageException {
    var problems = new ArrayList<Problem>();
    try {
      if (!ObjectStores.isRemote(session.address())
          && Files.isDirectory(Path.of(session.address()))) {
        var directory = Path.of(session.address()).toRealPath();
        container(directory)
            .ifPresent(place ->
                problems.add(
                    problem(
                        ProblemCode.BACKUP_INSIDE_POOL,
                        "%s is %s".formatted(directory, place),
                        "Move the repository to another disk or machine.")));
        long freeBytes = directory.toFile().getUsableSpace();
        long sizeBytes = directory.toFile().getTotalSpace();
        if (sizeBytes > 0
            && freeBytes < Math.max(MIN_FREE_BYTES, sizeBytes / 100 * MIN_FREE_PERCENT)) {
          problems.add(
              problem(
                  ProblemCode.BACKUP_DISK_FULL,
                  "the disk of %s has only %s free"
                      .formatted(directory, HumanFormat.bytes(freeBytes)),
                  "Forget and prune old backups, or add space."));
        }
      }
    } catch (IOException e) {
      throw StorageException.withContext("examine " + session.address(), e);
    }
    return problems;
  }

  /// Without the password, it can only count the marks.
  List<Problem> checkDamage(Predicate<VolumeBackup> isReportedElsewhere) throws StorageException {
    int marks;
    try {
      marks = TreeMarks.count(session.store());
    } catch (StorageException.NotFound | StorageException.Unavailable | StorageException.Denied _) {
      return List.of(); // a disk may rotate, and a policy reports the failure of its repository
    }

    var advice = "Create the backup again from an intact snapshot, or forget it.";
    try {
      session.repository();
    } catch (StorageException.InvalidArgument
        | StorageException.Denied
        | StorageException.NotFound _) {
      return marks == 0
          ? List.of()
          : List.of(
              problem(
                  ProblemCode.BACKUP_DAMAGED,
                  "%s marked as damaged; list the repository to see which"
                      .formatted(HumanFormat.count(marks, "backup")),
                  advice));
    }
    var problems = new ArrayList<Problem>();
    for (var backup : session.list().filter(isReportedElsewhere.negate()).backups()) {
      var fault = backup.fault();
      if (fault.isPresent()) {
        problems.add(
            problem(
                ProblemCode.BACKUP_DAMAGED,
                "backup %s (%s) %s".formatted(backup.name(), backup.shortId(), fault.get()),
                advice));
      }
    }
    return problems;
  }

  List<Problem> checkKeys() throws StorageException {
    var encrypted =
        inventory.volumes().stream()
            .filter(volume ->
                !volume.isSnapshot()
                    && VolumeTags.isEncrypted(volume.tags())
                    && !VolumeTags.isInTrash(volume.tags()))
            .toList();
    var problems = new ArrayList<Problem>();
    if (encrypted.isEmpty()) {
      return problems;
    }
    var listing = session.list();
    var blobs = BlobReader.open(session.repository(), ProgressMonitor.none());
    for (var volume : encrypted) {
      var current = VolumeKeys.of(system, volume);
      var byKey = new LinkedHashMap<VolumeKeys, List<VolumeBackup>>();
      for (var backup :
          listing.filter(one -> one.history().equals(VolumeBackup.historyOf(volume))).backups()) {
        keysOf(blobs, backup)
            .filter(keys -> current.filter(keys::differFrom).isPresent())
            .ifPresent(keys -> byKey.computeIfAbsent(keys, _ -> new ArrayList<>()).add(backup));
      }
      byKey.forEach((keys, backups) ->
          problems.add(
              problem(
                  ProblemCode.BACKUP_NEEDS_OLD_KEY,
                  "opening %s, up to %s, needs %s"
                      .formatted(
                          HumanFormat.count(backups.size(), "backup"),
                          backups.getLast().name(),
                          keys.describe(backups.getLast().takenAt())),
                  "Keep that key until these backups expire. If it is lost, back up again and forget them.")));
    }
    return problems;
  }

  private static Optional<VolumeKeys> keysOf(BlobReader blobs, VolumeBackup backup)
      throws StorageException {
    try {
      return VolumeKeys.parse(
          ByteBuffer.wrap(BackupImage.open(blobs, backup).read(VolumeKeys.HEADER)));
    } catch (StorageException.Damaged _) {
      return Optional.empty(); // no key opens it, which a verification reports
    }
  }

  /// Another pool of the system may be on other disks.
  private Optional<Message> container(Path directory) throws IOException {
    return RepositoryPlacement.container(
        inventory,
        directory,
        pool -> isLocal && (inventory.pools().size() == 1 || hasBackups(pool)));
  }

  private boolean hasBackups(String pool) {
    return inventory.volumes().stream()
        .anyMatch(volume ->
            volume.pool().equals(pool) && VolumeTags.lastBackupIn(volume.tags()).isPresent());
  }

  private Problem problem(ProblemCode code, String detail, String advice) {
    var name = session.settings().name();
    return Problem.of(code, "repository " + name, detail)
        .withArguments(Map.of("host", inventory.system(), "target", name))
        .withRemedies(List.of(Remedy.manual(advice)));
  }
}
