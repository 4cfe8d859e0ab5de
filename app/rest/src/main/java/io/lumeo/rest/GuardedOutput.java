package io.lumeo.rest;

import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;

/// A long-lived response, such as events, that ends when the caller logs out or is disabled. That
/// is checked every few seconds, on a write.
final class GuardedOutput extends FilterOutputStream {
  private static final long PAUSE_NANOS = Duration.ofSeconds(5).toNanos();

  private final Guard guard;
  private long passedNanos = System.nanoTime();

  /// Authorizes the recipient of the stream.
  @FunctionalInterface
  interface Guard {
    /// Checks that the caller still has access.
    ///
    /// @throws IOException if access was revoked
    void pass() throws IOException;
  }

  GuardedOutput(OutputStream out, Guard guard) {
    super(out);
    this.guard = guard;
  }

  @Override
  public void write(int octet) throws IOException {
    pass();
    out.write(octet);
  }

  @Override
  public void write(byte[] bytes, int from, int lengthBytes) throws IOException {
    pass();
    out.write(bytes, from, lengthBytes);
  }

  private void pass() throws IOException {
    if (System.nanoTime() - passedNanos >= PAUSE_NANOS) {
      guard.pass();
      passedNanos = System.nanoTime();
    }
  }
}
