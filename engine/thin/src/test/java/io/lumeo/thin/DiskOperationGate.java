package io.lumeo.thin;

import io.lumeo.testing.DiskFault;
import io.lumeo.testing.TestTimeouts;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/// Blocks one kind of disk operation until it is opened. Install it with `disk.inject`.
final class DiskOperationGate implements DiskFault {
  private static final long TIMEOUT_SECONDS = TestTimeouts.HANG.toSeconds();

  private final Operation kind;
  private final CountDownLatch arrived = new CountDownLatch(1);
  private final CountDownLatch open = new CountDownLatch(1);

  DiskOperationGate(Operation kind) {
    this.kind = kind;
  }

  @Override
  public void before(Operation operation, long offset, long lengthBytes) throws IOException {
    if (operation == kind) {
      arrived.countDown();
      await(open);
    }
  }

  /// Waits until an operation is blocked.
  void awaitArrival() throws IOException {
    await(arrived);
  }

  void open() {
    open.countDown();
  }

  private static void await(CountDownLatch latch) throws IOException {
    try {
      if (!latch.await(TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
        throw new IOException("nothing came to the gate, or nobody opened it");
      }
    } catch (InterruptedException e) {
      throw (IOException) new InterruptedIOException("interrupted at the gate").initCause(e);
    }
  }
}
