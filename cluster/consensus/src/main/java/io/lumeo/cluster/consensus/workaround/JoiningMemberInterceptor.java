package io.lumeo.cluster.consensus.workaround;

import java.util.function.Supplier;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.util.LifeCycle;

/// A gRPC interceptor that keeps a joining master out of elections until it has the entry that
/// makes it a member.
///
/// Ratis starts the election timer at the first request that is not marked as initializing, up to
/// 1,000 entries earlier, and shuts down a candidate that is not in its own configuration.
public record JoiningMemberInterceptor(Supplier<RaftServer.Division> division)
    implements ServerInterceptor {
  /// Whether Ratis still refuses to vote, and to take a snapshot on request.
  public static boolean isJoining(RaftServer.Division server) {
    return server.getInfo().getLifeCycleState() == LifeCycle.State.STARTING;
  }

  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    return new SimpleForwardingServerCallListener<>(next.startCall(call, headers)) {
      @Override
      @SuppressWarnings("unchecked") // the replacement has the same class
      public void onMessage(Q message) {
        super.onMessage(
            message instanceof AppendEntriesRequestProto append ? (Q) mark(append) : message);
      }
    };
  }

  public AppendEntriesRequestProto mark(AppendEntriesRequestProto append) {
    var server = division.get();
    return isJoining(server)
            && server.getRaftConf().getPeer(server.getId()) == null
            && !addsMember(append, server)
        ? append.toBuilder().setInitializing(true).build()
        : append;
  }

  /// The leader may need this master's vote as soon as such a request is acknowledged.
  private static boolean addsMember(AppendEntriesRequestProto append, RaftServer.Division server) {
    return append.getPreviousLog().getIndex() < server.getRaftLog().getNextIndex()
        && append.getEntriesList().stream()
            .flatMap(entry -> entry.getConfigurationEntry().getPeersList().stream())
            .anyMatch(peer -> peer.getId().equals(server.getId().toByteString()));
  }
}
