package io.lumeo.cluster.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cluster.protocol.ClusterException.Code;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class MasterClientTest {
  private static final ClusterRequest<Ack> REQUEST =
      new MasterRequest.ReleaseLease(new VolumeLease("v", 1));
  private static final Duration TIMEOUT = Duration.ofSeconds(1);

  private final ManualEventLoop loop = new ManualEventLoop();
  private final List<String> asked = new ArrayList<>();
  private final Map<String, CompletableFuture<?>> replies =
      new HashMap<>(Map.of("c", CompletableFuture.completedFuture(Ack.OK)));
  private final MasterClient client = new MasterClient(loop, this::send, List.of("a", "b", "c"));

  @Test
  void triesTheMastersInTurnAndRemembersTheLeader() {
    assertThat(call()).isCompleted();
    assertThat(call()).isCompleted();
    assertThat(asked).containsExactly("a", "b", "c", "c");
  }

  @Test
  void followsALeaderHint() {
    replies.put(
        "a", CompletableFuture.failedFuture(new ClusterException(Code.NOT_LEADER, "", "c")));
    assertThat(call()).isCompleted();
    assertThat(asked).containsExactly("a", "c");
  }

  @Test
  void doesNotRetryARefusal() {
    replies.put("a", ClusterException.failure(Code.DENIED, ""));
    assertThat(ClusterException.of(call().exceptionNow()).code()).isEqualTo(Code.DENIED);
    assertThat(asked).containsExactly("a");
  }

  @Test
  void failsAfterTimeout() {
    replies.clear();
    var failure = ClusterException.of(call().exceptionNow());

    assertThat(failure.code()).isEqualTo(Code.UNREACHABLE);
    assertThat(failure).hasMessageContainingAll("no quorum", "no master answers at a, b, c");
    assertThat(loop.nanos()).isEqualTo(TIMEOUT.toNanos());
  }

  @Test
  void reportsTheMasterThatAnswersWhicheverWasAskedLast() {
    for (var survivor : client.addresses()) {
      replies.clear();
      replies.put(survivor, ClusterException.failure(Code.NOT_LEADER, "no quorum"));
      for (int millis = 100; millis <= 200; millis += 50) {
        var result = client.call(REQUEST, TIMEOUT, Duration.ofMillis(millis));
        loop.runUntilIdle();

        assertThat(result.exceptionNow()).hasMessage("no quorum");
      }
    }
  }

  @Test
  void aShortCallReportsARecentAnswerUntilThatMasterStopsToo() {
    replies.clear();
    replies.put("a", ClusterException.failure(Code.NOT_LEADER, "no leader"));

    var messages = new ArrayList<String>();
    for (int call = 0; call < 4; call++) {
      var result = client.call(REQUEST, TIMEOUT, Duration.ZERO);
      loop.runUntilIdle();
      messages.add(String.valueOf(result.exceptionNow().getMessage()));
      replies.clear();
    }

    assertThat(asked).containsExactly("a", "b", "c", "a");
    assertThat(messages).containsExactly("no leader", "no leader", "no leader", "");
  }

  @Test
  void reportsALeaderThatOnlyTheClientCannotReach() {
    var redirect = CompletableFuture.failedFuture(new ClusterException(Code.NOT_LEADER, "", "c"));
    replies.putAll(Map.of("a", redirect, "b", redirect));
    replies.put("c", ClusterException.failure(Code.UNREACHABLE, "check the firewall"));

    for (int millis = 100; millis <= 200; millis += 50) {
      var result = client.call(REQUEST, TIMEOUT, Duration.ofMillis(millis));
      loop.runUntilIdle();

      assertThat(result.exceptionNow()).hasMessage("check the firewall");
    }
  }

  @Test
  void aHedgedCallDoesNotWaitForASilentMaster() {
    replies.put("a", new CompletableFuture<>());
    var result = client.callHedged(REQUEST, Duration.ofMillis(100), TIMEOUT, TIMEOUT);
    loop.runUntilIdle();
    assertThat(result).isCompleted();
  }

  private CompletableFuture<Ack> call() {
    var result = client.call(REQUEST, TIMEOUT, TIMEOUT);
    loop.runUntilIdle();
    return result;
  }

  @SuppressWarnings("unchecked") // every reply is Done
  private <R extends Record> CompletableFuture<R> send(
      String address, ClusterRequest<R> request, Duration timeout) {
    asked.add(address);
    return (CompletableFuture<R>)
        replies.getOrDefault(address, ClusterException.failure(Code.UNREACHABLE, ""));
  }
}
