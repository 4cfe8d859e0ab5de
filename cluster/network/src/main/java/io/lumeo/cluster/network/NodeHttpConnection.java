package io.lumeo.cluster.network;

import io.lumeo.cluster.protocol.PeerIdentity;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.Socket;
import java.nio.channels.Channels;

/// A connection to a node's port that does not speak the cluster's protocol, and is taken for HTTP.
///
/// @param peer anonymous, unless the client has shown a certificate of the cluster
/// @param socket what lies beneath TLS: for addresses and timeouts, and to end the connection
public record NodeHttpConnection(
    PeerIdentity peer, Socket socket, InputStream input, OutputStream output) {
  /// Serves such connections.
  @FunctionalInterface
  public interface Server {
    /// Serves a connection, on that connection's own thread. The connection is closed when this
    /// returns.
    void serve(NodeHttpConnection connection) throws IOException;
  }

  /// Wraps a socket without TLS.
  static NodeHttpConnection plain(NodeSocket socket) {
    return new NodeHttpConnection(
        anonymousPeer(socket.socket()),
        socket.socket(),
        Channels.newInputStream(socket),
        new BufferedOutputStream(Channels.newOutputStream(socket)));
  }

  static PeerIdentity anonymousPeer(Socket socket) {
    return new PeerIdentity(PeerIdentity.Role.ANONYMOUS, socket.getInetAddress().getHostAddress());
  }
}
