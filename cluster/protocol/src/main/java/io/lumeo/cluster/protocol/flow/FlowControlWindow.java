package io.lumeo.cluster.protocol.flow;

import io.lumeo.cluster.protocol.EventLoop;
import io.lumeo.cluster.protocol.ExtentGeometry;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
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

  private final EventLoop loop;
  private final long minRequestBytes;
  private final AdaptiveLimit limit;
  private final Map<Object, Long> bytesByFlow = new HashMap<>();

  /// The flow that was served least recently comes first.
  private final SequencedMap<Object, Queue<Runnable>> waiting = new LinkedHashMap<>();

  private long inFlightBytes;
  private long releases;
  private long latencyNanos;
  private boolean waking;

  /// Creates a window that keeps the latency of requests near `target`.
  public FlowControlWindow(EventLoop loop, ExtentGeometry geometry, Duration target) {
    long blockBytes = geometry.blockBytes();
    this.loop = loop;
    this.minRequestBytes = Math.ceilDiv(blockBytes, REQUESTS_PER_BLOCK);
    this.limit = new AdaptiveLimit(blockBytes, MAX_BLOCKS * blockBytes, target);
  }

  public long sizeBytes() {
    return limit.get(loop.nanos());
  }

  /// How long the request that ended last has taken.
  public Duration latency() {
    return Duration.ofNanos(latencyNanos);
  }

  /// The number of requests that have ended.
  public long releases() {
    return releases;
  }

  /// Whether the flow may send now.
  public boolean isOpen(Object flow) {
    return !bytesByFlow.containsKey(flow) || inFlightBytes < sizeBytes();
  }

  /// Runs `send` at the flow's turn, possibly now. It may [#acquire] capacity for one request.
  public void whenOpen(Object flow, Runnable send) {
    waiting.computeIfAbsent(flow, _ -> new ArrayDeque<>(1)).add(send);
    wake();
  }

  /// Takes capacity for a request, even if there is none.
  public Permit acquire(Object flow, long bytes) {
    long weight = Math.max(bytes, minRequestBytes);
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
      var send = queue.remove();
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
      wake();
    }
  }
}
