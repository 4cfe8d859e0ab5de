package io.lumeo.cluster.consensus;

import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.TermIndexProto;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;

/// Keeps the leader's entries from a follower whose log is at its [LogBound].
///
/// Ratis has no way to say "later", and a follower that stayed silent would cause elections. So the
/// message goes on without its entries, and names as the one before them an entry that nobody has.
/// Raft's own check then fails: the follower has heard its leader, changes nothing, and answers
/// from where the leader is to try again, which that does after a pause.
record BoundedAppends(LogBound bound) implements ServerInterceptor {
  private static final long NO_SUCH_TERM = Long.MAX_VALUE;

  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    return new SimpleForwardingServerCallListener<>(next.startCall(call, headers)) {
      @Override
      @SuppressWarnings("unchecked") // it is replaced by one of its own class
      public void onMessage(Q message) {
        super.onMessage(
            message instanceof AppendEntriesRequestProto append ? (Q) bounded(append) : message);
      }
    };
  }

  private AppendEntriesRequestProto bounded(AppendEntriesRequestProto append) {
    if (append.getEntriesCount() == 0 || bound.admit(append.getEntriesList())) {
      return append;
    }
    var unknown =
        TermIndexProto.newBuilder().setTerm(NO_SUCH_TERM).setIndex(append.getEntries(0).getIndex());
    return append.toBuilder().clearEntries().setPreviousLog(unknown).build();
  }
}
