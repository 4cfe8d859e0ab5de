package io.lumeo.cluster.metadata;

import io.lumeo.cluster.metadata.codec.FileRowBatches;
import io.lumeo.cluster.metadata.codec.RaftSnapshotFrameCodec;
import io.lumeo.cluster.metadata.kv.KeyValueStore;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.channels.ClosedChannelException;

/// A stream of the masters' whole state at one moment: the heap's image, a checksummed frame for
/// each batch of file rows, and an empty frame. This is the format of backups; see
/// [StateImageReader].
///
/// Reading and closing may wait for the disk. Thread-safe.
public final class StateImageExport extends InputStream {
  private final KeyValueStore.Snapshot snapshot;
  private final FileRowBatches batches;
  private final RaftSnapshotFrameCodec frames = new RaftSnapshotFrameCodec();
  private ByteArrayInputStream buffered;
  private boolean isAtEnd;
  private boolean isClosed;

  StateImageExport(byte[] heapImage, KeyValueStore.Snapshot snapshot) {
    this.snapshot = snapshot;
    this.batches = new FileRowBatches(snapshot);
    this.buffered = new ByteArrayInputStream(heapImage);
  }

  @Override
  public synchronized int read() throws IOException {
    return fill().read();
  }

  @Override
  public synchronized int read(byte[] target, int offset, int length) throws IOException {
    return fill().read(target, offset, length);
  }

  @Override
  public synchronized void close() {
    if (!isClosed) {
      isClosed = true;
      snapshot.close();
    }
  }

  private InputStream fill() throws IOException {
    if (isClosed) {
      throw new ClosedChannelException();
    }
    if (buffered.available() == 0 && !isAtEnd) {
      try {
        var batch = batches.next();
        isAtEnd = batch.length == 0;
        var frame = new ByteArrayOutputStream();
        frames.write(frame, batch);
        buffered = new ByteArrayInputStream(frame.toByteArray());
      } catch (UncheckedIOException e) {
        throw e.getCause();
      }
    }
    return buffered;
  }
}
