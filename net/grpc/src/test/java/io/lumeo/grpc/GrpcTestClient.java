package io.lumeo.grpc;

import com.google.protobuf.Empty;
import com.google.protobuf.MessageLite;
import io.grpc.CallOptions;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.shaded.io.netty.channel.ChannelOption;
import io.grpc.netty.shaded.io.netty.channel.EventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.MultiThreadIoEventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.nio.NioIoHandler;
import io.grpc.netty.shaded.io.netty.channel.socket.nio.NioDomainSocketChannel;
import io.grpc.protobuf.lite.ProtoLiteUtils;
import io.grpc.stub.ClientCalls;
import java.net.UnixDomainSocketAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/// A blocking gRPC client on a Unix socket. It waits for a server that is restarting.
public final class GrpcTestClient implements AutoCloseable {
  private final EventLoopGroup loop = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
  private final ManagedChannel channel;

  public GrpcTestClient(Path socket) {
    channel =
        NettyChannelBuilder.forAddress(UnixDomainSocketAddress.of(socket))
            .channelType(NioDomainSocketChannel.class, UnixDomainSocketAddress.class)
            .eventLoopGroup(loop)
            .withOption(ChannelOption.SO_KEEPALIVE, null)
            .overrideAuthority("localhost")
            .usePlaintext()
            .build();
  }

  /// Calls a method such as `csi.v1.Node/NodeStageVolume`, and ignores its response.
  public void call(String method, MessageLite request) {
    call(method, request, Empty.getDefaultInstance());
  }

  public <R extends MessageLite> R call(String method, MessageLite request, R prototype) {
    return stream(method, request, prototype).getFirst();
  }

  public <R extends MessageLite> List<R> stream(String method, MessageLite request, R prototype) {
    var descriptor =
        MethodDescriptor.newBuilder(
                ProtoLiteUtils.marshaller(request), ProtoLiteUtils.marshaller(prototype))
            .setType(MethodType.SERVER_STREAMING)
            .setFullMethodName(method)
            .build();
    var options = CallOptions.DEFAULT.withWaitForReady().withDeadlineAfter(5, TimeUnit.MINUTES);
    var responses = new ArrayList<R>();
    ClientCalls.blockingServerStreamingCall(channel, descriptor, options, request)
        .forEachRemaining(responses::add);
    return responses;
  }

  @Override
  public void close() {
    channel.shutdownNow();
    var _ = loop.shutdownGracefully(0, 1, TimeUnit.SECONDS);
  }
}
