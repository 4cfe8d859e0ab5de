package io.lumeo.cluster.network;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cluster.protocol.ClusterException;
import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class SerialEventLoopTest {
  private final CompletableFuture<Throwable> bug = new CompletableFuture<>();
  private final SerialEventLoop loop = new SerialEventLoop("test", bug::complete);

  @AfterEach
  void close() {
    loop.close();
  }

  @Test
  void tasksOfManyThreadsNeverOverlapAndKeepEachThreadsOrder() throws InterruptedException {
    int threads = 4;
    int each = 20_000;
    var next = new int[threads];
    var total = new int[1];
    var done = new CountDownLatch(threads * each);
    for (int thread = 0; thread < threads; thread++) {
      int own = thread;
      Thread.ofPlatform()
          .start(() -> {
            for (int task = 0; task < each; task++) {
              int number = task;
              loop.execute(() -> {
                next[own] += next[own] == number ? 1 : 0;
                total[0]++;
                done.countDown();
              });
            }
          });
    }
    done.await();
    assertThat(next).containsOnly(each);
    assertThat(total[0]).isEqualTo(threads * each);
  }

  @Test
  void aTimerWaitsForTheClockOfItsLoop() {
    var clock = new AtomicLong();
    try (var slow =
        new SerialEventLoop(
            "slow", clock::incrementAndGet, InstantSource.system(), bug::complete)) {
      var firedAt = new CompletableFuture<Long>();

      slow.schedule(Duration.ofNanos(20), () -> firedAt.complete(clock.get()));

      assertThat(firedAt.join()).isGreaterThan(20);
    }
  }

  @Test
  void aTaskThatIsSubmittedOnTheLoopRunsAfterTheCurrentOne() {
    var order = new ArrayList<String>();
    loop.execute(() -> {
      loop.execute(() -> order.add("inner"));
      order.add("outer");
    });
    assertThat(order).containsExactly("outer", "inner");
  }

  @Test
  void aCallerIsNotKeptByALoopThatIsNeverIdle() {
    var stop = new AtomicBoolean();
    var stopped = new CompletableFuture<Thread>();
    loop.execute(
        new Runnable() {
          @Override
          public void run() {
            if (stop.get()) {
              stopped.complete(Thread.currentThread());
            } else {
              loop.execute(this);
            }
          }
        });
    stop.set(true);
    assertThat(stopped.join()).isNotSameAs(Thread.currentThread());
  }

  @Test
  void aTimerThatIsDueButCancelledDoesNotRun() {
    var ran = new CopyOnWriteArrayList<String>();
    var later = new CompletableFuture<Boolean>();
    loop.execute(() -> {
      var timer = loop.schedule(Duration.ZERO, () -> ran.add("cancelled"));
      loop.schedule(Duration.ofMillis(1), () -> later.complete(true));
      timer.cancel();
    });
    later.join();
    assertThat(ran).isEmpty();
  }

  @Test
  void timersRunInTheOrderOfTheirDeadlinesAlthoughALaterOneWasSetFirst() {
    var clock = new AtomicLong();
    try (var manual =
        new SerialEventLoop("manual", clock::get, InstantSource.system(), bug::complete)) {
      var ran = new CopyOnWriteArrayList<String>();
      var last = new CompletableFuture<Boolean>();
      manual.schedule(Duration.ofDays(1), () -> ran.add("not due"));
      manual.schedule(Duration.ofMillis(4), () -> last.complete(true));
      manual.schedule(Duration.ofMillis(3), () -> ran.add("second"));
      manual.schedule(Duration.ofMillis(3), () -> ran.add("third"));
      manual.schedule(Duration.ofMillis(2), () -> ran.add("first"));
      manual.schedule(Duration.ofMillis(1), () -> ran.add("canceled")).cancel();

      clock.set(Duration.ofSeconds(1).toNanos());

      last.join();
      assertThat(ran).containsExactly("first", "second", "third");
    }
  }

  @Test
  void aBlockingTaskGivesItsValueOrItsFailure() {
    assertThat(loop.runBlocking(() -> 7).join()).isEqualTo(7);
    var failed =
        loop.runBlocking(() -> {
          throw new IOException("the disk is gone");
        });
    assertThat(TlsNodeFixture.failureOf(failed).code()).isEqualTo(ClusterException.Code.FAILED);
  }

  @Test
  void afterABugNothingRuns() {
    var ran = new AtomicBoolean();
    loop.execute(() -> {
      loop.execute(() -> ran.set(true));
      throw new IllegalStateException("impossible");
    });
    loop.execute(() -> ran.set(true));
    assertThat(bug.join()).hasMessage("impossible");
    assertThat(ran).isFalse();
  }
}
