package io.lumeo.cluster.files;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;

/// An input stream over a range of a file. It prefetches the next window while the current one is
/// consumed.
final class FileDownloadStream extends InputStream {
  private final EventLoopBridge bridge;
  private final FileVersionReader reader;
  private final int windowBytes;
  private final long end;
  private final Deque<CompletableFuture<List<ByteBuffer>>> ahead = new ArrayDeque<>();
  private final Deque<ByteBuffer> received = new ArrayDeque<>();
  private long requested;
  private ByteBuffer current = ByteBuffer.allocate(0);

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
    return fill() ? Byte.toUnsignedInt(current.get()) : -1;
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
    int count = Math.min(length, current.remaining());
    current.get(target, offset, count);
    return count;
  }

  @Override
  public int available() {
    return current.remaining();
  }

  /// Writes the buffers as they arrived from the datanodes, without copying them.
  @Override
  public long transferTo(OutputStream out) throws IOException {
    long total = 0;
    while (fill()) {
      out.write(current.array(), current.arrayOffset() + current.position(), current.remaining());
      total += current.remaining();
      current.position(current.limit());
    }
    return total;
  }

  private boolean fill() throws IOException {
    if (!current.hasRemaining() && (!received.isEmpty() || receive())) {
      current = received.remove();
    }
    return current.hasRemaining();
  }

  /// A window that has failed stays first, so that no later read passes over it.
  private boolean receive() throws IOException {
    while (ahead.size() < 2 && requested < end) {
      long position = requested;
      int length = (int) Math.min(end - position, windowBytes - position % windowBytes);
      ahead.add(bridge.start(() -> reader.read(position, length)));
      requested += length;
    }
    if (ahead.isEmpty()) {
      return false;
    }
    received.addAll(EventLoopBridge.await(ahead.element()));
    var _ = ahead.remove();
    return true;
  }
}
