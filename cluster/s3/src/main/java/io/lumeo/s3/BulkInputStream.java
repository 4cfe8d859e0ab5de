package io.lumeo.s3;

import java.io.IOException;
import java.io.InputStream;

/// Base class for input streams that implement only bulk reads.
abstract class BulkInputStream extends InputStream {
  /// As [InputStream#read(byte[], int, int)], for at least one byte.
  abstract int readSome(byte[] bytes, int from, int maxBytes) throws IOException;

  @Override
  public final int read(byte[] bytes, int from, int maxBytes) throws IOException {
    return maxBytes == 0 ? 0 : readSome(bytes, from, maxBytes);
  }

  @Override
  public final int read() throws IOException {
    var one = new byte[1];
    return readNBytes(one, 0, 1) == 0 ? -1 : one[0] & 0xFF;
  }
}
