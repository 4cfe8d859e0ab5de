package io.lumeo.cluster.consensus.workaround;

import io.lumeo.common.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import org.apache.ratis.server.raftlog.segmented.LogSegmentPath;
import org.apache.ratis.server.storage.RaftStorage;

/// Deletes a log that ends before the snapshot, as it does after a crash at the end of an
/// installation. Ratis would keep its open segment, and then reject every entry because of the gap.
public final class ObsoleteLogCleaner {

  private ObsoleteLogCleaner() {}

  /// Call before Ratis opens the log.
  public static void clean(RaftStorage storage, long lastLogIndex, long snapshotIndex)
      throws IOException {
    if (lastLogIndex < snapshotIndex) {
      for (var segment : LogSegmentPath.getLogSegmentPaths(storage)) {
        Files.delete(segment.getPath());
      }
      DurableFiles.sync(storage.getStorageDir().getCurrentDir().toPath());
    }
  }
}
