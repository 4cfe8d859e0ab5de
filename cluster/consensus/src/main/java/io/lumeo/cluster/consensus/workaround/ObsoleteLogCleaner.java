package io.lumeo.cluster.consensus.workaround;

import io.lumeo.common.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.util.regex.Pattern;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.server.raftlog.segmented.LogSegment;
import org.apache.ratis.server.raftlog.segmented.LogSegmentPath;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.util.SizeInBytes;

/// Deletes a log that ends before the snapshot, as it does after a crash at the end of an
/// installation. Ratis would keep its open segment, and then reject every entry because of the gap.
public final class ObsoleteLogCleaner {
  private static final Pattern FIRST_INDEX = Pattern.compile("\\d+");

  private ObsoleteLogCleaner() {}

  /// Call before Ratis opens the log.
  ///
  /// @throws IOException if a segment cannot be deleted
  public static void clean(RaftStorage storage, long snapshotIndex) throws IOException {
    var segments = LogSegmentPath.getLogSegmentPaths(storage);
    if (!segments.isEmpty() && endsBefore(segments.getLast(), snapshotIndex)) {
      for (var segment : segments) {
        Files.delete(segment.getPath());
      }
      DurableFiles.sync(storage.getStorageDir().getCurrentDir().toPath());
    }
  }

  private static boolean endsBefore(LogSegmentPath segment, long index) throws IOException {
    var file = segment.getPath().toFile();
    long first =
        Long.parseLong(
            FIRST_INDEX.matcher(file.getName()).results().findFirst().orElseThrow().group());
    if (first > index) {
      return false;
    }
    int count =
        LogSegment.readSegmentFile(
            file,
            segment.getStartEnd(),
            SizeInBytes.ONE_MB,
            RaftServerConfigKeys.Log.CorruptionPolicy.EXCEPTION,
            null,
            _ -> {});
    return first + count <= index;
  }
}
