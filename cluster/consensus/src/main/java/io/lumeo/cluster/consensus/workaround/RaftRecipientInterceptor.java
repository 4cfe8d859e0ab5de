package io.lumeo.cluster.consensus.workaround;

import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.thirdparty.io.grpc.Status;

/// A gRPC interceptor that rejects Raft requests for another member. Ratis does not check this, so
/// a master at the former address of another would count twice toward a quorum.
public record RaftRecipientInterceptor(String self) implements ServerInterceptor {
  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    return new SimpleForwardingServerCallListener<>(next.startCall(call, headers)) {
      private boolean rejected;

      @Override
      public void onMessage(Q message) {
        if (rejected) {
          return;
        }
        var recipient = recipient(message);
        rejected = !recipient.equals(self);
        if (rejected) {
          call.close(
              Status.UNAVAILABLE.withDescription(
                  "this is master %s, not %s".formatted(self, recipient)),
              new Metadata());
        } else {
          super.onMessage(message);
        }
      }

      @Override
      public void onHalfClose() {
        if (!rejected) {
          super.onHalfClose();
        }
      }
    };
  }

  private String recipient(Object message) {
    return switch (message) {
      case AppendEntriesRequestProto it -> it.getServerRequest().getReplyId().toStringUtf8();
      case InstallSnapshotRequestProto it -> it.getServerRequest().getReplyId().toStringUtf8();
      case RequestVoteRequestProto it -> it.getServerRequest().getReplyId().toStringUtf8();
      default -> self;
    };
  }
}
