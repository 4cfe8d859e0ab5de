package io.lumeo.cluster.protocol.flow;

import io.lumeo.block.AdaptiveLimit;
import io.lumeo.cluster.protocol.EventLoop;
import io.lumeo.cluster.protocol.ExtentGeometry;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.SequencedMap;
import org.jspecify.annotations.Nullable;

/// Limits the bytes in flight to what the receiver finishes within a target time. Other requests
/// wait at the sender, where their timeouts do not run.
///
/// Each request belongs to a *flow*, such as a volume. Free capacity goes to the flow with the
/// fewest bytes in flight, and a flow with none never waits. A deep queue or a stalled disk
/// therefore cannot block other flows.
///
/// Confined to the event loop.
public final class FlowControlWindow {
  /// From 256 KiB to 8 MiB, with blocks of 256 KiB.
  private static final int MAX_BLOCKS = 32;

  /// A small request costs a disk more than its size suggests, and counts as this part of a block.
  private static final int REQUESTS_PER_BLOCK = 16;

  /// The size while the window yields: 2 MiB, which still keeps a pipeline of messages full.
  private static final int YIELDING_BLOCKS = 8;

  private record Waiter(long sinceNanos, long number, Runnable send) {
    static final Comparator<Waiter> OLDEST_FIRST =
        Comparator.comparingLong(Waiter::sinceNanos).thenComparingLong(Waiter::number);
  }

  private final EventLoop loop;
  private final long yieldingBytes;
  private final long targetNanos;
  private final long minRequestBytes;
  private final AdaptiveLimit limit;
  private final Map<Object, Long> bytesByFlow = new HashMap<>();

  /// The flow that was served least recently comes first.
  private final SequencedMap<Object, Queue<Waiter>> waiting = new LinkedHashMap<>();

  private long inFlightBytes;
  private long releases;
  private long latencyNanos;
  private long progressNanos;
  private long waiters;
  private boolean waking;
  private @Nullable Object favored;
  private long favoredNanos;

  /// Creates a window that keeps the latency of requests near `target`.
  public FlowControlWindow(EventLoop loop, ExtentGeometry geometry, Duration target) {
    long blockBytes = geometry.blockBytes();
    this.loop = loop;
    this.yieldingBytes = YIELDING_BLOCKS * blockBytes;
    this.targetNanos = target.toNanos();
    this.minRequestBytes = Math.ceilDiv(blockBytes, REQUESTS_PER_BLOCK);
    this.limit = new AdaptiveLimit(blockBytes, MAX_BLOCKS * blockBytes, target);
  }

  /// The bytes in flight up to which this flow may send.
  public long sizeBytes(Object flow) {
    long now = loop.nanos();
    boolean yields = favored != null && !favored.equals(flow) && now - favoredNanos < targetNanos;
    return yields ? Math.min(yieldingBytes, limit.get(now)) : limit.get(now);
  }

  /// Keeps the queues of other flows short for a moment, because this flow needs low latency.
  public void yieldTo(Object flow) {
    favored = flow;
    favoredNanos = loop.nanos();
  }

  /// How long the request that ended last has taken.
  public Duration latency() {
    return Duration.ofNanos(latencyNanos);
  }

  /// How long requests have been in flight without any of them ending; zero if there are none.
  public Duration stallTime() {
    return Duration.ofNanos(inFlightBytes == 0 ? 0 : loop.nanos() - progressNanos);
  }

  /// The number of requests that have ended.
  public long releases() {
    return releases;
  }

  /// Whether the flow may send now.
  public boolean isOpen(Object flow) {
    return !bytesByFlow.containsKey(flow) || inFlightBytes < sizeBytes(flow);
  }

  /// Runs `send` at the flow's turn, possibly now. It may [#acquire] capacity for one request.
  ///
  /// @param sinceNanos when the request was submitted; the oldest of a flow goes first
  public void whenOpen(Object flow, long sinceNanos, Runnable send) {
    waiting
        .computeIfAbsent(flow, _ -> new PriorityQueue<>(1, Waiter.OLDEST_FIRST))
        .add(new Waiter(sinceNanos, waiters++, send));
    wake();
  }

  /// Takes capacity for a request, even if there is none.
  public Permit acquire(Object flow, long bytes) {
    long weight = Math.max(bytes, minRequestBytes);
    if (inFlightBytes == 0) {
      progressNanos = loop.nanos();
    }
    inFlightBytes += weight;
    bytesByFlow.merge(flow, weight, Long::sum);
    return new Permit(flow, weight);
  }

  private void wake() {
    if (waking) {
      return;
    }
    waking = true;
    for (var flow = nextFlow(); flow != null && isOpen(flow); flow = nextFlow()) {
      var queue = Objects.requireNonNull(waiting.remove(flow));
      var send = queue.remove().send();
      if (!queue.isEmpty()) {
        waiting.put(flow, queue);
      }
      send.run();
    }
    waking = false;
  }

  private @Nullable Object nextFlow() {
    Object next = null;
    long fewestBytes = Long.MAX_VALUE;
    for (var flow : waiting.keySet()) {
      long bytes = bytesByFlow.getOrDefault(flow, 0L);
      if (bytes < fewestBytes) {
        next = flow;
        fewestBytes = bytes;
      }
    }
    return next;
  }

  /// The capacity that one request holds.
  public final class Permit {
    private final Object flow;
    private final long weight;
    private final long queuedBytes = inFlightBytes;
    private final long acquiredNanos = loop.nanos();

    private Permit(Object flow, long weight) {
      this.flow = flow;
      this.weight = weight;
    }

    /// Returns the capacity, and adapts the window to the request's latency. Call it once.
    public void release() {
      long now = loop.nanos();
      latencyNanos = now - acquiredNanos;
      limit.record(queuedBytes, latencyNanos, now);
      inFlightBytes -= weight;
      bytesByFlow.computeIfPresent(flow, (_, bytes) -> bytes == weight ? null : bytes - weight);
      releases++;
      progressNanos = now;
      wake();
    }
  }
}
