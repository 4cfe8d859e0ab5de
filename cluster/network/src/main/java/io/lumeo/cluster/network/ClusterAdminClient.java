package io.lumeo.cluster.network;

import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterRequest;
import io.lumeo.cluster.protocol.ClusterRequestSender;
import io.lumeo.cluster.protocol.MasterClient;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/// A blocking client of the masters, for commands and the server. Its directory holds credentials
/// and the file `masters`, with one address a line.
///
/// Thread-safe.
public final class ClusterAdminClient implements ClusterRequestSender, AutoCloseable {
  private static final String MASTERS = "masters";
  private static final Duration ATTEMPT_TIMEOUT = Duration.ofSeconds(5);
  private static final Duration TIMEOUT = Duration.ofSeconds(15);

  private final NodeCredentials credentials;
  private final List<String> masters;
  private final CompletableFuture<Record> ended = new CompletableFuture<>();
  private final Map<Object, CompletableFuture<?>> waiting = new ConcurrentHashMap<>();
  private final SerialEventLoop loop = new SerialEventLoop("cluster-client", this::failAll);
  private final TlsRpcTransport network;
  private final MasterClient client;

  private ClusterAdminClient(NodeCredentials credentials, List<String> masters) {
    this.credentials = credentials;
    this.masters = masters;
    this.network = new TlsRpcTransport(loop, credentials);
    this.client = new MasterClient(loop, network, masters);
  }

  /// Reads the directory; connects at the first call. A certificate that is due is renewed first,
  /// or in the background if that takes more than a few seconds.
  ///
  /// @throws IOException if the credentials or master addresses are missing or invalid
  public static ClusterAdminClient open(Path dir) throws IOException {
    var credentials = NodeCredentials.load(dir);
    var masters =
        new CredentialsDirectory(dir)
            .read(
                MASTERS,
                text -> text.lines().map(String::strip).filter(line -> !line.isEmpty()).toList());
    if (masters.isEmpty()) {
      throw new ClusterException(
          ClusterException.Code.INVALID,
          "%s lists no masters; add their addresses, one per line".formatted(dir.resolve(MASTERS)));
    }
    var opened = new ClusterAdminClient(credentials, masters);
    var renewal = CertificateRenewer.startRenewal(opened.loop, credentials, opened.client);
    if (credentials.isRenewalDue(credentials.now())) {
      // A short command would otherwise exit before the renewal ends, every time.
      renewal.completeOnTimeout(Ack.OK, ATTEMPT_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS).join();
    }
    return opened;
  }

  /// Opens a client with a node's certificate, for commands on that node's machine. The node itself
  /// renews the certificate.
  ///
  /// @throws IOException if the credentials are missing or damaged
  public static ClusterAdminClient ofNode(Path certificates, List<String> masters)
      throws IOException {
    return new ClusterAdminClient(NodeCredentials.load(certificates), masters);
  }

  /// Replaces the addresses of the masters in a directory.
  public static void setMasters(Path dir, List<String> masters) throws IOException {
    new CredentialsDirectory(dir).write(MASTERS, String.join("\n", masters) + "\n");
  }

  public NodeCredentials credentials() {
    return credentials;
  }

  /// The addresses that the directory named.
  public List<String> masters() {
    return masters;
  }

  /// Sends a request to the leader, retrying for about 15 s.
  ///
  /// @throws ClusterException the leader's error; after `UNREACHABLE` or `NOT_LEADER` the outcome
  ///   of a change is unknown
  /// @throws InterruptedIOException if the thread is interrupted
  @Override
  public <R extends Record> R call(ClusterRequest<R> request) throws IOException {
    return call(request, ATTEMPT_TIMEOUT, TIMEOUT);
  }

  /// Sends a request to the leader with custom timeouts.
  ///
  /// @param attemptTimeout how long to wait for one master
  /// @throws IOException if the request fails or times out, or the thread is interrupted
  public <R extends Record> R call(
      ClusterRequest<R> request, Duration attemptTimeout, Duration timeout) throws IOException {
    return await(() -> client.call(request, attemptTimeout, timeout));
  }

  /// Sends a request to one node, without retries.
  ///
  /// @throws IOException if the request fails or times out, or the thread is interrupted
  @Override
  public <R extends Record> R call(String address, ClusterRequest<R> request, Duration timeout)
      throws IOException {
    return await(() -> network.call(address, request, timeout));
  }

  /// Fetches the software version of one node.
  ///
  /// @throws IOException if the node is unreachable or the thread is interrupted
  public RpcHandshake handshake(String address, Duration timeout) throws IOException {
    return await(() -> network.handshake(address, timeout));
  }

  /// Ends the connections; calls that wait fail.
  @Override
  public void close() {
    failAll(
        new ClusterException(ClusterException.Code.UNREACHABLE, "the cluster client is closed"));
    loop.close();
    network.close();
  }

  private <R extends Record> R await(Supplier<CompletableFuture<R>> call) throws IOException {
    requireUsableCertificate();
    var result = new CompletableFuture<R>();
    var key = new Object();
    waiting.put(key, result);
    try {
      if (ended.isDone()) {
        ended.get();
      }
      loop.execute(
          () -> loop.onComplete(call.get(), result::complete, result::completeExceptionally));
      return result.get();
    } catch (ExecutionException e) {
      throw ClusterException.of(e);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted while waiting for the cluster");
    } finally {
      waiting.remove(key);
    }
  }

  /// Reads an expired certificate again, so that a server needs no restart after it is replaced.
  private void requireUsableCertificate() throws IOException {
    ClusterTrustManager.requireClockSet(credentials.now());
    if (credentials.isExpired()) {
      credentials.reload();
    }
    var error = credentials.expiryError();
    if (error.isPresent()) {
      throw error.get();
    }
  }

  private void failAll(Throwable cause) {
    ended.completeExceptionally(cause);
    waiting.values().forEach(result -> result.completeExceptionally(cause));
  }
}
