package io.lumeo.cluster.consensus.workaround;

import java.util.List;
import java.util.function.Predicate;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.TermIndexProto;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;

/// A gRPC interceptor that withholds the leader's entries from a follower while its log is full.
///
/// Ratis has no backpressure signal, and an unresponsive follower would cause elections. The
/// request is therefore passed on without entries and with a nonexistent previous entry. Raft's
/// consistency check then fails: the follower registers the heartbeat, changes nothing, and replies
/// with the index to resume from, and the leader retries after a delay.
public record AppendBackpressureInterceptor(Predicate<List<LogEntryProto>> admit)
    implements ServerInterceptor {
  private static final long NO_SUCH_TERM = Long.MAX_VALUE;

  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    return new SimpleForwardingServerCallListener<>(next.startCall(call, headers)) {
      @Override
      @SuppressWarnings("unchecked") // the replacement has the same class
      public void onMessage(Q message) {
        super.onMessage(
            message instanceof AppendEntriesRequestProto append ? (Q) applyLimit(append) : message);
      }
    };
  }

  private AppendEntriesRequestProto applyLimit(AppendEntriesRequestProto append) {
    if (append.getEntriesCount() == 0 || admit.test(append.getEntriesList())) {
      return append;
    }
    var unknown =
        TermIndexProto.newBuilder().setTerm(NO_SUCH_TERM).setIndex(append.getEntries(0).getIndex());
    return append.toBuilder().clearEntries().setPreviousLog(unknown).build();
  }
}
