package io.lumeo.commands;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/// Captures one output stream of a process up to a limit. The excess is read and dropped, so that a
/// full pipe cannot block the process in the middle of a change.
///
/// Capturing ends with the pipe's content at process exit, because child processes may keep the
/// pipe open indefinitely. A blocked reader is indistinguishable from a slow one, so this reader
/// polls instead of blocking and can be joined without a timeout.
final class BoundedOutputCapture {
  /// The pause doubles while no data arrives. It delays only a process that has filled the pipe.
  private static final long MIN_PAUSE_NANOS = Duration.ofMillis(1).toNanos() / 10;

  private static final long MAX_PAUSE_NANOS = Duration.ofMillis(25).toNanos();

  private final ByteArrayOutputStream captured = new ByteArrayOutputStream();
  private final int limitBytes;
  private final Thread reader;
  private boolean overflowed;
  private boolean complete;

  private BoundedOutputCapture(InputStream output, int limitBytes, BooleanSupplier isAlive) {
    this.limitBytes = limitBytes;
    this.reader =
        Thread.ofPlatform().daemon().name("command output").unstarted(() -> drain(output, isAlive));
  }

  /// Starts capturing.
  ///
  /// @param isAlive whether the process is still running
  static BoundedOutputCapture start(InputStream output, int limitBytes, BooleanSupplier isAlive) {
    var bounded = new BoundedOutputCapture(output, limitBytes, isAlive);
    bounded.reader.start();
    return bounded;
  }

  private void drain(InputStream output, BooleanSupplier isAlive) {
    try (output) {
      long pauseNanos = MIN_PAUSE_NANOS;
      while (isAlive.getAsBoolean()) {
        if (captureAvailable(output) > 0) {
          pauseNanos = MIN_PAUSE_NANOS;
        } else {
          LockSupport.parkNanos(pauseNanos);
          pauseNanos = Math.min(2 * pauseNanos, MAX_PAUSE_NANOS);
        }
      }
      captureAvailable(output);
      complete = true;
    } catch (IOException unreadable) {
      // The output is reported as truncated.
      return;
    }
  }

  private int captureAvailable(InputStream output) throws IOException {
    var bytes = new byte[output.available()];
    int count = output.readNBytes(bytes, 0, bytes.length);
    int remaining = limitBytes - captured.size();
    captured.write(bytes, 0, Math.min(remaining, count));
    overflowed |= count > remaining;
    return count;
  }

  /// Waits until all output has been read. The process must have exited.
  void awaitEnd() throws InterruptedException {
    LockSupport.unpark(reader);
    reader.join();
  }

  /// The captured bytes; valid after [#awaitEnd].
  byte[] bytes() {
    return captured.toByteArray();
  }

  /// Whether any output was dropped or could not be read.
  boolean isTruncated() {
    return overflowed || !complete;
  }
}
