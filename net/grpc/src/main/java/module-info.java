import org.jspecify.annotations.NullMarked;

/// A gRPC server on a Unix socket, and the messages generated from `src/main/protobuf`.
@NullMarked
@SuppressWarnings("requires-transitive-automatic") // gRPC and Protobuf have no module descriptors
module io.lumeo.grpc {
  requires transitive com.google.protobuf;
  requires transitive io.grpc;
  requires io.grpc.netty.shaded;
  requires io.grpc.protobuf.lite;
  requires io.grpc.stub;
  requires io.lumeo.problem;
  requires static transitive org.jspecify;

  exports io.lumeo.grpc;
  exports io.lumeo.grpc.generated;
}
