package io.lumeo.cluster.consensus;

import io.lumeo.block.StorageException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.regex.Pattern;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.segmented.LogSegment;
import org.apache.ratis.server.raftlog.segmented.LogSegmentPath;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.util.SizeInBytes;

/// Verifies that a master's log continues its snapshot up to the last entry that it has applied.
///
/// A master with a gap could never apply another entry. One that has lost the end of its log could
/// help elect a leader that lacks committed entries.
final class RaftLogGapDetector {
  private static final Pattern SEGMENT = Pattern.compile("log_(?:inprogress_)?(\\d+)(?:-(\\d+))?");

  private RaftLogGapDetector() {}

  /// Call before Ratis opens the log.
  ///
  /// @param snapshot the last entry in the snapshot, with index -1 if there is none
  /// @return the last index in the log, or -1 if it has no segments
  /// @throws StorageException.Damaged if entries are missing
  static long verify(RaftStorage storage, TermIndex snapshot) throws IOException {
    var group = storage.getStorageDir().getRoot().toPath();
    long last = -1;
    for (var segment : LogSegmentPath.getLogSegmentPaths(storage)) {
      var name =
          SEGMENT
              .matcher(String.valueOf(segment.getPath().getFileName()))
              .results()
              .findFirst()
              .orElseThrow();
      long first = Long.parseLong(name.group(1));
      requireEntries(group, Math.max(last, snapshot.getIndex()), first - 1);
      last =
          name.group(2) == null ? first + countEntries(segment) - 1 : Long.parseLong(name.group(2));
    }
    long committed = CommitIndexFile.read(group).map(TermIndex::getIndex).orElse(-1L);
    requireEntries(group, Math.max(last, snapshot.getIndex()), committed);
    // A received snapshot is ahead of the log too, but its leader's term was stored before it.
    if (last < snapshot.getIndex()
        && storage.getMetadataFile().getMetadata().getTerm() < snapshot.getTerm()) {
      throw new StorageException.Damaged(
          "the log and the vote in %s are older than the snapshot".formatted(group));
    }
    return last;
  }

  private static void requireEntries(Path group, long lastPresent, long lastNeeded)
      throws StorageException {
    if (lastPresent < lastNeeded) {
      throw new StorageException.Damaged(
          "entries %d to %d are missing from both the snapshot and the log in %s"
              .formatted(lastPresent + 1, lastNeeded, group));
    }
  }

  private static int countEntries(LogSegmentPath segment) throws IOException {
    return LogSegment.readSegmentFile(
        segment.getPath().toFile(),
        segment.getStartEnd(),
        SizeInBytes.ONE_MB,
        RaftServerConfigKeys.Log.CorruptionPolicy.EXCEPTION,
        null,
        _ -> {});
  }
}
