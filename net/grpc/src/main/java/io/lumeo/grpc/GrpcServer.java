package io.lumeo.grpc;

import io.grpc.Server;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.netty.shaded.io.netty.channel.ChannelOption;
import io.grpc.netty.shaded.io.netty.channel.EventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.MultiThreadIoEventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.nio.NioIoHandler;
import io.grpc.netty.shaded.io.netty.channel.socket.nio.NioServerDomainSocketChannel;
import java.io.IOException;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;

/// A gRPC server on a Unix socket. The socket's permissions are its only access control.
public final class GrpcServer implements AutoCloseable {
  private static final Duration STOP_GRACE = Duration.ofSeconds(20);

  private final EventLoopGroup loop = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());

  /// Handlers wait for other programs, which would block the carrier of a virtual thread.
  private final ExecutorService handlers =
      Executors.newCachedThreadPool(Thread.ofPlatform().daemon().name("grpc-", 1).factory());

  private final Server server;

  private GrpcServer(Path socket, List<GrpcService> services) {
    var builder =
        NettyServerBuilder.forAddress(UnixDomainSocketAddress.of(socket))
            .channelType(NioServerDomainSocketChannel.class)
            .bossEventLoopGroup(loop)
            .workerEventLoopGroup(loop)
            .withChildOption(ChannelOption.SO_KEEPALIVE, null)
            .executor(handlers);
    services.forEach(service -> builder.addService(service.definition()));
    server = builder.build();
  }

  /// Starts listening.
  ///
  /// @param socket must not exist
  public static GrpcServer start(Path socket, List<GrpcService> services) throws IOException {
    var started = new GrpcServer(socket, services);
    try {
      started.server.start();
      // The first connection loads many classes, and containerd allows a second for its handshake.
      try (var first = SocketChannel.open(UnixDomainSocketAddress.of(socket))) {
        first.read(ByteBuffer.allocate(1));
      }
      return started;
    } catch (IOException e) {
      started.close();
      throw e;
    }
  }

  /// Stops listening, and gives running calls some time to finish.
  @Override
  public void close() {
    try {
      server.shutdown().awaitTermination(STOP_GRACE.toSeconds(), TimeUnit.SECONDS);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
    server.shutdownNow();
    handlers.shutdown();
    var _ = loop.shutdownGracefully(0, 0, TimeUnit.SECONDS);
  }
}
