package io.lumeo.service.backup;

import io.lumeo.block.StorageException;
import io.lumeo.service.OperationResult;
import io.lumeo.service.local.LocalServiceContext;
import io.lumeo.storage.content.VolumeRange;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// Recovers a storage system from a repository alone: its volumes with their properties, its
/// configuration and its persistent mounts.
///
/// It changes no backup and replaces nothing, so it can be repeated after an interruption, and
/// rehearsed while the original runs. It installs programs and mounts on this machine, so it is not
/// offered to remote callers.
public record MachineRecoveryService(LocalServiceContext context) {
  /// What to recover.
  ///
  /// @param cutoff selects the last backups before this time; [Instant#MAX] for the latest
  /// @param from a host, a writer, or `HOST/WRITER`; null if the repository has the backups of one
  ///   system
  /// @param adopt whether this machine continues and expires the original's backups; otherwise it
  ///   is a rehearsal
  /// @param volumesOnly whether to install no configuration or mounts, and to start new backup
  ///   histories
  /// @param salvage whether to leave out damaged data instead of failing its volume
  public record RecoveryOptions(
      Instant cutoff, @Nullable String from, boolean adopt, boolean volumesOnly, boolean salvage) {}

  /// The results of a recovery. One failure does not stop the other steps.
  ///
  /// @param programs the settings that run programs, read files, send data away or give access
  /// @param grants the access of local users and groups
  /// @param differences what the lost machine had, and this one does not
  /// @param missingSecrets the files and variables that the user must supply
  /// @param withoutBackup the volumes that the system had, but the repository does not
  /// @param lost the ranges that a salvage could not restore, by volume
  /// @param nextSteps commands
  public record RecoveryReport(
      List<OperationResult> results,
      List<String> programs,
      List<String> mounts,
      List<String> grants,
      List<String> differences,
      List<String> missingSecrets,
      List<String> withoutBackup,
      Map<String, List<VolumeRange>> lost,
      List<String> nextSteps) {}

  /// Recovers a system, after confirmation of its programs and mounts.
  ///
  /// @throws StorageException if the repository or the target is unusable, the selection is
  ///   ambiguous, or the work is cancelled
  public RecoveryReport recover(
      RepositoryOptions repository, SnapshotCopyDestination target, RecoveryOptions options)
      throws IOException {
    try (var session = repository.open(context, "")) {
      return new MachineRecovery(context, session, target, options).run();
    }
  }
}
