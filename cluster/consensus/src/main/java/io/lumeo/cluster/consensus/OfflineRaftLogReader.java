package io.lumeo.cluster.consensus;

import io.lumeo.block.StorageException;
import io.lumeo.cluster.protocol.LoopCaller;
import io.lumeo.cluster.protocol.ReplicatedLog;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.protocol.exceptions.ChecksumException;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.segmented.LogSegment;
import org.apache.ratis.server.raftlog.segmented.LogSegmentPath;
import org.apache.ratis.statemachine.impl.SimpleStateMachineStorage;
import org.apache.ratis.util.SizeInBytes;

/// Rebuilds the state of a stopped master from its latest snapshot and its log, without a server.
///
/// The commit index comes from the [CommitIndexFile], and from the entries in which a leader of
/// 0.1.0 recorded it. Later entries are unconfirmed: another leader may have replaced them, and
/// given the same extent ids to other volumes.
final class OfflineRaftLogReader {
  private static final SizeInBytes MAX_ENTRY =
      SizeInBytes.valueOf(4L * ReplicatedLog.MAX_COMMAND_BYTES);

  private final Path directory;
  private final Path group;
  private final ReplicatedLog.StateMachine state;
  private final ArrayDeque<LogEntryProto> uncommitted = new ArrayDeque<>();
  private long appliedIndex = -1;

  OfflineRaftLogReader(Path directory, String cluster, ReplicatedLog.StateMachine state) {
    this.directory = directory;
    this.group = directory.resolve(cluster);
    this.state = state;
  }

  /// See [io.lumeo.cluster.network.ConsensusProvider#readOffline].
  ///
  /// @return the number of unconfirmed commands
  long read(boolean includeUnconfirmed) throws IOException {
    var configuration = group.resolve("current/raft-meta.conf");
    if (Files.notExists(configuration)) {
      throw new StorageException.NotFound(
          "%s has no Raft log; use another master with an intact directory, or a backup"
              .formatted(directory));
    }
    new RaftDirectoryManifest(directory).verify();
    loadSnapshot();
    long commitIndex = CommitIndexFile.read(group).map(TermIndex::getIndex).orElse(-1L);
    var segments =
        list("current").stream()
            .map(LogSegmentPath::matchLogSegment)
            .filter(Objects::nonNull)
            .sorted(Comparator.comparing(LogSegmentPath::getStartEnd))
            .toList();
    for (var segment : segments) {
      for (var entry : entries(segment)) {
        if (entry.getIndex() > appliedIndex) {
          uncommitted.add(entry);
        }
        if (entry.hasMetadataEntry()) {
          commitIndex = Math.max(commitIndex, entry.getMetadataEntry().getCommitIndex());
        }
        applyUpTo(Math.min(commitIndex, entry.getIndex()));
      }
    }
    applyUpTo(commitIndex); // fails if the end of the log is lost
    long unconfirmed =
        uncommitted.stream()
            .filter(entry -> !entry.getStateMachineLogEntry().getLogData().isEmpty())
            .count();
    if (includeUnconfirmed) {
      applyUpTo(appliedIndex + uncommitted.size());
    }
    return unconfirmed;
  }

  private void loadSnapshot() throws IOException {
    var latest =
        list("sm").stream()
            .filter(file ->
                SimpleStateMachineStorage.SNAPSHOT_REGEX
                    .matcher(String.valueOf(file.getFileName()))
                    .matches())
            .max(Comparator.comparingLong(OfflineRaftLogReader::lastIndex));
    if (latest.isPresent()) {
      RaftSnapshotStorage.verify(latest.get());
      try (var in = new BufferedInputStream(Files.newInputStream(latest.get()))) {
        state.loadCheckpoint(in, RaftSnapshotStorage.checkpointOf(latest.get()), LoopCaller.DIRECT);
      }
      appliedIndex = lastIndex(latest.get());
    }
  }

  private static long lastIndex(Path snapshot) {
    return SimpleStateMachineStorage.getTermIndexFromSnapshotFile(snapshot.toFile()).getIndex();
  }

  private List<LogEntryProto> entries(LogSegmentPath segment) throws IOException {
    var entries = new ArrayList<LogEntryProto>();
    try {
      LogSegment.readSegmentFile(
          segment.getPath().toFile(),
          segment.getStartEnd(),
          MAX_ENTRY,
          RaftServerConfigKeys.Log.CorruptionPolicy.EXCEPTION,
          null,
          entries::add);
    } catch (ChecksumException | IllegalStateException e) {
      throw new StorageException.Damaged(
          "the log in %s is damaged: %s".formatted(directory, e.getMessage()), e);
    }
    return entries;
  }

  private void applyUpTo(long commitIndex) throws StorageException {
    while (appliedIndex < commitIndex) {
      var entry = uncommitted.poll();
      appliedIndex++;
      if (entry == null || entry.getIndex() != appliedIndex) {
        throw new StorageException.Damaged(
            "the log in %s is missing entry %d; use another master, or a backup"
                .formatted(directory, appliedIndex));
      }
      var command = entry.getStateMachineLogEntry().getLogData();
      if (!command.isEmpty()) {
        var _ = state.apply(command.toByteArray());
      }
    }
  }

  private List<Path> list(String subdirectory) throws IOException {
    try (var files = Files.list(group.resolve(subdirectory))) {
      return files.toList();
    }
  }
}
