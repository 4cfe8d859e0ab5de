package io.lumeo.cluster.node.rocksdb;

import io.lumeo.block.StorageException;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Path;

/// The end of a snapshot's image: the cluster and the checkpoint that it belongs to. Any other
/// intact checkpoint would load too, and lack the entries between the two.
///
/// The image's checksum covers the trailer. Images of 0.2.0 and earlier have none.
final class SnapshotTrailer {
  private static final int FORMAT = 1;

  private SnapshotTrailer() {}

  static void write(OutputStream image, String clusterUuid, Path checkpoint) throws IOException {
    var out = new DataOutputStream(image);
    out.writeByte(FORMAT);
    out.writeUTF(clusterUuid);
    out.writeUTF(RocksDbStore.digestOf(checkpoint));
  }

  /// @param image positioned after the state
  /// @throws StorageException.Damaged if it belongs to another cluster or checkpoint
  static void verify(InputStream image, String clusterUuid, Path checkpoint) throws IOException {
    int format = image.read();
    if (format < 0) {
      return;
    }
    if (format != FORMAT) {
      throw new StorageException.Unsupported(
          "the snapshot in %s has a trailer of the unknown format %d; upgrade Lumeo"
              .formatted(checkpoint.getParent(), format));
    }
    var in = new DataInputStream(image);
    var owner = in.readUTF();
    if (!owner.equals(clusterUuid)) {
      throw new StorageException.Damaged(
          "the snapshot in %s belongs to cluster %s, not %s"
              .formatted(checkpoint.getParent(), owner, clusterUuid));
    }
    if (!in.readUTF().equals(RocksDbStore.digestOf(checkpoint))) {
      throw new StorageException.Damaged(
          "the checkpoint %s is missing or was not written with its snapshot"
              .formatted(checkpoint));
    }
  }
}
