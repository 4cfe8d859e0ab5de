package io.lumeo.cluster.consensus;

import io.lumeo.block.StorageException;
import io.lumeo.common.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.storage.FileInfo;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.apache.ratis.statemachine.SnapshotRetentionPolicy;
import org.apache.ratis.statemachine.impl.FileListSnapshotInfo;
import org.apache.ratis.statemachine.impl.SimpleStateMachineStorage;
import org.apache.ratis.statemachine.impl.SingleFileSnapshotInfo;
import org.apache.ratis.util.MD5FileUtil;
import org.jspecify.annotations.Nullable;

/// The storage for a master's snapshot files, each with the digest that Ratis checks when sending
/// it. `snapshot.T_I` may have a directory `checkpoint.T_I`, which is published before it.
final class RaftSnapshotStorage extends SimpleStateMachineStorage {
  private static final String CHECKPOINT = "checkpoint";

  private volatile @Nullable SnapshotInfo withCheckpoint;
  private volatile boolean needsCleanup;

  /// Ratis calls this before each message to a follower, and would list the directory every time
  /// while no snapshot exists. [#verifiedLatest] is called after Ratis installs a snapshot.
  @Override
  public @Nullable SingleFileSnapshotInfo getLatestSnapshot() {
    return withCheckpoint != null ? super.getLatestSnapshot() : null;
  }

  /// All files that a follower needs. The snapshot file is the last.
  @Nullable SnapshotInfo latestWithCheckpoint() {
    return withCheckpoint;
  }

  static Path checkpointOf(Path snapshot) {
    return snapshot.resolveSibling(
        String.valueOf(snapshot.getFileName()).replace("snapshot", CHECKPOINT));
  }

  /// Returns the path for the checkpoint of [#tempFile], which does not exist.
  Path newTempCheckpoint() throws IOException {
    needsCleanup = true;
    deleteOrphanedCheckpoints();
    return tempCheckpoint();
  }

  /// While snapshots are postponed, Ratis calls this after every entry.
  @Override
  public void cleanupOldSnapshots(SnapshotRetentionPolicy policy) throws IOException {
    if (needsCleanup) {
      needsCleanup = false;
      super.cleanupOldSnapshots(policy);
      deleteOrphanedCheckpoints();
    }
  }

  /// Deletes the files of a snapshot that a crash has interrupted, and returns whether there were
  /// any.
  boolean discardDraft() throws IOException {
    deleteOrphanedCheckpoints();
    return Files.deleteIfExists(tempFile());
  }

  /// Returns the file to which a snapshot is written before it is published.
  Path tempFile() {
    return getSnapshotFile(0, 0).toPath().resolveSibling("draft");
  }

  /// Syncs the temporary file and makes it the latest snapshot.
  void publish(TermIndex last) throws IOException {
    var file = getSnapshotFile(last.getTerm(), last.getIndex());
    if (Files.exists(file.toPath())) {
      // Nothing has been applied since, and a follower may be reading it.
      Files.delete(tempFile());
      return;
    }
    if (Files.exists(tempCheckpoint())) {
      DurableFiles.rename(tempCheckpoint(), checkpointOf(file.toPath()));
    }
    DurableFiles.sync(tempFile());
    var digest = MD5FileUtil.computeMd5ForFile(tempFile().toFile());
    MD5FileUtil.saveMD5File(file, digest);
    Files.move(tempFile(), file.toPath(), StandardCopyOption.ATOMIC_MOVE);
    DurableFiles.sync(file.getParentFile().toPath());
    withCheckpoint =
        addCheckpoint(
            updateLatestSnapshot(
                new SingleFileSnapshotInfo(new FileInfo(file.toPath(), digest), last)));
  }

  /// The latest snapshot on disk.
  ///
  /// @throws StorageException.Damaged if it does not match its digest
  Optional<SingleFileSnapshotInfo> verifiedLatest() throws IOException {
    var latest = loadLatestSnapshot();
    if (latest == null) {
      return Optional.empty();
    }
    verify(latest.getFile().getPath());
    withCheckpoint = addCheckpoint(latest);
    return Optional.of(latest);
  }

  /// @throws StorageException.Damaged if the snapshot does not match its digest
  static void verify(Path snapshot) throws IOException {
    var file = snapshot.toFile();
    if (!MD5FileUtil.computeMd5ForFile(file).equals(MD5FileUtil.readStoredMd5ForFile(file))) {
      throw new StorageException.Damaged(
          "the snapshot %s does not match its checksum".formatted(file));
    }
  }

  private Path tempCheckpoint() {
    return tempFile().resolveSibling(CHECKPOINT + ".draft");
  }

  private void deleteOrphanedCheckpoints() throws IOException {
    for (var each : list(tempFile().resolveSibling(""))) {
      var name = String.valueOf(each.getFileName());
      if (name.startsWith(CHECKPOINT)
          && Files.notExists(each.resolveSibling(name.replace(CHECKPOINT, "snapshot")))) {
        DurableFiles.deleteRecursively(each);
      }
    }
  }

  /// Ratis computes the missing digests while it sends, and stores them beside the received files.
  /// It cannot send an empty file.
  private static SnapshotInfo addCheckpoint(SingleFileSnapshotInfo snapshot) throws IOException {
    var files = new ArrayList<FileInfo>();
    for (var each : list(checkpointOf(snapshot.getFile().getPath()))) {
      if (!each.toString().endsWith(MD5FileUtil.MD5_SUFFIX) && Files.size(each) > 0) {
        files.add(new FileInfo(each, null));
      }
    }
    files.add(snapshot.getFile());
    return new FileListSnapshotInfo(files, snapshot.getTermIndex());
  }

  static List<Path> list(Path directory) throws IOException {
    if (Files.notExists(directory)) {
      return List.of();
    }
    try (var files = Files.list(directory)) {
      return files.sorted().toList();
    }
  }
}
