package io.lumeo.common;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;

class BoundedCallTest {
  private static final Duration SHORT = Duration.ofMillis(1);
  private static final Duration LONG = Duration.ofMinutes(1);

  @Test
  void overdueCallContinuesAndCanBeAwaitedAgain() throws IOException {
    var answer = new CompletableFuture<String>();
    BoundedCall<String> call = BoundedCall.start("test", answer::get);

    assertThat(call.await(SHORT).result()).isEmpty();
    assertThat(call.isDone()).isFalse();
    answer.complete("late");
    assertThat(call.await(LONG).result()).contains("late");
    assertThat(call.cancel()).isFalse();
  }

  @Test
  void cancelledCallIsInterrupted() throws InterruptedException {
    var started = new CountDownLatch(1);
    var ended = new CountDownLatch(1);
    var call =
        BoundedCall.start(
            "test",
            () -> {
              try {
                started.countDown();
                return new CompletableFuture<String>().get();
              } finally {
                ended.countDown();
              }
            });
    started.await();

    assertThat(call.awaitOrCancel(SHORT)).isInstanceOf(BoundedCall.Overdue.class);
    ended.await();
  }

  @Test
  void everyFailureIsAnIoException() {
    var failure = new IOException("refused");
    var bug = new IllegalStateException("bug");

    assertThatThrownBy(throwing(failure).await(LONG)::result).isSameAs(failure);
    assertThatThrownBy(throwing(bug).await(LONG)::result)
        .isInstanceOf(IOException.class)
        .hasCause(bug);
  }

  @Test
  void interruptEndsTheWaitAndStaysSet() {
    BoundedCall<String> call = BoundedCall.start("test", new CompletableFuture<String>()::get);

    Thread.currentThread().interrupt();
    var outcome = call.awaitOrCancel(LONG);
    assertThat(Thread.interrupted()).isTrue();
    assertThatThrownBy(outcome::result).isInstanceOf(InterruptedIOException.class);
  }

  private static BoundedCall<String> throwing(Exception failure) {
    return BoundedCall.start(
        "test",
        () -> {
          throw failure;
        });
  }
}
