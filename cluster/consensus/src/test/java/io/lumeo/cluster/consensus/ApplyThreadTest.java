package io.lumeo.cluster.consensus;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.lumeo.testing.TestTimeouts;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;

class ApplyThreadTest {
  private final List<Throwable> failures = new CopyOnWriteArrayList<>();
  private final IOException diskError = new IOException("disk error");

  @Test
  void checkedExceptionFailsOnlyItsTask() throws IOException {
    try (var applier = new ApplyThread("apply", Runnable::run, failures::add)) {
      assertThatThrownBy(() ->
              applier.await(loop ->
                  loop.call(() -> {
                    throw diskError;
                  })))
          .isSameAs(diskError);
      assertThat(applier.<String>await(_ -> "next")).isEqualTo("next");
      assertThat(failures).isEmpty();
    }
  }

  @Test
  void nothingRunsAfterAHalfAppliedCommand() {
    try (var applier = new ApplyThread("apply", Runnable::run, failures::add)) {
      var failed =
          applier.submit(_ -> {
            throw new UncheckedIOException(diskError);
          });
      assertThatThrownBy(() -> applier.await(_ -> "snapshot")).hasMessageContaining("has stopped");
      assertThat(failed).isCompletedExceptionally();
      assertThat(failures).containsExactly(diskError);
    }
  }

  @Test
  void failedLoopDoesNotBlockTheShutdown() {
    try (var applier = new ApplyThread("apply", _ -> {}, failures::add)) {
      var snapshot = applier.submit(loop -> loop.call(() -> "snapshot"));
      applier.limitLoopWait(Duration.ZERO);
      assertThatThrownBy(snapshot::join).hasMessageContaining("has stopped");
      assertThat(failures).isEmpty();
    }
  }

  @Test
  void closedThreadRejectsTasks() {
    var applier = new ApplyThread("apply", Runnable::run, failures::add);
    applier.close();
    assertThat(applier.submit(_ -> "late")).isCompletedExceptionally();
  }

  @Test
  void fullQueueBlocksEntriesButNoOtherTask() throws InterruptedException {
    var disk = new CompletableFuture<Boolean>();
    try (var applier = new ApplyThread("apply", Runnable::run, failures::add)) {
      var _ = applier.submitEntry(ApplyThread.MAX_QUEUED_BYTES / 2, _ -> disk.join());
      var replay =
          Thread.ofPlatform()
              .daemon()
              .start(() -> {
                var _ = applier.submitEntry(ApplyThread.MAX_QUEUED_BYTES / 2, _ -> true);
              });
      await().atMost(TestTimeouts.HANG).until(() -> replay.getState() == Thread.State.WAITING);
      assertThat(applier.submit(_ -> "query")).isNotDone();

      disk.complete(true);
      assertThat(replay.join(TestTimeouts.HANG)).isTrue();
    }
  }
}
