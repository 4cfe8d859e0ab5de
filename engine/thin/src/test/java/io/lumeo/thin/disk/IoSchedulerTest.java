package io.lumeo.thin.disk;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.block.aio.IoQueue.Direction;
import io.lumeo.testing.SeededTest;
import io.lumeo.thin.disk.IoScheduler.Permit;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/// Runs the scheduler against a disk that serves requests in order, in simulated time.
class IoSchedulerTest {
  private static final long MILLISECOND = 1_000_000;
  private static final Disk CLOUD = new Disk(3000, 125, 0.7);

  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final BlockingQueue<Request> admitted = new LinkedBlockingQueue<>();
  private final ArrayDeque<Request> onDisk = new ArrayDeque<>();
  private final Map<String, Long> bytesDone = new HashMap<>();
  private volatile long nowNanos;
  private final IoScheduler scheduler = new IoScheduler(() -> nowNanos);
  private Disk disk = CLOUD;
  private long busyUntilNanos;
  private long busyNanos;
  private long submitted;
  private long started;

  private record Disk(double iops, double mibPerSecond, double latencyMillis) {
    long serviceNanos(long bytes) {
      return (long) (1e9 * Math.max(1 / iops, bytes / mibPerSecond / (1 << 20)));
    }

    long latencyNanos() {
      return (long) (latencyMillis * MILLISECOND);
    }
  }

  private record Request(String client, long bytes, long number, Permit permit, long doneNanos) {}

  @AfterEach
  void completeAllRequests() throws InterruptedException {
    while (!onDisk.isEmpty()) {
      completeNext();
    }
    threads.close();
  }

  /// A commit makes up to five requests in a row, and must not take a quarter of a second.
  @SeededTest(seeds = 6)
  void aDeepNeighborNeitherDelaysALightClientNorLeavesTheDiskIdle(Random random)
      throws InterruptedException {
    disk = random.nextBoolean() ? CLOUD : new Disk(20_000, 500, 0.1);
    long bytes = 4096L << random.nextInt(9);
    submit("neighbor", bytes, 16 << random.nextInt(4));
    run(300);

    submit("database", 4096, 1);
    long firstWaitNanos = run(150);
    long began = nowNanos;
    long busyBefore = busyNanos;
    long laterWaitNanos = run(300);

    assertThat(firstWaitNanos).isLessThan(50 * MILLISECOND);
    assertThat(laterWaitNanos).isLessThan(20 * MILLISECOND);
    assertThat((double) (busyNanos - busyBefore) / (nowNanos - began)).isGreaterThan(0.9);
  }

  @Test
  void deepClientsGetEqualSharesWhateverTheirDepth() throws InterruptedException {
    submit("deep", 64 << 10, 128);
    submit("shallow", 64 << 10, 8);
    run(300);
    bytesDone.clear();
    run(600);

    assertThat((double) bytesDone.get("deep") / bytesDone.get("shallow")).isBetween(0.9, 1.1);
  }

  /// Network storage has a long latency even when it is idle, and needs many requests in flight.
  @Test
  void aDiskWithALongLatencyKeepsItsParallelism() throws InterruptedException {
    disk = new Disk(100_000, 1000, 10);
    submit("first", 4096, 32);
    submit("second", 4096, 32);
    run(1500);

    assertThat(onDisk).hasSize(64);
  }

  @Test
  void manyStreamsQueueOneRequestEach() throws InterruptedException {
    for (int stream = 0; stream < 8; stream++) {
      submit("stream " + stream, 1 << 20, 8);
    }
    run(50);

    assertThat(onDisk).hasSize(8);
  }

  @Test
  void aHungClientHoldsUpNobodyElse() throws InterruptedException {
    var hung = scheduler.acquire("hung", Direction.WRITE, IoScheduler.MAX_LIMIT_BYTES);
    submit("other", 4096, 4);
    run(100);

    assertThat(onDisk).hasSize(4);
    hung.release();
  }

  @Test
  void contentionEndsWhenTheOtherClientLeaves() {
    scheduler.acquire("stream", Direction.READ, 4096).release();
    assertThat(scheduler.isContended()).isFalse();

    scheduler.recordActivity("database");
    assertThat(scheduler.isContended()).isTrue();

    nowNanos += IoScheduler.CONTENTION_PERIOD.toNanos();
    scheduler.acquire("stream", Direction.READ, 4096).release();
    assertThat(scheduler.isContended()).isFalse();
  }

  @Test
  void onlyTheClientWithABacklogHasWaitingReads() throws InterruptedException {
    submit("deep", 1 << 20, 16);
    submit("light", 4096, 1);

    assertThat(scheduler.hasWaitingReads("deep")).isTrue();
    assertThat(scheduler.hasWaitingReads("light")).isFalse();
  }

  /// Replaces each completed request with another. Returns the longest wait of the database.
  private long run(int requests) throws InterruptedException {
    long longestNanos = 0;
    for (int i = 0; i < requests; i++) {
      var done = completeNext();
      submit(done.client(), done.bytes(), 1);
      for (var request : onDisk) {
        if (request.client().equals("database")) {
          longestNanos = Math.max(longestNanos, request.doneNanos() - nowNanos);
        }
      }
    }
    return longestNanos;
  }

  private Request completeNext() throws InterruptedException {
    var request = onDisk.remove();
    nowNanos = request.doneNanos();
    busyNanos += disk.serviceNanos(request.bytes());
    bytesDone.merge(request.client(), request.bytes(), Long::sum);
    request.permit().release();
    startAdmitted();
    return request;
  }

  private void submit(String client, long bytes, int count) throws InterruptedException {
    for (int i = 0; i < count; i++) {
      long number = submitted++;
      threads.execute(() ->
          admitted.add(
              new Request(
                  client, bytes, number, scheduler.acquire(client, Direction.READ, bytes), 0)));
      while (started + admitted.size() + scheduler.waitingReads() < submitted) {
        Thread.yield();
      }
      startAdmitted();
    }
  }

  private void startAdmitted() throws InterruptedException {
    var batch = new ArrayDeque<Request>();
    for (; started + scheduler.waitingReads() < submitted; started++) {
      batch.add(admitted.take());
    }
    for (var next : batch.stream().sorted(Comparator.comparing(Request::number)).toList()) {
      next.permit().beginTransfer();
      busyUntilNanos = Math.max(busyUntilNanos, nowNanos) + disk.serviceNanos(next.bytes());
      onDisk.add(
          new Request(
              next.client(),
              next.bytes(),
              next.number(),
              next.permit(),
              busyUntilNanos + disk.latencyNanos()));
    }
  }
}
