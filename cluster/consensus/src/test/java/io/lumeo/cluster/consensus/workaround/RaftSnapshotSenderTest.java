package io.lumeo.cluster.consensus.workaround;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.testing.TestTimeouts;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotResult;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyServerBuilder;
import org.apache.ratis.thirdparty.io.grpc.stub.StreamObserver;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class RaftSnapshotSenderTest {
  private static final int CHUNKS = 20;
  private final AtomicInteger chunksRead = new AtomicInteger();
  private final List<InstallSnapshotReplyProto> replies = new ArrayList<>();

  @ParameterizedTest
  @EnumSource(names = {"SUCCESS", "ALREADY_INSTALLED"})
  void succeedsOnceEveryChunkIsAccepted(InstallSnapshotResult result) throws Exception {
    send(result, 0, TestTimeouts.HANG);
    assertThat(replies).hasSize(CHUNKS);
  }

  @Test
  void refusalIsReportedAndEndsTheTransfer() {
    assertThatThrownBy(() -> send(InstallSnapshotResult.NOT_LEADER, 0, TestTimeouts.HANG))
        .hasMessageContaining("NOT_LEADER");
    assertThat(replies).hasSize(1);
  }

  @Test
  void missingLastReplyIsAFailure() {
    assertThatThrownBy(() -> send(InstallSnapshotResult.SUCCESS, 2, TestTimeouts.HANG))
        .hasMessageContaining("ended the transfer early");
  }

  @Test
  void silentFollowerGetsOneWindowOfChunks() {
    assertThatThrownBy(() -> send(InstallSnapshotResult.SUCCESS, CHUNKS, Duration.ZERO))
        .hasMessageContaining("no reply");
    assertThat(chunksRead).hasValue(RaftSnapshotSender.CHUNKS_IN_FLIGHT);
  }

  private void send(InstallSnapshotResult result, int lag, Duration timeout) throws Exception {
    var address = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
    var server =
        NettyServerBuilder.forAddress(address)
            .addService(new Follower(result, lag))
            .build()
            .start();
    Iterable<InstallSnapshotRequestProto> chunks =
        () ->
            Stream.generate(
                    () -> {
                      chunksRead.incrementAndGet();
                      return InstallSnapshotRequestProto.getDefaultInstance();
                    })
                .limit(CHUNKS)
                .iterator();
    try {
      new RaftSnapshotSender(
              _ ->
                  NettyChannelBuilder.forAddress(server.getListenSockets().getFirst())
                      .usePlaintext()
                      .build(),
              timeout)
          .send(RaftPeer.newBuilder().setId("b").build(), chunks, replies::add);
    } finally {
      server.shutdownNow().awaitTermination();
    }
  }

  /// Withholds `lag` replies, and sends one of them at the end.
  private static final class Follower
      extends RaftServerProtocolServiceGrpc.RaftServerProtocolServiceImplBase {
    private final InstallSnapshotReplyProto reply;
    private final int lag;

    Follower(InstallSnapshotResult result, int lag) {
      this.reply = InstallSnapshotReplyProto.newBuilder().setResult(result).build();
      this.lag = lag;
    }

    @Override
    public StreamObserver<InstallSnapshotRequestProto> installSnapshot(
        StreamObserver<InstallSnapshotReplyProto> leader) {
      return new StreamObserver<>() {
        private int received;

        @Override
        public void onNext(InstallSnapshotRequestProto chunk) {
          if (++received > lag) {
            leader.onNext(reply);
          }
        }

        @Override
        public void onError(Throwable cancellation) {
          // The sender reports the reason.
        }

        @Override
        public void onCompleted() {
          if (lag > 0) {
            leader.onNext(reply);
          }
          leader.onCompleted();
        }
      };
    }
  }
}
