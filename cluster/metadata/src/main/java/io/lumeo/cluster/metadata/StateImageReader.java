package io.lumeo.cluster.metadata;

import io.lumeo.cluster.metadata.codec.FileRowBatches;
import io.lumeo.cluster.metadata.codec.MasterStateSnapshotCodec;
import io.lumeo.cluster.metadata.codec.RaftSnapshotFrameCodec;
import io.lumeo.cluster.metadata.kv.MemoryKeyValueStore;
import io.lumeo.cluster.metadata.tables.ClusterMetadataTables;
import io.lumeo.cluster.protocol.ExtentGeometry;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;

/// Reads a [StateImageExport], or an image of release 0.1.0. Only the latter's files are held in
/// memory. Not thread-safe.
public final class StateImageReader implements Closeable {
  private final InputStream in;
  private final ClusterMetadataTables tables;
  private final FileRowBatches migratedRows;
  private final RaftSnapshotFrameCodec frames = new RaftSnapshotFrameCodec();

  /// Reads the heap's part, and takes over the stream.
  ///
  /// @throws io.lumeo.cluster.protocol.ClusterException as [ClusterState#load(InputStream)] does
  public StateImageReader(ExtentGeometry geometry, InputStream in) throws IOException {
    this.in = in;
    try {
      tables =
          MasterStateSnapshotCodec.read(
              geometry, MetadataLimits.STANDARD, new MemoryKeyValueStore(), in);
    } catch (IOException e) {
      try (in) {
        throw e;
      }
    }
    migratedRows = new FileRowBatches(tables.files.store);
  }

  /// Verifies a whole image, closes it, and returns its state without the [ClusterState#namespace].
  ///
  /// @throws io.lumeo.cluster.protocol.ClusterException as [ClusterState#load(InputStream)] does
  public static ClusterState verify(ExtentGeometry geometry, InputStream in) throws IOException {
    try (var reader = new StateImageReader(geometry, in)) {
      reader.tables.files.store.clear();
      while (reader.nextRows().length > 0) {
        // Reading verifies the checksum.
      }
      return new ClusterState(reader.tables);
    }
  }

  /// Returns the next rows for a [ClusterMetadataCommand.LoadFileRows]. The last batch is empty.
  ///
  /// @throws io.lumeo.cluster.protocol.ClusterException `DAMAGED` if they fail their checksum
  public byte[] nextRows() throws IOException {
    return tables.isMigrated ? migratedRows.next() : frames.read(in);
  }

  ClusterMetadataTables tables() {
    return tables;
  }

  @Override
  public void close() throws IOException {
    in.close();
  }
}
