package io.lumeo.cluster.files;

import io.lumeo.block.aio.Payload;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.lang.foreign.MemorySegment;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;

/// An input stream over a range of a file. Between reads, all its data is in the [DownloadCache].
final class FileDownloadStream extends InputStream {
  static final int CHUNKS_PER_WINDOW = 4;
  private static final int WINDOWS = 2;

  /// What a consumer that blocks can hold.
  private static final int TRANSFER_BYTES = 64 << 10;

  /// See [FileVersionReader#read].
  interface RangeReader {
    CompletableFuture<List<Payload>> read(long position, int lengthBytes);
  }

  private record Window(long start, long end, DownloadCache.Entry entry) {}

  private final DownloadCache cache;
  private final RangeReader reader;
  private final Runnable onEnd;
  private final int chunkBytes;
  private final long end;
  private final Deque<Window> windows = new ArrayDeque<>();
  private long position;

  FileDownloadStream(
      DownloadCache cache,
      RangeReader reader,
      Runnable onEnd,
      int chunkBytes,
      long offset,
      long lengthBytes) {
    this.onEnd = onEnd;
    this.cache = cache;
    this.reader = reader;
    this.chunkBytes = chunkBytes;
    this.position = offset;
    this.end = offset + lengthBytes;
  }

  @Override
  public int read() throws IOException {
    var one = new byte[1];
    return read(one, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(one[0]);
  }

  @Override
  public int read(byte[] target, int offset, int length) throws IOException {
    Objects.checkFromIndexSize(offset, length, target.length);
    if (length == 0) {
      return 0;
    }
    if (position == end) {
      return -1;
    }
    int count = readFromWindow(MemorySegment.ofArray(target).asSlice(offset, length));
    position += count;
    if (position == windows.element().end()) {
      cache.release(windows.remove().entry());
    }
    if (position == end) {
      onEnd.run();
    }
    return count;
  }

  @Override
  public long transferTo(OutputStream out) throws IOException {
    long total = end - position;
    var buffer = new byte[(int) Math.min(TRANSFER_BYTES, total)];
    while (position < end) {
      out.write(buffer, 0, read(buffer, 0, buffer.length));
    }
    return total;
  }

  @Override
  public void close() {
    onEnd.run();
    releaseWindows();
  }

  private int readFromWindow(MemorySegment target) throws IOException {
    while (true) {
      readAhead();
      if (windows.isEmpty()) {
        int length = lengthAt(position, chunkBytes);
        windows.add(
            new Window(
                position,
                position + length,
                cache.read(memoryBytes(length), () -> reader.read(position, length))));
      }
      var window = windows.element();
      int count = (int) Math.min(target.byteSize(), window.end() - position);
      if (window.entry().copyTo(position - window.start(), target.asSlice(0, count))) {
        return count;
      }
      releaseWindows();
    }
  }

  private void readAhead() {
    while (windows.size() < WINDOWS && requested() < end) {
      long from = requested();
      int length = lengthAt(from, CHUNKS_PER_WINDOW * chunkBytes);
      var entry = cache.readAhead(memoryBytes(length), () -> reader.read(from, length));
      if (entry.isEmpty()) {
        return;
      }
      windows.add(new Window(from, from + length, entry.get()));
    }
  }

  private long requested() {
    return windows.isEmpty() ? position : windows.getLast().end();
  }

  private int lengthAt(long from, int unitBytes) {
    return (int) Math.min(end - from, unitBytes - from % unitBytes);
  }

  /// Whole chunks are read, and those of a multipart upload need not be aligned.
  private long memoryBytes(int length) {
    return (Math.ceilDiv(length, chunkBytes) + 1L) * chunkBytes;
  }

  private void releaseWindows() {
    windows.forEach(it -> cache.release(it.entry()));
    windows.clear();
  }
}
