package io.lumeo.commands;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/// Captures one output of a process up to a limit. The excess is read and dropped, so that a full
/// pipe cannot block the process in the middle of a change.
///
/// The output ends with what the pipe holds when the process has exited: its children may keep the
/// pipe open for ever. A reader that waits for them cannot be told from one that is only late, so
/// this one never blocks. It reads what is there, and can be waited for without a timeout.
final class BoundedOutput {
  /// The pause doubles while nothing comes. It delays only a process that has filled the pipe.
  private static final long SHORTEST_PAUSE_NANOS = Duration.ofMillis(1).toNanos() / 10;

  private static final long LONGEST_PAUSE_NANOS = Duration.ofMillis(25).toNanos();

  private final ByteArrayOutputStream kept = new ByteArrayOutputStream();
  private final int limitBytes;
  private final Thread reader;
  private boolean overflowed;
  private boolean complete;

  private BoundedOutput(InputStream output, int limitBytes, BooleanSupplier isAlive) {
    this.limitBytes = limitBytes;
    this.reader =
        Thread.ofPlatform()
            .daemon()
            .name("output of a command")
            .unstarted(() -> drain(output, isAlive));
  }

  /// Begins to read.
  ///
  /// @param isAlive whether the process has yet to exit
  static BoundedOutput of(InputStream output, int limitBytes, BooleanSupplier isAlive) {
    var bounded = new BoundedOutput(output, limitBytes, isAlive);
    bounded.reader.start();
    return bounded;
  }

  private void drain(InputStream output, BooleanSupplier isAlive) {
    try (output) {
      long pauseNanos = SHORTEST_PAUSE_NANOS;
      while (isAlive.getAsBoolean()) {
        if (keepAvailable(output) > 0) {
          pauseNanos = SHORTEST_PAUSE_NANOS;
        } else {
          LockSupport.parkNanos(pauseNanos);
          pauseNanos = Math.min(2 * pauseNanos, LONGEST_PAUSE_NANOS);
        }
      }
      keepAvailable(output);
      complete = true;
    } catch (IOException unreadable) {
      // The result tells it, as truncated.
      return;
    }
  }

  private int keepAvailable(InputStream output) throws IOException {
    var bytes = new byte[output.available()];
    int count = output.readNBytes(bytes, 0, bytes.length);
    int room = limitBytes - kept.size();
    kept.write(bytes, 0, Math.min(room, count));
    overflowed |= count > room;
    return count;
  }

  /// Waits until all that the process wrote has been read. It must have exited.
  void awaitEnd() throws InterruptedException {
    LockSupport.unpark(reader);
    reader.join();
  }

  /// What was kept, after [#awaitEnd].
  byte[] bytes() {
    return kept.toByteArray();
  }

  /// Whether anything is missing from that.
  boolean isTruncated() {
    return overflowed || !complete;
  }
}
