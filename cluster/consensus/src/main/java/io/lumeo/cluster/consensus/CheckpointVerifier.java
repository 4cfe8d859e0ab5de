package io.lumeo.cluster.consensus;

import io.lumeo.cluster.network.ConsensusProvider;
import io.lumeo.cluster.protocol.ReplicatedLog;
import io.lumeo.common.DurableFiles;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Optional;
import java.util.function.Supplier;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.statemachine.SnapshotInfo;

/// Verifies the latest checkpoint, to find damage while the other masters still have intact copies.
/// It reads hard links in a private directory, because a busy master deletes a checkpoint within
/// seconds. Thread-safe: one verification runs at a time.
final class CheckpointVerifier {
  static final Duration INTERVAL = Duration.ofDays(1);

  private final Path links;

  /// Its modification time is that of the last success, so restarts do not postpone the next one.
  private final Path timestamp;

  private final Supplier<Optional<SnapshotInfo>> latest;
  private final ReplicatedLog.StateMachine state;
  private final InstantSource clock;

  /// @param latest supplies the latest snapshot, if it has a checkpoint
  CheckpointVerifier(
      Path group,
      Supplier<Optional<SnapshotInfo>> latest,
      ReplicatedLog.StateMachine state,
      InstantSource clock)
      throws IOException {
    links = group.resolve(ConsensusProvider.WORK_DIRECTORY).resolve("verifying");
    timestamp = links.resolveSibling("verified");
    this.latest = latest;
    this.state = state;
    this.clock = clock;
    DurableFiles.deleteRecursively(links);
  }

  /// Whether the last verification is too old, or did not succeed.
  synchronized boolean isDue() throws IOException {
    return Files.notExists(timestamp)
        || Duration.between(Files.getLastModifiedTime(timestamp).toInstant(), clock.instant())
                .abs()
                .compareTo(INTERVAL)
            >= 0;
  }

  /// Returns the index of the verified checkpoint, or -1 if there is none.
  synchronized long verifyLatest() throws IOException {
    var snapshot = latest.get();
    if (snapshot.isEmpty()) {
      return RaftLog.INVALID_LOG_INDEX;
    }
    Files.deleteIfExists(timestamp);
    try (var _ = (Closeable) () -> DurableFiles.deleteRecursively(links)) {
      link(snapshot.get().getFiles().getLast().getPath());
      state.verifyCheckpoint(links);
    }
    Files.setLastModifiedTime(Files.createFile(timestamp), FileTime.from(clock.instant()));
    return snapshot.get().getIndex();
  }

  private void link(Path image) throws IOException {
    Files.createDirectories(links);
    for (var file : RaftSnapshotStorage.list(RaftSnapshotStorage.checkpointOf(image))) {
      Files.createLink(links.resolve(file.getFileName()), file);
    }
    // The image is deleted first. A partly deleted checkpoint would look damaged.
    if (Files.notExists(image)) {
      throw new IOException("the snapshot %s has been replaced".formatted(image));
    }
  }
}
