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
/// While a key waits, keys with more slots lose one to it if their [SlowClientDetector] reports a
/// slow client. Thread-safe.
final class S3AdmissionController {
  /// How often a waiting request checks for slow clients.
  private static final long SLOW_CHECK_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);

  private static final class Ticket {
    final String keyId;
    final SlowClientDetector slowClientDetector;
    final Runnable disconnect;
    final CountDownLatch admitted = new CountDownLatch(1);

    /// The request that preempted this one. This one keeps its slot until its memory is freed.
    @Nullable Ticket successor;

    Ticket(String keyId, SlowClientDetector slowClientDetector, Runnable disconnect) {
      this.keyId = keyId;
      this.slowClientDetector = slowClientDetector;
      this.disconnect = disconnect;
    }
  }

  private final int maxRequests;
  private final int maxRequestsPerKey;
  private final Duration timeout;
  private final LongSupplier nanos;

  // Guarded by this; the oldest first.
  private final List<Ticket> running = new ArrayList<>();
  private final Set<Ticket> waiting = new LinkedHashSet<>();

  S3AdmissionController(
      int maxRequests, int maxRequestsPerKey, Duration timeout, LongSupplier nanos) {
    this.maxRequests = maxRequests;
    this.maxRequestsPerKey = maxRequestsPerKey;
    this.timeout = timeout;
    this.nanos = nanos;
  }

  /// An admitted request.
  ///
  /// @param queued whether it had to wait
  /// @param release frees its slot
  record Admission(boolean queued, Runnable release) {}

  /// Waits for a slot.
  ///
  /// @param disconnect aborts the request; called on another thread
  Admission acquire(String keyId, SlowClientDetector slowClientDetector, Runnable disconnect)
      throws IOException {
    var ticket = new Ticket(keyId, slowClientDetector, disconnect);
    queue(ticket);
    boolean queued = ticket.admitted.getCount() > 0;
    try {
      await(ticket);
    } catch (IOException e) {
      release(ticket);
      throw e;
    }
    return new Admission(queued, () -> release(ticket));
  }

  private synchronized void queue(Ticket ticket) {
    waiting.add(ticket);
    admitNext();
  }

  private void await(Ticket ticket) throws IOException {
    long deadline = nanos.getAsLong() + timeout.toNanos();
    try {
      while (true) {
        preemptFor(ticket).ifPresent(slow -> slow.disconnect.run());
        long left = deadline - nanos.getAsLong();
        if (ticket.admitted.await(
            Math.min(left, SLOW_CHECK_INTERVAL_NANOS), TimeUnit.NANOSECONDS)) {
          return;
        }
        if (left <= SLOW_CHECK_INTERVAL_NANOS) {
          throw Code.SLOW_DOWN.exception("too many concurrent requests; try again");
        }
      }
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("the gateway is shutting down");
    }
  }

  private synchronized void release(Ticket ticket) {
    waiting.remove(ticket);
    if (running.remove(ticket)) {
      admitNext();
    }
  }

  /// Admits at most one request: each event frees one slot or adds one request.
  private void admitNext() {
    if (running.size() == maxRequests || waiting.isEmpty()) {
      return;
    }
    var slots =
        running.stream().collect(Collectors.toMap(each -> each.keyId, _ -> 1, Integer::sum));
    waiting.stream()
        .filter(each -> slots.getOrDefault(each.keyId, 0) < maxRequestsPerKey)
        .min(Comparator.comparingInt(each -> slots.getOrDefault(each.keyId, 0)))
        .ifPresent(next -> {
          waiting.remove(next);
          running.add(next);
          next.admitted.countDown();
        });
  }

  /// A key that already has a slot preempts another only if that evens out the shares; otherwise
  /// two slow keys would keep disconnecting each other.
  private synchronized Optional<Ticket> preemptFor(Ticket ticket) {
    if (!waiting.contains(ticket)
        || running.size() < maxRequests
        || running.stream().anyMatch(each -> ticket.equals(each.successor))) {
      return Optional.empty();
    }
    long own = slotCount(ticket.keyId);
    var slow =
        running.stream()
            .filter(each -> each.successor == null && each.slowClientDetector.isSlow())
            .filter(each -> own == 0 || slotCount(each.keyId) > own + 1)
            .max(Comparator.comparingLong(each -> slotCount(each.keyId)));
    slow.ifPresent(each -> each.successor = ticket);
    return slow;
  }

  /// Returns the number of slots that a key will hold once preempted requests have finished.
  private long slotCount(String keyId) {
    return running.stream()
        .map(each -> each.successor == null ? each : each.successor)
        .filter(each -> each.keyId.equals(keyId))
        .count();
  }
}
