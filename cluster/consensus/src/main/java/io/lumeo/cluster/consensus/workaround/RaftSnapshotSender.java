package io.lumeo.cluster.consensus.workaround;

import java.io.EOFException;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotResult;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.stub.StreamObserver;

/// Sends snapshots through the public gRPC service of Ratis, each on its own connection.
/// Thread-safe.
///
/// It replaces the sender in Ratis, which is made for small snapshots. That one keeps each chunk on
/// the heap for 24 s, even after its reply. It also registers a chunk only after sending it, and
/// starts the whole transfer again if the reply is faster.
public final class RaftSnapshotSender {
  /// Bounds the memory.
  static final int CHUNKS_IN_FLIGHT = 8;

  private final Function<RaftPeer, ManagedChannel> connector;
  private final Duration replyTimeout;

  public RaftSnapshotSender(Function<RaftPeer, ManagedChannel> connector, Duration replyTimeout) {
    this.connector = connector;
    this.replyTimeout = replyTimeout;
  }

  /// Blocks until the follower has the snapshot's entries.
  ///
  /// @param onReply called on this thread with every reply, including a refusal
  /// @throws InterruptedException if the thread is interrupted, which cancels the transfer
  public void send(
      RaftPeer follower,
      Iterable<InstallSnapshotRequestProto> chunks,
      Consumer<InstallSnapshotReplyProto> onReply)
      throws IOException, InterruptedException {
    var channel = connector.apply(follower);
    try {
      var replies = new ReplyQueue(onReply);
      var stream = RaftServerProtocolServiceGrpc.newStub(channel).installSnapshot(replies);
      int inFlight = 0;
      for (var chunk : chunks) {
        stream.onNext(chunk);
        if (++inFlight == CHUNKS_IN_FLIGHT) {
          replies.awaitAcceptance();
          inFlight--;
        }
      }
      stream.onCompleted();
      for (; inFlight > 0; inFlight--) {
        replies.awaitAcceptance();
      }
    } catch (IllegalStateException e) { // Ratis reports an unreadable file this way
      throw new IOException(e.getMessage(), e);
    } finally {
      channel.shutdownNow();
    }
  }

  private final class ReplyQueue implements StreamObserver<InstallSnapshotReplyProto> {
    private final BlockingQueue<CompletableFuture<InstallSnapshotReplyProto>> replies =
        new LinkedBlockingQueue<>();
    private final Consumer<InstallSnapshotReplyProto> onReply;

    ReplyQueue(Consumer<InstallSnapshotReplyProto> onReply) {
      this.onReply = onReply;
    }

    @Override
    public void onNext(InstallSnapshotReplyProto reply) {
      replies.add(CompletableFuture.completedFuture(reply));
    }

    @Override
    public void onError(Throwable failure) {
      replies.add(CompletableFuture.failedFuture(failure));
    }

    /// Only a sender that still expects a reply sees this failure.
    @Override
    public void onCompleted() {
      onError(new EOFException("the follower has ended the transfer early"));
    }

    void awaitAcceptance() throws IOException, InterruptedException {
      var next = replies.poll(replyTimeout.toNanos(), TimeUnit.NANOSECONDS);
      if (next == null) {
        throw new IOException("no reply for %d s".formatted(replyTimeout.toSeconds()));
      }
      if (next.isCompletedExceptionally()) {
        throw new IOException(next.exceptionNow().getMessage(), next.exceptionNow());
      }
      onReply.accept(next.resultNow());
      var result = next.resultNow().getResult();
      if (result != InstallSnapshotResult.SUCCESS
          && result != InstallSnapshotResult.ALREADY_INSTALLED) {
        throw new IOException("the follower has replied " + result);
      }
    }
  }
}
