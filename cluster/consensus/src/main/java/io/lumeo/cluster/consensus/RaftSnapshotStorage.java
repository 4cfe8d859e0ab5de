package io.lumeo.cluster.consensus;

import io.lumeo.block.StorageException;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Optional;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.storage.FileInfo;
import org.apache.ratis.statemachine.impl.SimpleStateMachineStorage;
import org.apache.ratis.statemachine.impl.SingleFileSnapshotInfo;
import org.apache.ratis.util.MD5FileUtil;
import org.jspecify.annotations.Nullable;

/// The storage for a master's snapshot files, each with the digest that Ratis checks when sending
/// it.
final class RaftSnapshotStorage extends SimpleStateMachineStorage {
  private volatile boolean hasSnapshot;

  /// Ratis calls this before each message to a follower, and would list the directory every time
  /// while no snapshot exists. [#verifiedLatest] is called after Ratis installs a snapshot.
  @Override
  public @Nullable SingleFileSnapshotInfo getLatestSnapshot() {
    return hasSnapshot ? super.getLatestSnapshot() : null;
  }

  /// Returns the file to which a snapshot is written before it is published.
  Path tempFile() {
    return getSnapshotFile(0, 0).toPath().resolveSibling("draft");
  }

  /// Syncs the temporary file and makes it the latest snapshot.
  void publish(TermIndex last) throws IOException {
    var file = getSnapshotFile(last.getTerm(), last.getIndex());
    force(tempFile());
    var digest = MD5FileUtil.computeMd5ForFile(tempFile().toFile());
    MD5FileUtil.saveMD5File(file, digest);
    Files.move(tempFile(), file.toPath(), StandardCopyOption.ATOMIC_MOVE);
    force(file.getParentFile().toPath());
    updateLatestSnapshot(new SingleFileSnapshotInfo(new FileInfo(file.toPath(), digest), last));
    hasSnapshot = true;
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
    hasSnapshot = true;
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

  static void force(Path path) throws IOException {
    try (var channel = FileChannel.open(path)) {
      channel.force(true);
    }
  }
}
