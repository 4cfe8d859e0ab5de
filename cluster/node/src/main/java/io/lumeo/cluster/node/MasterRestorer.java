package io.lumeo.cluster.node;

import io.lumeo.block.StorageException;
import io.lumeo.cluster.backup.MasterBackupContents;
import io.lumeo.cluster.master.MasterMetadataBackup;
import io.lumeo.cluster.master.MasterStateMachine;
import io.lumeo.cluster.network.ConsensusProvider;
import io.lumeo.cluster.network.NodeCredentials;
import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.EventLoop;
import io.lumeo.cluster.protocol.status.EnrolledPeer;
import io.lumeo.common.DurableFiles;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/// Restores a master from a backup unpacked in its `data_dir` by bootstrapping a new Raft log.
///
/// A backup is used only once: a master that later loses its log must not bootstrap again. The
/// state file is therefore renamed when the log is created, and deleted when the restore completes.
public record MasterRestorer(NodeConfiguration configuration, NodeCredentials credentials) {
  private static final System.Logger LOG = System.getLogger(MasterRestorer.class.getName());
  private static final String IN_PROGRESS_FILE = MasterBackupContents.STATE + ".begun";
  private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);
  private static final Duration REMOVAL_INTERVAL = Duration.ofMillis(250);
  private static final Duration RETRY_INTERVAL = Duration.ofMinutes(1);

  /// Unpacks a backup into a stopped master's data directory, replacing only a previously unpacked
  /// one. It is restored at the next start.
  ///
  /// @throws StorageException.Busy if the master is running
  /// @throws StorageException.InvalidArgument if it has existing state, or no certificates
  public static void install(MasterBackupContents saved, NodeConfiguration master)
      throws IOException {
    try (var _ = DirectoryLock.acquire(master.dataDirectory())) {
      if (hasLog(master)) {
        throw new StorageException.InvalidArgument(
            ("master %s has existing state; to restore the backup, first move directory %s"
                    + " away on every master")
                .formatted(master.id(), master.raftDirectory()));
      }
      if (!NodeCredentials.exist(master.certificates())) {
        throw new StorageException.InvalidArgument(
            "master %s has no certificates, and a backup contains none; first put back a copy of directory %s, or initialize a new cluster, which each datanode must join again"
                .formatted(master.id(), master.certificates()));
      }
      saved.writeInto(master.dataDirectory());
    }
  }

  /// To be called before the log is opened.
  ///
  /// @return empty if there is nothing to restore
  Optional<MasterMetadataBackup> begin(ConsensusProvider consensus) throws IOException {
    var unpacked = directory().resolve(MasterBackupContents.STATE);
    boolean isNew = Files.exists(unpacked);
    if (!isNew && Files.notExists(directory().resolve(IN_PROGRESS_FILE))) {
      return Optional.empty();
    }
    var saved =
        MasterBackupContents.read(
            directory(), isNew ? MasterBackupContents.STATE : IN_PROGRESS_FILE);
    var verified = saved.state();
    if (isNew) {
      bootstrapLog(consensus, saved.description());
      DurableFiles.rename(unpacked, directory().resolve(IN_PROGRESS_FILE));
    }
    LOG.log(Level.WARNING, "restoring from the backup taken at {0}", saved.description().takenAt());
    boolean hasSameCa = isOfThisCluster(saved.description());
    var revoked = hasSameCa ? credentials.revocations() : null;
    List<EnrolledPeer> removed = hasSameCa ? credentials.removals() : List.of();
    MasterMetadataBackup.Image image =
        () -> new BufferedInputStream(Files.newInputStream(directory().resolve(IN_PROGRESS_FILE)));
    return Optional.of(new MasterMetadataBackup(verified, image, revoked, removed));
  }

  /// Keeps recording the removed datanodes, so that a later restore from an older backup does not
  /// wait for them. Must run on the event loop.
  void recordRemovals(EventLoop loop, MasterStateMachine machine) {
    var removed = machine.state().removedDatanodes();
    Runnable repeat = () -> loop.schedule(REMOVAL_INTERVAL, () -> recordRemovals(loop, machine));
    if (removed.isEmpty()) {
      repeat.run();
      return;
    }
    loop.onComplete(
        loop.runBlocking(() -> {
          credentials.recordRemovals(removed);
          return Ack.OK;
        }),
        _ -> repeat.run(),
        failure -> {
          LOG.log(Level.WARNING, "cannot record the removed datanodes: {0}", failure.getMessage());
          loop.schedule(RETRY_INTERVAL, () -> recordRemovals(loop, machine));
        });
  }

  /// Deletes the backup once the state has been restored from it. Must run on the event loop.
  void cleanUpWhenRestored(EventLoop loop, MasterStateMachine machine) {
    if (machine.state().isEmpty()) {
      loop.schedule(POLL_INTERVAL, () -> cleanUpWhenRestored(loop, machine));
    } else if (machine.state().isRestored()) {
      loop.onComplete(
          loop.runBlocking(() -> Files.deleteIfExists(directory().resolve(IN_PROGRESS_FILE))),
          _ -> {},
          failure ->
              LOG.log(
                  Level.WARNING, "cannot delete the restored backup: {0}", failure.getMessage()));
    } else {
      LOG.log(
          Level.ERROR,
          "ignoring the backup in {0} because other masters started without it; stop all"
              + " masters, clear their state and unpack the backup on each master",
          directory());
    }
  }

  /// After `lumeo cluster init` the directory names the first members already.
  private void bootstrapLog(
      ConsensusProvider consensus, MasterBackupContents.BackupDescriptor backup)
      throws IOException {
    var raft = configuration.raftDirectory();
    Files.createDirectories(raft);
    if (hasLog(configuration)) {
      throw new StorageException.InvalidArgument(
          ("%s has both a backup to restore and existing state; to restore, move %s away on"
                  + " every master; to keep the existing state, delete %s")
              .formatted(configuration.id(), raft, directory()));
    }
    if (!entries(raft).isEmpty()) {
      return;
    }
    if (!isOfThisCluster(backup)) {
      throw new StorageException.InvalidArgument(
          ("the backup in %s belongs to cluster %s, but %s belongs to cluster %s; unpack a"
                  + " backup of that cluster")
              .formatted(
                  directory(), backup.cluster(), configuration.id(), credentials.clusterUuid()));
    }
    if (backup.masters().stream().noneMatch(member -> member.node().equals(configuration.id()))) {
      throw new StorageException.InvalidArgument(
          ("%s was not a master when the backup was taken; delete %s so that this master"
                  + " joins the others after the restore")
              .formatted(configuration.id(), directory()));
    }
    consensus.bootstrap(raft, backup.masters());
  }

  private static boolean hasLog(NodeConfiguration master) throws IOException {
    var raft = master.raftDirectory();
    return Files.exists(raft) && entries(raft).stream().anyMatch(Files::isDirectory);
  }

  private static List<Path> entries(Path directory) throws IOException {
    try (var listed = Files.list(directory)) {
      return listed.toList();
    }
  }

  private boolean isOfThisCluster(MasterBackupContents.BackupDescriptor backup) {
    return backup.cluster().equals(credentials.clusterUuid());
  }

  private Path directory() {
    return configuration.dataDirectory().resolve(MasterBackupContents.DIRECTORY);
  }
}
