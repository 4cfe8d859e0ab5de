package io.lumeo.cluster.consensus.workaround;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.System.Logger.Level;
import java.util.UUID;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.jspecify.annotations.Nullable;

/// A gRPC interceptor for the snapshots that a follower receives. It logs each transfer, syncs its
/// files as they arrive, and deletes them if it fails.
public record SnapshotReceiveInterceptor(SnapshotStagingDirectory staging)
    implements ServerInterceptor {
  private static final System.Logger LOG =
      System.getLogger(SnapshotReceiveInterceptor.class.getName());

  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    return "installSnapshot".equals(call.getMethodDescriptor().getBareMethodName())
        ? new TransferListener<>(next.startCall(new FailureLoggingCall<>(call), headers))
        : next.startCall(call, headers);
  }

  private static void logFailure(@Nullable String reason) {
    LOG.log(
        Level.ERROR,
        "cannot receive a snapshot from the leader: {0}; check the metadata disk and its free space",
        reason);
  }

  private static final class FailureLoggingCall<Q, A> extends SimpleForwardingServerCall<Q, A> {
    FailureLoggingCall(ServerCall<Q, A> call) {
      super(call);
    }

    @Override
    public void close(Status status, Metadata trailers) {
      if (!status.isOk()) {
        logFailure(status.getDescription());
      }
      super.close(status, trailers);
    }
  }

  private final class TransferListener<Q> extends SimpleForwardingServerCallListener<Q> {
    private @Nullable UUID transfer;

    TransferListener(ServerCall.Listener<Q> ratis) {
      super(ratis);
    }

    @Override
    public void onMessage(Q message) {
      var chunk = ((InstallSnapshotRequestProto) message).getSnapshotChunk();
      if (transfer == null) {
        transfer = UUID.fromString(chunk.getRequestId());
        LOG.log(
            Level.INFO, "receiving a snapshot of {0} bytes from the leader", chunk.getTotalSize());
      }
      super.onMessage(message);
      try {
        for (var file : chunk.getFileChunksList()) {
          if (file.getDone()) {
            staging.force(transfer, file.getFilename());
          }
        }
      } catch (IOException e) {
        logFailure(e.getMessage());
        throw new UncheckedIOException(e);
      }
    }

    @Override
    public void onCancel() {
      super.onCancel();
      cleanUp();
    }

    @Override
    public void onComplete() {
      super.onComplete();
      cleanUp();
    }

    private void cleanUp() {
      try {
        if (transfer != null) {
          staging.discard(transfer);
        }
      } catch (IOException e) {
        LOG.log(
            Level.WARNING,
            "cannot delete a partly received snapshot until the next start: {0}",
            e.toString());
      }
    }
  }
}
