package io.lumeo.cluster.backup;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;

/// A stream that fetches its content one chunk at a time. Not thread-safe.
abstract class ChunkSequenceInputStream extends InputStream {
  private ByteArrayInputStream chunk = new ByteArrayInputStream(new byte[0]);

  /// Returns the next chunk, which is empty at and after the end.
  abstract byte[] nextChunk() throws IOException;

  @Override
  public int read() throws IOException {
    return current().read();
  }

  @Override
  public int read(byte[] target, int offset, int length) throws IOException {
    return length == 0 ? 0 : current().read(target, offset, length);
  }

  /// Zero only at the end, because a gzip reader may use this to look for another member.
  @Override
  public int available() throws IOException {
    return current().available();
  }

  private InputStream current() throws IOException {
    if (chunk.available() == 0) {
      chunk = new ByteArrayInputStream(nextChunk());
    }
    return chunk;
  }
}
