package io.lumeo.cluster.node;

import io.lumeo.cluster.datanode.DatanodeRollbackMarkerStore;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.lang.System.Logger.Level;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;

/// Keeps a datanode's history marker in its data directory. The marker is followed by its
/// complement, so that a damaged file counts as no marker and cannot halt the cluster.
final class RollbackMarkerFile implements DatanodeRollbackMarkerStore {
  private static final System.Logger LOG = System.getLogger(RollbackMarkerFile.class.getName());
  private static final int BYTES = 2 * Long.BYTES;

  private final Path file;
  private volatile long marker;
  private boolean failing;

  /// A marker is valid for one datanode of one cluster, so the file is named after both.
  RollbackMarkerFile(Path dataDirectory, String node, String cluster) throws IOException {
    file = dataDirectory.resolve("history-marker." + node + "@" + cluster);
    if (Files.exists(file)) {
      var bytes = ByteBuffer.wrap(Files.readAllBytes(file));
      if (bytes.limit() >= BYTES && bytes.getLong(0) == ~bytes.getLong(Long.BYTES)) {
        marker = bytes.getLong(0);
      } else {
        LOG.log(
            Level.WARNING,
            "marker file {0}, which detects masters restored to an older state, is"
                + " damaged; the masters will send a new marker",
            file);
      }
    }
  }

  @Override
  public long marker() {
    return marker;
  }

  /// Writes in place, which needs no free space. A failure is only logged: a datanode on a full
  /// file system must still serve its replicas.
  @Override
  public synchronized void raise(long next) {
    if (next <= marker) {
      return;
    }
    try (var out = new RandomAccessFile(file.toFile(), "rw")) {
      out.write(ByteBuffer.allocate(BYTES).putLong(next).putLong(~next).array());
      out.getFD().sync();
      failing = false;
    } catch (IOException e) {
      if (!failing) {
        LOG.log(
            Level.WARNING,
            "cannot write marker file {0}, which is needed to detect a restore of the"
                + " masters to an older state: {1}",
            file,
            e);
      }
      failing = true;
    }
    marker = next;
  }
}
