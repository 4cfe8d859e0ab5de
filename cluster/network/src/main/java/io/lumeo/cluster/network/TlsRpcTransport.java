package io.lumeo.cluster.network;

import io.lumeo.cluster.protocol.ClusterRequest;
import io.lumeo.cluster.protocol.EventLoop;
import io.lumeo.cluster.protocol.RpcTransport;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import javax.net.ssl.SSLSocketFactory;

/// The real [RpcTransport]: one TLS connection to each address, made at the first call and again
/// after it breaks. Requests are pipelined, and replies come in any order.
///
/// Thread-safe.
public final class TlsRpcTransport implements RpcTransport, AutoCloseable {
  private final EventLoop loop;
  private final SSLSocketFactory tls;
  private final RevocationList revoked;
  private final Map<String, RpcClientConnection> clients = new HashMap<>();
  private boolean closed;

  public TlsRpcTransport(EventLoop loop, NodeCredentials credentials) {
    this.loop = loop;
    this.revoked = credentials.revoked();
    this.tls = FramedTlsConnection.tls(credentials.trustManager(), credentials.keyManager());
  }

  @Override
  @SuppressWarnings("unchecked") // the codec checks the type of a reply
  public <R extends Record> CompletableFuture<R> call(
      String address, ClusterRequest<R> request, Duration timeout) {
    return (CompletableFuture<R>) client(address).call(request, timeout);
  }

  /// Fetches the current software version of a node. Works between all versions.
  public CompletableFuture<RpcHandshake> handshake(String address, Duration timeout) {
    return client(address).handshake(timeout);
  }

  /// Closes all connections. Calls that wait, and later ones, fail with `UNREACHABLE`.
  @Override
  public void close() {
    List<RpcClientConnection> open;
    synchronized (this) {
      closed = true;
      open = List.copyOf(clients.values());
    }
    open.forEach(client -> client.fail(RpcClientConnection.STOPPING));
  }

  private synchronized RpcClientConnection client(String address) {
    var client = clients.get(address);
    if (client == null || client.hasFailed()) {
      client = new RpcClientConnection(loop, address, revoked);
      clients.put(address, client);
      if (closed) {
        client.fail(RpcClientConnection.STOPPING);
      } else {
        client.start(tls);
      }
    }
    return client;
  }
}
