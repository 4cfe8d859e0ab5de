package io.lumeo.s3;

import io.lumeo.s3.S3Exception.Code;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Limits concurrent S3 requests, each of which holds up to 30 MiB in a process that also serves
/// volumes. No access key gets all slots, and a free slot goes to the key that has the fewest.
/// While a key waits, keys with more slots lose one to it if their [Pace] reports a slow client.
/// Thread-safe.
final class Admission {
  /// How often a waiting request checks for slow clients.
  private static final long REVIEW_NANOS = TimeUnit.SECONDS.toNanos(1);

  private static final class Entrant {
    final String keyId;
    final Pace pace;
    final Runnable disconnect;
    final CountDownLatch admitted = new CountDownLatch(1);

    /// The request that preempted this one. This one keeps its slot until its memory is freed.
    @Nullable Entrant successor;

    Entrant(String keyId, Pace pace, Runnable disconnect) {
      this.keyId = keyId;
      this.pace = pace;
      this.disconnect = disconnect;
    }
  }

  private final int most;
  private final int mostOfKey;
  private final Duration patience;
  private final LongSupplier nanos;

  // Guarded by this; the oldest first.
  private final List<Entrant> running = new ArrayList<>();
  private final Set<Entrant> waiting = new LinkedHashSet<>();

  Admission(int most, int mostOfKey, Duration patience, LongSupplier nanos) {
    this.most = most;
    this.mostOfKey = mostOfKey;
    this.patience = patience;
    this.nanos = nanos;
  }

  /// Waits for a slot and returns the action that releases it.
  ///
  /// @param disconnect aborts the request; called on another thread
  Runnable enter(String keyId, Pace pace, Runnable disconnect) throws IOException {
    var entrant = new Entrant(keyId, pace, disconnect);
    queue(entrant);
    try {
      await(entrant);
    } catch (IOException e) {
      leave(entrant);
      throw e;
    }
    return () -> leave(entrant);
  }

  private synchronized void queue(Entrant entrant) {
    waiting.add(entrant);
    admitNext();
  }

  private void await(Entrant entrant) throws IOException {
    long deadline = nanos.getAsLong() + patience.toNanos();
    try {
      while (true) {
        displaceFor(entrant).ifPresent(slow -> slow.disconnect.run());
        long left = deadline - nanos.getAsLong();
        if (entrant.admitted.await(Math.min(left, REVIEW_NANOS), TimeUnit.NANOSECONDS)) {
          return;
        }
        if (left <= REVIEW_NANOS) {
          throw Code.SLOW_DOWN.because("too many concurrent requests; try again");
        }
      }
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("the gateway is shutting down");
    }
  }

  private synchronized void leave(Entrant entrant) {
    waiting.remove(entrant);
    if (running.remove(entrant)) {
      admitNext();
    }
  }

  /// Admits at most one request: each event frees one slot or adds one request.
  private void admitNext() {
    if (running.size() == most || waiting.isEmpty()) {
      return;
    }
    var places =
        running.stream().collect(Collectors.toMap(each -> each.keyId, _ -> 1, Integer::sum));
    waiting.stream()
        .filter(each -> places.getOrDefault(each.keyId, 0) < mostOfKey)
        .min(Comparator.comparingInt(each -> places.getOrDefault(each.keyId, 0)))
        .ifPresent(next -> {
          waiting.remove(next);
          running.add(next);
          next.admitted.countDown();
        });
  }

  /// A key that already has a slot preempts another only if that evens out the shares; otherwise
  /// two slow keys would keep disconnecting each other.
  private synchronized Optional<Entrant> displaceFor(Entrant entrant) {
    if (!waiting.contains(entrant)
        || running.size() < most
        || running.stream().anyMatch(each -> entrant.equals(each.successor))) {
      return Optional.empty();
    }
    long own = share(entrant.keyId);
    var slow =
        running.stream()
            .filter(each -> each.successor == null && each.pace.isSlow())
            .filter(each -> own == 0 || share(each.keyId) > own + 1)
            .max(Comparator.comparingLong(each -> share(each.keyId)));
    slow.ifPresent(each -> each.successor = entrant);
    return slow;
  }

  /// Returns the number of slots that a key will hold once preempted requests have finished.
  private long share(String keyId) {
    return running.stream()
        .map(each -> each.successor == null ? each : each.successor)
        .filter(each -> each.keyId.equals(keyId))
        .count();
  }
}
