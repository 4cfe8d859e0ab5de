package io.lumeo.ceph;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.CommandFailed;
import io.lumeo.commands.HostCommand;
import java.io.BufferedInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.Channels;
import java.nio.channels.Pipe;
import java.util.Arrays;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;

/// Reads an image sequentially from the output of `rbd export-diff`, since no Ceph tool reads a
/// range of a snapshot. Ranges that a full export omits read as zeroes. Not thread-safe.
///
/// @see <a href="https://docs.ceph.com/en/latest/dev/rbd-diff/">The format</a>
final class RbdDiffReader implements AutoCloseable {
  static final byte[] BANNER = "rbd diff v1\n".getBytes(US_ASCII);
  static final byte DATA = 'w';
  static final byte ZEROES = 'z';
  static final byte END = 'e';

  /// An unresponsive OSD must not block a copy for a day.
  private static final String OSD_TIMEOUT_OPTION = "--rados-osd-op-timeout=300";

  private final RbdDiffCalculator.DiffRange range;
  private final Pipe pipe;
  private final InputStream in;
  private final FutureTask<String> export;

  /// The lowest offset that can still be read.
  private long position;

  /// The unread part of the current data record, as image offsets.
  private long dataFrom;

  private long dataEnd;

  /// The range that the export omits before the current record.
  private long gapFrom;

  private long gapEnd;

  RbdDiffReader(CephClient client, RbdDiffCalculator.DiffRange range) throws StorageException {
    this.range = range;
    try {
      pipe = Pipe.open();
    } catch (IOException e) {
      throw readFailure(e);
    }
    in = new BufferedInputStream(Channels.newInputStream(pipe.source()), 1 << 16);
    var command =
        HostCommand.of(range.line(client, "export-diff", "-", "--no-progress", OSD_TIMEOUT_OPTION))
            .withTimeout(CephClient.LONG_TIMEOUT.multipliedBy(7));
    export =
        new FutureTask<>(() -> {
          try (var sink = pipe.sink()) {
            return client.expectSuccess(command.withSink(sink));
          }
        });
    Thread.ofPlatform().daemon().name("export-diff").start(export);
    try {
      if (!Arrays.equals(in.readNBytes(BANNER.length), BANNER)) {
        throw new EOFException("invalid diff header");
      }
    } catch (IOException e) {
      throw failure(e);
    }
  }

  /// Whether the stream covers that range and has not passed that offset.
  boolean canRead(RbdDiffCalculator.DiffRange wanted, long offset) {
    return range.equals(wanted) && position <= offset;
  }

  /// Reads into a zero-filled array.
  void read(long offset, byte[] target, int targetOffset, int lengthBytes) throws StorageException {
    position = offset + lengthBytes;
    try {
      requireNoGapFrom(offset);
      while (dataFrom < position) {
        if (dataFrom == dataEnd) {
          nextRecord();
          requireNoGapFrom(offset);
        } else if (dataFrom < offset) {
          long skipped = Math.min(offset, dataEnd) - dataFrom;
          in.skipNBytes(skipped);
          dataFrom += skipped;
        } else {
          int length = (int) (Math.min(position, dataEnd) - dataFrom);
          if (in.readNBytes(target, targetOffset + (int) (dataFrom - offset), length) < length) {
            throw new EOFException("unexpected end of stream");
          }
          dataFrom += length;
        }
      }
    } catch (IOException e) {
      throw failure(e);
    }
  }

  /// What an incremental export omits is unchanged, not empty. It can differ from the earlier `rbd
  /// diff` if the image's object map has been rebuilt since.
  private void requireNoGapFrom(long offset) throws IOException {
    if (range.isIncremental() && Math.max(gapFrom, offset) < Math.min(gapEnd, position)) {
      throw new IOException(
          "it lacks byte %d, which 'rbd diff' listed; try again"
              .formatted(Math.max(gapFrom, offset)));
    }
  }

  private void nextRecord() throws IOException {
    byte tag = next(1).get();
    switch (tag) {
      case 'f', 't' -> in.skipNBytes(Integer.toUnsignedLong(next(Integer.BYTES).getInt()));
      case 's' -> in.skipNBytes(Long.BYTES);
      case DATA, ZEROES -> {
        var header = next(2 * Long.BYTES);
        long offset = header.getLong();
        long end = offset + header.getLong();
        if (offset < dataEnd || end < offset) {
          throw RbdDiffCalculator.outOfOrder(range);
        }
        gapFrom = dataEnd;
        gapEnd = offset;
        dataFrom = tag == DATA ? offset : end;
        dataEnd = end;
      }
      case END -> {
        gapFrom = dataEnd;
        gapEnd = Long.MAX_VALUE;
        dataFrom = Long.MAX_VALUE;
        dataEnd = Long.MAX_VALUE;
      }
      default -> throw new IOException("unknown record type " + tag);
    }
  }

  private ByteBuffer next(int lengthBytes) throws IOException {
    var bytes = in.readNBytes(lengthBytes);
    if (bytes.length < lengthBytes) {
      throw new EOFException("unexpected end of stream");
    }
    return ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN);
  }

  /// Returns the command's error if it failed, otherwise the parse error.
  private StorageException failure(IOException cause) {
    if (cause instanceof StorageException known) {
      return known;
    }
    try {
      if (cause instanceof EOFException && in.read() < 0) {
        export.get();
      }
      return readFailure(cause);
    } catch (ExecutionException | IOException e) {
      return e.getCause() instanceof StorageException failure ? failure : readFailure(cause);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      return readFailure(cause);
    } finally {
      close();
    }
  }

  private StorageException readFailure(IOException cause) {
    return new CommandFailed(
        "cannot read the export of %s: %s".formatted(range.spec(), cause.getMessage()), cause);
  }

  /// Terminates the export.
  @Override
  public void close() {
    position = Long.MAX_VALUE;
    export.cancel(true);
    try {
      pipe.source().close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
