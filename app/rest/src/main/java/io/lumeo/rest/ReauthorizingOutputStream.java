package io.lumeo.rest;

import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;

/// A long-lived response, such as events, that ends when the caller logs out or is disabled. That
/// is checked every few seconds, on a write.
final class ReauthorizingOutputStream extends FilterOutputStream {
  private static final long CHECK_INTERVAL_NANOS = Duration.ofSeconds(5).toNanos();

  private final AccessCheck guard;
  private long lastCheckNanos = System.nanoTime();

  /// Authorizes the recipient of the stream.
  @FunctionalInterface
  interface AccessCheck {
    /// Checks that the caller still has access.
    ///
    /// @throws IOException if access was revoked
    void checkAccess() throws IOException;
  }

  ReauthorizingOutputStream(OutputStream out, AccessCheck guard) {
    super(out);
    this.guard = guard;
  }

  @Override
  public void write(int octet) throws IOException {
    checkAccess();
    out.write(octet);
  }

  @Override
  public void write(byte[] bytes, int from, int lengthBytes) throws IOException {
    checkAccess();
    out.write(bytes, from, lengthBytes);
  }

  private void checkAccess() throws IOException {
    if (System.nanoTime() - lastCheckNanos >= CHECK_INTERVAL_NANOS) {
      guard.checkAccess();
      lastCheckNanos = System.nanoTime();
    }
  }
}
