package io.lumeo.cluster.node;

import io.lumeo.cluster.protocol.Request;
import io.lumeo.cluster.protocol.Service;

/// Times the requests that a node answers, in milliseconds, and counts the bytes that it reads and
/// writes for them. For use on the event loop.
final class MeteredService implements Service {
  private final EventLoop loop;
  private final Service service;
  private final Meter latency;
  private final Meter ioLatency;
  private final Meter readBytes;
  private final Meter writtenBytes;

  MeteredService(EventLoop loop, Service service) {
    this.loop = loop;
    this.service = service;
    latency = new Meter(loop::nanos);
    ioLatency = new Meter(loop::nanos);
    readBytes = new Meter(loop::nanos);
    writtenBytes = new Meter(loop::nanos);
  }

  @Override
  public CompletableFuture<? extends Record> handle(Peer from, Request<?> request) {
    long startNanos = loop.nanos();
    var reply = service.handle(from, request);
    var _ = reply.thenRun(() -> answered(request, (loop.nanos() - startNanos) / 1e6));
    return reply;
  }

  /// Of all requests but reads, writes and flushes.
  Meter latency() {
    return latency;
  }

  Meter ioLatency() {
    return ioLatency;
  }

  Meter readBytes() {
    return readBytes;
  }

  Meter writtenBytes() {
    return writtenBytes;
  }

  private void answered(Request<?> request, double millis) {
    switch (request) {
      case DatanodeRequest.Read read -> {
        ioLatency.add(millis);
        readBytes.add(read.lengthBytes());
      }
      case DatanodeRequest.Write write -> {
        ioLatency.add(millis);
        writtenBytes.add((double) write.data().byteSize());
      }
      case DatanodeRequest.Flush _, DatanodeRequest.Zero _ -> ioLatency.add(millis);
      default -> latency.add(millis);
    }
  }
}
