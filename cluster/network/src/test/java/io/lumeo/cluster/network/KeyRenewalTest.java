package io.lumeo.cluster.network;

import static io.lumeo.cluster.network.TlsNodeFixture.HANG;
import static io.lumeo.cluster.network.TlsNodeFixture.failureOf;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.PeerIdentity.Role;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests that a client replaces a connection before its key has encrypted too much.
class KeyRenewalTest {
  private static final int BYTES_PER_KEY = 200_000;

  @TempDir Path dir;
  private final CompletableFuture<Ack> flushed = new CompletableFuture<>();
  private TlsNodeFixture nodes;
  private TlsRpcTransport gateway;
  private String address;

  @BeforeEach
  void start() throws IOException {
    nodes = new TlsNodeFixture(dir);
    gateway = new TlsRpcTransport(nodes.loop, nodes.enroll(Role.GATEWAY, "g1"), BYTES_PER_KEY);
    address =
        nodes.serve(
            Role.DATANODE,
            "d1",
            (_, request) ->
                switch (request) {
                  case DatanodeRequest.Flush _ -> flushed;
                  case DatanodeRequest.Read read ->
                      completedFuture(new DatanodeRequest.DataReply(zeroes(read.lengthBytes())));
                  default -> completedFuture(Ack.OK);
                });
  }

  @AfterEach
  void stop() throws IOException {
    gateway.close();
    nodes.close();
  }

  @Test
  void anIdleConnectionIsReplacedWithoutFailingACall() {
    write(BYTES_PER_KEY * 3 / 2);

    // On the old connection, this would exceed even the limit of a busy one.
    var pending = flush();
    write(BYTES_PER_KEY * 3 / 2);
    write(1);

    nodes.loop.execute(() -> flushed.complete(Ack.OK));
    assertThat(pending.join()).isEqualTo(Ack.OK);
  }

  @Test
  void aBusyConnectionIsReplacedAfterTwiceTheLimitInBothDirections() {
    var pending = flush();
    write(BYTES_PER_KEY * 3 / 2);
    gateway.call(address, new DatanodeRequest.Read(1, 1, 1, 0, BYTES_PER_KEY), HANG).join();
    assertThat(pending).isNotDone();

    write(1);

    assertThat(failureOf(pending).code()).isEqualTo(Code.UNREACHABLE);
    assertThat(failureOf(pending)).hasMessageContaining("needed a new key");
  }

  private CompletableFuture<Ack> flush() {
    return gateway.call(address, new DatanodeRequest.Flush(1, 1, 1), HANG);
  }

  private void write(int lengthBytes) {
    var write = new DatanodeRequest.Write(1, 1, 1, 0, zeroes(lengthBytes), false);
    gateway.call(address, write, HANG).join();
  }

  private static MemorySegment zeroes(int lengthBytes) {
    return MemorySegment.ofArray(new byte[lengthBytes]);
  }
}
