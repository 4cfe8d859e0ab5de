package io.lumeo.grpc;

import com.google.protobuf.Empty;
import com.google.protobuf.MessageLite;
import com.google.protobuf.Timestamp;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.protobuf.lite.ProtoLiteUtils;
import io.grpc.stub.ServerCalls;
import io.lumeo.problem.ProblemDescribingException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Instant;
import java.util.List;

/// A gRPC service whose methods are plain functions. Not thread-safe while methods are added.
///
/// A handler reports an error by throwing. A [StatusRuntimeException] is sent as it is, and any
/// other exception gets the status that matches its [io.lumeo.problem.ProblemCode].
public final class GrpcService {
  private static final Logger LOG = System.getLogger(GrpcService.class.getName());

  private final String name;
  private final ServerServiceDefinition.Builder definition;

  /// The implementation of a method. It may block, and is called concurrently.
  @FunctionalInterface
  public interface Handler<Q, R> {
    /// Computes the response.
    ///
    /// @throws Exception to fail the call
    R handle(Q request) throws Exception;
  }

  /// The implementation of a method whose response is empty.
  @FunctionalInterface
  public interface Action<Q> {
    /// Performs the request.
    ///
    /// @throws Exception to fail the call
    void perform(Q request) throws Exception;
  }

  /// Creates a service without methods.
  ///
  /// @param name the qualified name, such as `csi.v1.Node`
  public GrpcService(String name) {
    this.name = name;
    this.definition = ServerServiceDefinition.builder(name);
  }

  /// Adds a method with one response.
  ///
  /// @param prototype the default instance of the request's type
  public <Q extends MessageLite> GrpcService unary(
      String method, Q prototype, Handler<Q, MessageLite> handler) {
    return add(MethodType.UNARY, method, prototype, request -> List.of(handler.handle(request)));
  }

  /// Adds a method with an empty response.
  public <Q extends MessageLite> GrpcService action(String method, Q prototype, Action<Q> action) {
    return unary(
        method,
        prototype,
        request -> {
          action.perform(request);
          return Empty.getDefaultInstance();
        });
  }

  /// Adds a method with a stream of responses.
  public <Q extends MessageLite> GrpcService streaming(
      String method, Q prototype, Handler<Q, List<? extends MessageLite>> handler) {
    return add(MethodType.SERVER_STREAMING, method, prototype, handler);
  }

  /// Creates the exception that fails a call with this status.
  public static StatusRuntimeException error(Status.Code code, String message) {
    return code.toStatus().withDescription(message).asRuntimeException();
  }

  /// Converts a time to its Protobuf message.
  public static Timestamp timestamp(Instant time) {
    return Timestamp.newBuilder()
        .setSeconds(time.getEpochSecond())
        .setNanos(time.getNano())
        .build();
  }

  ServerServiceDefinition definition() {
    return definition.build();
  }

  private <Q extends MessageLite> GrpcService add(
      MethodType type,
      String method,
      Q prototype,
      Handler<Q, List<? extends MessageLite>> handler) {
    var descriptor =
        MethodDescriptor.newBuilder(
                ProtoLiteUtils.marshaller(prototype),
                ProtoLiteUtils.<MessageLite>marshaller(Empty.getDefaultInstance()))
            .setType(type)
            .setFullMethodName(MethodDescriptor.generateFullMethodName(name, method))
            .build();
    definition.addMethod(
        descriptor,
        ServerCalls.asyncServerStreamingCall((request, responses) -> {
          try {
            handler.handle(request).forEach(responses::onNext);
            responses.onCompleted();
          } catch (Exception e) {
            responses.onError(status(method, e).asException());
          }
        }));
    return this;
  }

  private static Status status(String method, Exception failure) {
    if (failure instanceof StatusRuntimeException explicit) {
      return explicit.getStatus();
    }
    if (failure instanceof RuntimeException) {
      LOG.log(Level.ERROR, method + " failed", failure);
      return Status.INTERNAL.withDescription("internal error; see the plug-in's log");
    }
    var status =
        switch (ProblemDescribingException.problemOf(failure).code()) {
          case NOT_FOUND -> Status.NOT_FOUND;
          case ALREADY_EXISTS -> Status.ALREADY_EXISTS;
          case INVALID_ARGUMENT, UNSUPPORTED -> Status.INVALID_ARGUMENT;
          case OUT_OF_RANGE -> Status.OUT_OF_RANGE;
          case OUT_OF_SPACE -> Status.RESOURCE_EXHAUSTED;
          case BUSY, READ_ONLY, REFUSED -> Status.FAILED_PRECONDITION;
          case DENIED -> Status.PERMISSION_DENIED;
          case MOVED -> Status.ABORTED;
          case DEADLINE_EXCEEDED -> Status.DEADLINE_EXCEEDED;
          // The outcome is unknown, and this status makes Kubernetes repeat the call.
          default -> Status.UNAVAILABLE;
        };
    LOG.log(Level.WARNING, "{0} failed: {1}", method, failure.getMessage());
    return status.withDescription(failure.getMessage());
  }
}
