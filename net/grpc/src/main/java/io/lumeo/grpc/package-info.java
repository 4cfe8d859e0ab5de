/// A gRPC server on a Unix socket, for the container plug-ins.
///
/// Start with [GrpcServer] and [GrpcService].
package io.lumeo.grpc;
