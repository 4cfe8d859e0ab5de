package io.lumeo.cluster.protocol;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.cluster.protocol.ClusterException.Code;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ClusterFuturesTest {
  @Test
  void recoveryHandlesOnlyItsCodeAndNoBug() {
    CompletableFuture<Ack> busy = ClusterException.failure(Code.BUSY, "busy");
    CompletableFuture<Ack> bug = CompletableFuture.failedFuture(new ArithmeticException());

    assertThat(ClusterFutures.recover(busy, Code.BUSY, _ -> ClusterFutures.done()))
        .isCompletedWithValue(Ack.OK);
    assertThat(ClusterFutures.recover(busy, Code.STALE, _ -> ClusterFutures.done()))
        .isCompletedExceptionally();
    assertThat(ClusterFutures.recover(bug, _ -> ClusterFutures.done())).isCompletedExceptionally();
  }

  @Test
  void longSequenceNeedsNoStackAndEndsAtItsFirstFailure() {
    var seen = new ArrayList<Integer>();
    var result =
        ClusterFutures.forEachSequentially(
            IntStream.range(0, 100_000).iterator(),
            item -> {
              if (item == 50_000) {
                throw new ClusterException(Code.STALE, "stale");
              }
              seen.add(item);
              return ClusterFutures.done();
            });

    assertThatThrownBy(() -> ClusterFutures.await(result))
        .isInstanceOf(ClusterException.class)
        .hasMessage("stale");
    assertThat(seen).hasSize(50_000);
  }

  @Test
  void failuresAreReportedWhenEveryNodeHasAnswered() throws IOException {
    var slow = new CompletableFuture<Ack>();
    var failures =
        ClusterFutures.collectFailures(
            List.of("down", "slow"),
            node -> node.equals("slow") ? slow : ClusterException.failure(Code.UNREACHABLE, node));

    assertThat(failures).isNotDone();
    slow.complete(Ack.OK);
    assertThat(ClusterFutures.await(failures)).containsOnlyKeys("down");
  }

  @Test
  void interruptEndsAWaitAndStaysSet() {
    Thread.currentThread().interrupt();
    assertThatThrownBy(() -> ClusterFutures.await(new CompletableFuture<Ack>()))
        .isInstanceOf(InterruptedIOException.class);
    assertThat(Thread.interrupted()).isTrue();
  }
}
