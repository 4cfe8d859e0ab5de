package io.lumeo.s3;

import io.lumeo.s3.S3Exception.Code;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/// Bounds the requests under way, each of which holds up to 30 MiB of a process that also serves
/// volumes. No key gets all places. The others wait in order. Thread-safe.
final class Admission {
  private final int mostOfKey;
  private final Duration patience;
  private final Semaphore all;
  private final Map<String, Semaphore> byKey = new ConcurrentHashMap<>();

  Admission(int most, int mostOfKey, Duration patience) {
    this.all = new Semaphore(most, true);
    this.mostOfKey = mostOfKey;
    this.patience = patience;
  }

  /// Waits for a place, and gives what leaves it.
  Runnable enter(String keyId) throws IOException {
    var own = byKey.computeIfAbsent(keyId, _ -> new Semaphore(mostOfKey, true));
    acquire(own);
    try {
      acquire(all);
    } catch (IOException e) {
      own.release();
      throw e;
    }
    return () -> {
      all.release();
      own.release();
    };
  }

  private void acquire(Semaphore places) throws IOException {
    try {
      if (!places.tryAcquire(patience.toNanos(), TimeUnit.NANOSECONDS)) {
        throw Code.SLOW_DOWN.because("too many requests are under way; try again");
      }
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("the gateway stops");
    }
  }
}
