package io.lumeo.thin.disk;

import io.lumeo.block.aio.IoQueue.Direction;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Shares a disk between clients by keeping its queue short. Thread-safe.
///
/// A disk serves requests in order, so a commit waits for the whole queue once for each of its
/// writes. A backlog therefore waits here instead, where it delays only its own client:
///
/// - A client with no request in flight never waits. Unless the disk has plenty of work, it may
///   also queue a second one, for the disk to continue with.
/// - Further requests start in order, up to a limit that is the same for every client.
/// - The limit follows the disk's latency, like the queue depth of Linux's Kyber scheduler. The
///   target is short while clients compete. A single client gets a longer queue, which the disk can
///   sort.
///
/// Clients are compared with `equals`, and are remembered only while they have requests.
public final class IoScheduler {
  /// The cost of a request is its length plus this, which a disk transfers in the time of a
  /// request.
  static final long REQUEST_COST_BYTES = 32 << 10;

  static final int MIN_DEPTH = 2;
  static final long MAX_LIMIT_BYTES = 8 << 20;

  /// The shortest target. A slower disk gets one and a half times its latency without a queue.
  static final Duration MIN_TARGET = Duration.ofMillis(4);

  static final int SINGLE_CLIENT_FACTOR = 8;
  static final Duration CONTENTION_PERIOD = Duration.ofSeconds(2);

  /// With this much in flight, the disk does not become idle between a client's requests.
  private static final long PLENTY_BYTES = 2 << 20;

  private static final long INITIAL_LIMIT_BYTES = 2 << 20;

  /// Longer requests say more about the disk's bandwidth than about its latency.
  private static final long SMALL_REQUEST_BYTES = 64 << 10;

  // The most that the limit changes while one limit's worth of requests completes.
  private static final double MAX_GROWTH = 0.25;
  private static final double MAX_DECLINE = 0.5;

  private static final int IDLE_LATENCY_WEIGHT = 8;

  private final LongSupplier clock;
  private final ReentrantLock lock = new ReentrantLock();

  /// Written under the lock.
  private volatile int waitingReads;

  // Guarded by the lock.
  private final Map<Object, ClientQueue> queues = new HashMap<>();
  private double limitBytes = INITIAL_LIMIT_BYTES;

  /// The requests in flight beyond the minimum depth of their clients.
  private int extraRequests;

  private int largeRequests;
  private long inFlightBytes;
  private long idleLatencyNanos;
  private @Nullable Object lastClient;
  private long lastRequestNanos;
  private long contendedUntilNanos;

  /// The right to use the disk for one request. For one thread at a time.
  public interface Permit extends AutoCloseable {
    /// A permit that belongs to no scheduler.
    Permit NONE = () -> {};

    /// Marks the start of the transfer, after any wait for locks. The time from here to [#release]
    /// counts as the disk's latency.
    default void beginTransfer() {}

    /// Undoes [#beginTransfer] for a request that says nothing about the disk's latency.
    default void cancelTransfer() {}

    /// Lets the client's next request start. Idempotent.
    void release();

    /// Releases the permit, unless that is done.
    @Override
    default void close() {
      release();
    }
  }

  /// @param clock monotonic nanoseconds
  public IoScheduler(LongSupplier clock) {
    this.clock = clock;
    this.contendedUntilNanos = clock.getAsLong();
  }

  /// Waits, uninterruptibly, until the client may start a request. The caller must hold no lock
  /// that another request of the client needs.
  public Permit acquire(Object client, Direction direction, long lengthBytes) {
    var request = new Request(client, direction, lengthBytes);
    lock.lock();
    try {
      if (!startOrQueue(request)) {
        var turn = lock.newCondition();
        request.onTurn = turn::signal;
        while (!request.isInFlight) {
          turn.awaitUninterruptibly();
        }
      }
      return request;
    } finally {
      lock.unlock();
    }
  }

  /// Runs an action as soon as the client may start a request: at once, or later on `executor`,
  /// which must not block.
  public void acquire(
      Object client,
      Direction direction,
      long lengthBytes,
      Executor executor,
      Consumer<Permit> action) {
    var request = new Request(client, direction, lengthBytes);
    lock.lock();
    try {
      if (!startOrQueue(request)) {
        request.onTurn = () -> executor.execute(() -> action.accept(request));
        return;
      }
    } finally {
      lock.unlock();
    }
    action.accept(request);
  }

  /// Records that a client uses the disk without a permit, as a flush does.
  public void recordActivity(Object client) {
    lock.lock();
    try {
      observe(client);
    } finally {
      lock.unlock();
    }
  }

  /// Returns whether several clients have used the disk recently.
  public boolean isContended() {
    lock.lock();
    try {
      return isContended(clock.getAsLong());
    } finally {
      lock.unlock();
    }
  }

  /// Returns whether the client has no request in flight.
  public boolean isIdle(Object client) {
    lock.lock();
    try {
      return !queues.containsKey(client);
    } finally {
      lock.unlock();
    }
  }

  /// Returns whether reads of the client are waiting for a permit. Takes no lock unless some are.
  public boolean hasWaitingReads(Object client) {
    if (waitingReads == 0) {
      return false;
    }
    lock.lock();
    try {
      var queue = queues.get(client);
      return queue != null && queue.waitingReads > 0;
    } finally {
      lock.unlock();
    }
  }

