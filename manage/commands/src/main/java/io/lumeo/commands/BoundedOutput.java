package io.lumeo.commands;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.WritableByteChannel;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/// Captures one output of a process up to a limit, or streams all of it to a sink. The excess is
/// read and dropped, so that a full pipe cannot block the process in the middle of a change.
final class BoundedOutput {
  private final ByteArrayOutputStream kept = new ByteArrayOutputStream();
  private final int limitBytes;
  private final Thread reader;
  private boolean truncated;

  /// As much as a pipe holds.
  static final int AT_ONCE_BYTES = 64 << 10;

  private final @Nullable WritableByteChannel sink;

  private BoundedOutput(InputStream output, int limitBytes, @Nullable WritableByteChannel sink) {
    this.limitBytes = limitBytes;
    this.sink = sink;
    // Not a virtual thread: reading a pipe would hold on to its carrier.
    this.reader =
        Thread.ofPlatform().daemon().name("output of a command").unstarted(() -> drain(output));
  }

  /// Begins to read.
  static BoundedOutput of(InputStream output, int limitBytes) {
    return begin(new BoundedOutput(output, limitBytes, null));
  }

  /// Starts streaming to a sink. If the sink fails, the output is closed.
  static BoundedOutput into(WritableByteChannel sink, InputStream output) {
    return begin(new BoundedOutput(output, 0, sink));
  }

  private static BoundedOutput begin(BoundedOutput output) {
    output.reader.start();
    return output;
  }

  private void drain(InputStream output) {
    var buffer = new byte[sink == null ? 8192 : AT_ONCE_BYTES];
    try (output) {
      for (int read = output.read(buffer); read >= 0; read = output.read(buffer)) {
        if (sink == null) {
          keep(buffer, read);
        } else {
          hand(ByteBuffer.wrap(buffer, 0, read), sink);
        }
      }
    } catch (IOException closed) {
      // Closed under us when the process was ended: what was read until then is all there is.
      return;
    }
  }

  private static void hand(ByteBuffer bytes, WritableByteChannel sink) throws IOException {
    while (bytes.hasRemaining()) {
      sink.write(bytes);
    }
  }

  private synchronized void keep(byte[] buffer, int count) {
    int room = limitBytes - kept.size();
    kept.write(buffer, 0, Math.min(room, count));
    truncated |= count > room;
  }

  /// Waits until everything has been read, at most so long.
  void awaitEnd(Duration atMost) throws InterruptedException {
    reader.join(atMost);
  }

  synchronized byte[] bytes() {
    return kept.toByteArray();
  }

  synchronized boolean isTruncated() {
    return truncated;
  }
}
