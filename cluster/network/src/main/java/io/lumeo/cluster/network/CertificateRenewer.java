package io.lumeo.cluster.network;

import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.ClusterAdminRequest;
import io.lumeo.cluster.protocol.EventLoop;
import io.lumeo.cluster.protocol.JoinRequest;
import io.lumeo.cluster.protocol.MasterClient;
import io.lumeo.cluster.protocol.RpcTransport;
import io.lumeo.cluster.protocol.status.EnrolledPeer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/// Keeps a node's [NodeCredentials] current. It renews the certificate and key after a month,
/// without affecting open connections, and polls for revocations.
public final class CertificateRenewer {
  private static final System.Logger LOG = System.getLogger(CertificateRenewer.class.getName());
  private static final Duration PERIOD = Duration.ofHours(1);
  private static final Duration ATTEMPT_TIMEOUT = Duration.ofSeconds(10);
  private static final Duration TIMEOUT = Duration.ofMinutes(1);
  private static final Duration FETCH_PERIOD = Duration.ofSeconds(1);
  private static final Duration FETCH_ATTEMPT = Duration.ofSeconds(3);

  private final EventLoop loop;
  private final NodeCredentials credentials;
  private final MasterClient masters;

  /// The digest of the last revocation list that was saved.
  private long digest = -1;

  private CertificateRenewer(EventLoop loop, NodeCredentials credentials, MasterClient masters) {
    this.loop = loop;
    this.credentials = credentials;
    this.masters = masters;
  }

  /// Checks the certificate hourly and polls for revocations every second while the loop runs.
  ///
  /// @param masters at least one master address
  public static void start(
      EventLoop loop, RpcTransport network, NodeCredentials credentials, List<String> masters) {
    var renewer =
        new CertificateRenewer(loop, credentials, new MasterClient(loop, network, masters));
    loop.execute(renewer::renewIfDue);
    loop.execute(renewer::fetchRevocations);
  }

  /// Starts renewal only, for a process that serves no requests.
  static void startRenewal(EventLoop loop, NodeCredentials credentials, MasterClient masters) {
    loop.execute(new CertificateRenewer(loop, credentials, masters)::renewIfDue);
  }

  /// A list that could not be saved is fetched again. Heartbeats already report unreachable
  /// masters.
  private void fetchRevocations() {
    var request = new ClusterAdminRequest.ListEnrolledPeers(digest);
    loop.onComplete(
        masters.call(request, FETCH_ATTEMPT, Duration.ZERO).thenCompose(this::applyRevocations),
        _ -> loop.schedule(FETCH_PERIOD, this::fetchRevocations),
        failure -> {
          LOG.log(System.Logger.Level.DEBUG, "cannot fetch the revocation list", failure);
          loop.schedule(FETCH_PERIOD, this::fetchRevocations);
        });
  }

  private CompletableFuture<Ack> applyRevocations(ClusterAdminRequest.EnrolledPeerList reply) {
    masters.updateAddresses(reply.masters());
    if (reply.enrolled().isEmpty()) {
      return CompletableFuture.completedFuture(Ack.OK);
    }
    credentials.revoked().add(reply.enrolled());
    return loop.runBlocking(
            () -> {
              credentials.revoked().save();
              return Ack.OK;
            })
        .thenApply(done -> {
          digest = EnrolledPeer.digest(reply.enrolled());
          return done;
        });
  }

  private void renewIfDue() {
    loop.schedule(PERIOD, this::renewIfDue);
    if (credentials.isRenewalDue(loop.now())) {
      loop.onComplete(
          renew(loop, credentials, masters),
          _ ->
              LOG.log(
                  System.Logger.Level.INFO,
                  "renewed the certificate; it expires at " + credentials.expires()),
          failure ->
              LOG.log(
                  System.Logger.Level.WARNING,
                  "cannot renew the certificate, which expires at %s: %s; retrying in an hour"
                      .formatted(credentials.expires(), failure.getMessage())));
    }
  }

  static CompletableFuture<Ack> renew(
      EventLoop loop, NodeCredentials credentials, MasterClient masters) {
    var keys = PemCodec.newKeyPair();
    return masters
        .call(
            new JoinRequest.RenewCertificate(
                PemCodec.of(keys.getPublic()), credentials.subject().revocations()),
            ATTEMPT_TIMEOUT,
            TIMEOUT)
        .thenCompose(issued ->
            loop.runBlocking(() -> {
              credentials.renew(keys.getPrivate(), issued);
              return Ack.OK;
            }));
  }
}