  int waitingReads() {
    return waitingReads;
  }

  private boolean isContended(long nowNanos) {
    return nowNanos - contendedUntilNanos < 0;
  }

  private void observe(Object client) {
    long now = clock.getAsLong();
    if (lastClient != null
        && !lastClient.equals(client)
        && now - lastRequestNanos < CONTENTION_PERIOD.toNanos()) {
      if (!isContended(now)) {
        limitBytes /= SINGLE_CLIENT_FACTOR;
      }
      contendedUntilNanos = now + CONTENTION_PERIOD.toNanos();
    }
    lastClient = client;
    lastRequestNanos = now;
  }

  private boolean fits(ClientQueue queue, Request request) {
    return queue.inFlightRequests < (inFlightBytes < PLENTY_BYTES ? MIN_DEPTH : 1)
        || queue.inFlightBytes + request.costBytes() <= limitBytes;
  }

  private void start(ClientQueue queue, Request request) {
    queue.inFlightBytes += request.costBytes();
    queue.inFlightRequests++;
    inFlightBytes += request.costBytes();
    extraRequests += queue.inFlightRequests > MIN_DEPTH ? 1 : 0;
    largeRequests += request.isLarge() ? 1 : 0;
    request.isInFlight = true;
    request.isUnqueued = extraRequests == 0 && largeRequests == 0;
    request.onTurn.run();
  }

  /// Returns whether the request has started.
  private boolean startOrQueue(Request request) {
    observe(request.client);
    var queue = queues.computeIfAbsent(request.client, _ -> new ClientQueue());
    if (queue.waiting.isEmpty() && fits(queue, request)) {
      start(queue, request);
      return true;
    }
    queue.waiting.add(request);
    countWaiting(queue, request, 1);
    return false;
  }

  private void countWaiting(ClientQueue queue, Request request, int change) {
    if (request.direction == Direction.READ) {
      int before = waitingReads;
      waitingReads = before + change;
      queue.waitingReads += change;
    }
  }

  private void complete(Request request) {
    lock.lock();
    try {
      var queue = queues.get(request.client);
      if (queue == null || !request.isInFlight) {
        return;
      }
      if (request.isTransferring) {
        adapt(queue, request);
      }
      request.isInFlight = false;
      queue.inFlightBytes -= request.costBytes();
      extraRequests -= queue.inFlightRequests > MIN_DEPTH ? 1 : 0;
      largeRequests -= request.isLarge() ? 1 : 0;
      queue.inFlightRequests--;
      inFlightBytes -= request.costBytes();
      startWaiting(queue);
      if (queue.inFlightRequests == 0) {
        queues.remove(request.client);
      }
    } finally {
      lock.unlock();
    }
  }

  private void startWaiting(ClientQueue queue) {
    while (!queue.waiting.isEmpty() && fits(queue, queue.waiting.element())) {
      var next = queue.waiting.remove();
      countWaiting(queue, next, -1);
      start(queue, next);
    }
  }

  /// Moves the limit toward the value at which the latency equals the target. It rises only if it
  /// is being used, or the next burst would flood the disk.
  private void adapt(ClientQueue queue, Request request) {
    long now = clock.getAsLong();
    long latencyNanos = Math.max(1, now - request.transferNanos);
    if (request.isUnqueued) {
      idleLatencyNanos += (latencyNanos - idleLatencyNanos) / IDLE_LATENCY_WEIGHT;
    }
    long targetNanos =
        Math.max(MIN_TARGET.toNanos(), idleLatencyNanos * 3 / 2)
            * (isContended(now) ? 1 : SINGLE_CLIENT_FACTOR);
    double change = Math.clamp((double) targetNanos / latencyNanos - 1, -MAX_DECLINE, MAX_GROWTH);
    if (change < 0 || !queue.waiting.isEmpty()) {
      limitBytes =
          Math.clamp(limitBytes + change * request.costBytes() / queues.size(), 0, MAX_LIMIT_BYTES);
    }
  }

  /// The requests of one client. Some are in flight whenever others wait.
  private static final class ClientQueue {
    private final ArrayDeque<Request> waiting = new ArrayDeque<>();
    private int waitingReads;
    private int inFlightRequests;
    private long inFlightBytes;
  }

  private final class Request implements Permit {
    private final Object client;
    private final Direction direction;
    private final long lengthBytes;
    private Runnable onTurn = () -> {};
    private boolean isInFlight;

    /// Whether only small requests were in flight when it started, and no more than any limit
    /// allows.
    private boolean isUnqueued;

    private boolean isTransferring;
    private long transferNanos;

    Request(Object client, Direction direction, long lengthBytes) {
      this.client = client;
      this.direction = direction;
      this.lengthBytes = lengthBytes;
    }

    boolean isLarge() {
      return lengthBytes > SMALL_REQUEST_BYTES;
    }

    long costBytes() {
      return lengthBytes + REQUEST_COST_BYTES;
    }

    @Override
    public void beginTransfer() {
      isTransferring = true;
      transferNanos = clock.getAsLong();
    }

    @Override
    public void cancelTransfer() {
      isTransferring = false;
    }

    @Override
    public void release() {
      complete(this);
    }
  }
}
