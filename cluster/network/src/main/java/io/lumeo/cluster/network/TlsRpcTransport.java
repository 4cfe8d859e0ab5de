package io.lumeo.cluster.network;

import io.lumeo.cluster.protocol.ClusterRequest;
import io.lumeo.cluster.protocol.EventLoop;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.cluster.protocol.RpcTransport;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/// The real [RpcTransport]: one TLS connection to each address and another for [#bulk] requests,
/// each made at the first call and again after it breaks. Requests are pipelined, and replies come
/// in any order.
///
/// Thread-safe.
public final class TlsRpcTransport implements RpcTransport, AutoCloseable {
  /// A leader probes every node in turn, and must not keep a second connection to each.
  private static final Duration BULK_IDLE_TIME = Duration.ofMinutes(1);

  /// BoringSSL never changes the key of a connection, and RFC 8446, section 5.5, advises a new one
  /// before about 360 GiB.
  private static final long BYTES_PER_KEY = 128L << 30;

  private final EventLoop loop;
  private final TlsEngineFactory tls;
  private final RevocationList revoked;
  private final long bytesPerKey;
  private final Map<String, RpcClientConnection> clients = new HashMap<>();
  private final Map<String, RpcClientConnection> bulkClients = new HashMap<>();
  private final RpcTransport bulk = new BulkTransport();
  private boolean closed;

  public TlsRpcTransport(EventLoop loop, NodeCredentials credentials) {
    this(loop, credentials, BYTES_PER_KEY);
  }

  /// @param bytesPerKey the traffic after which a connection is replaced
  TlsRpcTransport(EventLoop loop, NodeCredentials credentials, long bytesPerKey) {
    this(
        loop,
        credentials,
        TlsEngineFactory.client(credentials.trustManager(), credentials.keyManager()),
        bytesPerKey);
  }

  private TlsRpcTransport(
      EventLoop loop, NodeCredentials credentials, TlsEngineFactory tls, long bytesPerKey) {
    this.loop = loop;
    this.revoked = credentials.revoked();
    this.tls = tls;
    this.bytesPerKey = bytesPerKey;
  }

  /// Creates a transport that authenticates the masters, but presents no certificate.
  static TlsRpcTransport anonymous(EventLoop loop, NodeCredentials credentials) {
    return new TlsRpcTransport(
        loop,
        credentials,
        TlsEngineFactory.client(credentials.trustManager(PeerIdentity.Role.MASTER), null),
        BYTES_PER_KEY);
  }

  @Override
  @SuppressWarnings("unchecked") // the codec checks the type of a reply
  public <R extends Record> CompletableFuture<R> call(
      String address, ClusterRequest<R> request, Duration timeout) {
    return (CompletableFuture<R>) client(clients, address).call(request, timeout);
  }

  @Override
  public RpcTransport bulk() {
    return bulk;
  }

  /// Fetches the current software version of a node. Works between all versions.
  public CompletableFuture<RpcHandshake> handshake(String address, Duration timeout) {
    return client(clients, address).handshake(timeout);
  }

  /// Closes all connections. Calls that wait, and later ones, fail with `UNREACHABLE`.
  @Override
  public void close() {
    List<RpcClientConnection> open;
    synchronized (this) {
      closed = true;
      open = Stream.concat(clients.values().stream(), bulkClients.values().stream()).toList();
    }
    open.forEach(client -> client.fail(RpcClientConnection.STOPPING));
  }

  private synchronized RpcClientConnection client(
      Map<String, RpcClientConnection> pool, String address) {
    var client = pool.get(address);
    if (client == null || client.closeIfKeyIsExhausted(bytesPerKey)) {
      bulkClients.values().removeIf(other -> other.closeIfIdle(BULK_IDLE_TIME));
      client = new RpcClientConnection(loop, address, revoked);
      pool.put(address, client);
      if (closed) {
        client.fail(RpcClientConnection.STOPPING);
      } else {
        client.start(tls);
      }
    }
    return client;
  }

  private final class BulkTransport implements RpcTransport {
    @Override
    @SuppressWarnings("unchecked") // the codec checks the type of a reply
    public <R extends Record> CompletableFuture<R> call(
        String address, ClusterRequest<R> request, Duration timeout) {
      return (CompletableFuture<R>) client(bulkClients, address).call(request, timeout);
    }
  }
}
