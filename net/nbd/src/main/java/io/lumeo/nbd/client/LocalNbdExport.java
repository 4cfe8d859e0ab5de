package io.lumeo.nbd.client;

import io.lumeo.block.StorageException;
import io.lumeo.block.linux.ChannelDescriptors;
import io.lumeo.nbd.protocol.NbdChannel;
import java.io.Closeable;
import java.io.IOException;
import java.net.StandardSocketOptions;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/// An export on a Unix socket whose directory may belong to another user. Each connection is
/// verified before anything is sent, because that user can redirect the socket to a server that
/// only the caller may use.
///
/// @param owner the user who must be serving it; null for any
public record LocalNbdExport(Path socket, String name, @Nullable String owner) {
  private static final int SEND_BUFFER_BYTES = 1 << 20;

  /// A connection in the transmission phase. The kernel keeps its own reference when it is closed.
  ///
  /// @param flags the transmission flags
  public record NegotiatedSocket(SocketChannel channel, long sizeBytes, int flags)
      implements Closeable {
    /// The socket's descriptor, until it is closed.
    public int descriptor() {
      return ChannelDescriptors.of(channel);
    }

    @Override
    public void close() throws IOException {
      channel.close();
    }
  }

  private interface Negotiation<T> {
    T run(NbdChannel channel) throws IOException;
  }

  /// Connects a client in this process.
  ///
  /// @throws StorageException.Denied if another user serves the socket
  /// @throws StorageException.NotFound if the server has no such export
  public NbdClient connect() throws IOException {
    return open(channel ->
        NbdClient.start(
            channel,
            UnixDomainSocketAddress.of(socket),
            name,
            NbdClientHandshake.negotiateLocal(channel, name, false)));
  }

  /// Creates a connection for the kernel's client.
  ///
  /// @throws IOException as for [#connect]
  public NegotiatedSocket connectForKernel() throws IOException {
    return open(channel -> {
      channel.socket().setOption(StandardSocketOptions.SO_SNDBUF, SEND_BUFFER_BYTES);
      var negotiated = NbdClientHandshake.negotiateLocal(channel, name, true);
      return new NegotiatedSocket(channel.socket(), negotiated.sizeBytes(), negotiated.flags());
    });
  }

  private <T> T open(Negotiation<T> negotiation) throws IOException {
    var address = UnixDomainSocketAddress.of(socket);
    var channel = NbdClient.open(address);
    try {
      NbdClient.requireOwner(channel, address, owner);
      return negotiation.run(channel);
    } catch (IOException | RuntimeException e) {
      channel.close();
      throw e;
    }
  }
}
