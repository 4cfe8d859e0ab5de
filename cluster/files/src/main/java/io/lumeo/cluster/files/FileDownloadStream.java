package io.lumeo.cluster.files;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;

/// An input stream over a range of a file. It prefetches the next window while the current one is
/// consumed.
final class FileDownloadStream extends InputStream {
  private final EventLoopBridge bridge;
  private final FileVersionReader reader;
  private final int windowBytes;
  private final long end;
  private final Deque<CompletableFuture<byte[]>> ahead = new ArrayDeque<>();
  private long requested;
  private ByteBuffer window = ByteBuffer.allocate(0);

  FileDownloadStream(
      EventLoopBridge bridge,
      FileVersionReader reader,
      int windowBytes,
      long offset,
      long lengthBytes) {
    this.bridge = bridge;
    this.reader = reader;
    this.windowBytes = windowBytes;
    this.requested = offset;
    this.end = offset + lengthBytes;
  }

  @Override
  public int read() throws IOException {
    return fill() ? Byte.toUnsignedInt(window.get()) : -1;
  }

  @Override
  public int read(byte[] target, int offset, int length) throws IOException {
    Objects.checkFromIndexSize(offset, length, target.length);
    if (length == 0) {
      return 0;
    }
    if (!fill()) {
      return -1;
    }
    int count = Math.min(length, window.remaining());
    window.get(target, offset, count);
    return count;
  }

  @Override
  public int available() {
    return window.remaining();
  }

  /// A window that has failed stays first, so that no later read passes over it.
  private boolean fill() throws IOException {
    if (window.hasRemaining()) {
      return true;
    }
    while (ahead.size() < 2 && requested < end) {
      long position = requested;
      int length = (int) Math.min(end - position, windowBytes - position % windowBytes);
      ahead.add(bridge.start(() -> reader.read(position, length)));
      requested += length;
    }
    if (ahead.isEmpty()) {
      return false;
    }
    window = ByteBuffer.wrap(EventLoopBridge.await(ahead.element()));
    var _ = ahead.remove();
    return true;
  }
}
