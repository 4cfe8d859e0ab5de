package io.lumeo.s3;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.http.HttpConnectionLimiter;
import io.lumeo.http.HttpLimits;
import io.lumeo.http.HttpServerExchange;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/// Uses four slots, three per key, and a zero timeout, so requests are admitted or rejected
/// immediately.
class S3AdmissionControllerTest {
  private final List<Client> disconnected = new ArrayList<>();
  private long nanos;
  private final S3AdmissionController admission =
      new S3AdmissionController(4, 3, Duration.ZERO, () -> nanos);
  private boolean leavesAtOnce = true;

  private final class Client {
    final SlowClientDetector slowClientDetector = new SlowClientDetector(() -> nanos);
    final Runnable leave;
    final boolean queued;

    Client(String key) throws IOException {
      var admitted = admission.acquire(key, slowClientDetector, this::disconnect);
      leave = admitted.release();
      queued = admitted.queued();
    }

    private void disconnect() {
      disconnected.add(this);
      if (leavesAtOnce) {
        leave.run();
      }
    }
  }

  @Test
  void oneKeyCannotTakeAllSlots() throws IOException {
    var greedy = stall("greedy", "greedy", "greedy");
    assertRefused("greedy");
    new Client("second");
    assertRefused("third");
    greedy.getFirst().leave.run();
    new Client("third");
  }

  @Test
  void aRequestKnowsWhetherItHadToWait() throws IOException {
    var stalled = stall("a", "b", "b", "b");
    pass(11);

    assertThat(stalled).noneMatch(client -> client.queued);
    assertThat(new Client("c").queued).isTrue();
  }

  @Test
  void twoKeysThatReadNothingDoNotKeepAThirdOut() throws IOException {
    var stalled = stall("a", "b", "b", "b");
    pass(10);
    assertRefused("c");

    pass(1);
    new Client("c");

    assertThat(disconnected).containsExactly(stalled.get(1));
  }

  @Test
  void slowClientIsEvictedOnlyToImproveFairness() throws IOException {
    stall("a", "a", "a");
    pass(60);
    assertRefused("a");
    stall("b");
    assertThat(disconnected).isEmpty();

    stall("b");
    pass(60);
    assertRefused("a");
    assertRefused("b");
    assertThat(disconnected).hasSize(1);
  }

  @Test
  void aClientThatWaitsForTheClusterIsNotSlow() throws IOException {
    for (var key : List.of("a", "a", "b", "b")) {
      new Client(key);
    }
    pass(60);

    assertRefused("c");
    assertThat(disconnected).isEmpty();
  }

  @Test
  void aDisconnectedRequestKeepsItsPlaceUntilItLeaves() throws IOException {
    leavesAtOnce = false;
    stall("a", "a", "b", "b");
    pass(60);
    assertRefused("c");

    disconnected.getFirst().leave.run();
    new Client("c");

    assertThat(disconnected).hasSize(1);
  }

  @Test
  void aTrickleIsSlowHoweverFastItBeganAndCanCatchUp() throws IOException {
    var slowClientDetector = new SlowClientDetector(() -> nanos);
    download(slowClientDetector, 60, 1);
    download(slowClientDetector, 20, 15);
    assertThat(slowClientDetector.isSlow()).isFalse();

    download(slowClientDetector, 1, 500);
    assertThat(slowClientDetector.isSlow()).isTrue();

    download(slowClientDetector, 12, 1);
    assertThat(slowClientDetector.isSlow()).isFalse();
  }

  /// To a client that takes so long for each 16 KiB; 1 MiB a second is 15.6 ms.
  private void download(SlowClientDetector slowClientDetector, int mebibytes, int millisPer16Kib)
      throws IOException {
    var client =
        new OutputStream() {
          @Override
          public void write(int octet) {
            throw new AssertionError("bytes come in slices");
          }

          @Override
          public void write(byte[] bytes, int from, int lengthBytes) {
            nanos += Duration.ofMillis(millisPer16Kib).toNanos() * lengthBytes / (16 << 10);
          }
        };
    var connections = new HttpConnectionLimiter(HttpLimits.DEFAULT, Set.of());
    var end = new InetSocketAddress(0);
    try (var exchange =
        new HttpServerExchange(connections, new HttpConnectionLimiter.Endpoints(end, end))) {
      exchange.setTransferListener(slowClientDetector);
      exchange.body(client).write(new byte[mebibytes << 20]);
    } finally {
      connections.closeAll();
    }
  }

  private List<Client> stall(String... keys) throws IOException {
    var clients = new ArrayList<Client>();
    for (var key : keys) {
      clients.add(new Client(key));
      clients.getLast().slowClientDetector.onTransferStart();
    }
    return clients;
  }

  private void pass(int seconds) {
    nanos += Duration.ofSeconds(seconds).toNanos();
  }

  private void assertRefused(String key) {
    assertThatThrownBy(() -> new Client(key))
        .isInstanceOfSatisfying(
            S3Exception.class,
            refusal -> assertThat(refusal.code()).isEqualTo(S3Exception.Code.SLOW_DOWN));
  }
}
