package io.lumeo.cluster.network;

import io.lumeo.certificates.PemCodec;
import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.ClusterAdminRequest;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.EventLoop;
import io.lumeo.cluster.protocol.JoinRequest;
import io.lumeo.cluster.protocol.MasterClient;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.cluster.protocol.RpcTransport;
import io.lumeo.cluster.protocol.status.EnrolledPeer;
import java.security.KeyPair;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/// Keeps a node's [NodeCredentials] current. It renews the certificate and key after a month,
/// without affecting open connections, reports its expiry to the leader, and polls for revocations.
///
/// A master replaces an expired certificate itself. A datanode or gateway asks for approval.
public final class CertificateRenewer {
  private static final System.Logger LOG = System.getLogger(CertificateRenewer.class.getName());
  private static final Duration CHECK_PERIOD = Duration.ofSeconds(1);

  /// Limits the renewals of a node whose clock disagrees with the leader's.
  private static final Duration RENEWAL_PAUSE = Duration.ofMinutes(10);

  private static final Duration REPORT_PERIOD = Duration.ofMinutes(1);
  private static final Duration ATTEMPT_TIMEOUT = Duration.ofSeconds(10);
  private static final Duration TIMEOUT = Duration.ofSeconds(15);
  private static final Duration FETCH_PERIOD = Duration.ofSeconds(1);
  private static final Duration FETCH_ATTEMPT = Duration.ofSeconds(3);

  private final EventLoop loop;
  private final NodeCredentials credentials;
  private final MasterClient masters;

  /// The digest of the last revocation list that was saved.
  private long digest = -1;

  private long nextRenewalNanos;
  private String lastFailure = "";

  /// The key that awaits approval. It is never stored, so a copy of the directory cannot use the
  /// approval.
  private @Nullable KeyPair pendingKeys;

  private CertificateRenewer(EventLoop loop, NodeCredentials credentials, MasterClient masters) {
    this.loop = loop;
    this.credentials = credentials;
    this.masters = masters;
    this.nextRenewalNanos = loop.nanos();
  }

  /// Checks the certificate and polls for revocations every second while the loop runs.
  ///
  /// @param masters at least one master address
  public static void start(
      EventLoop loop, RpcTransport network, NodeCredentials credentials, List<String> masters) {
    var renewer =
        new CertificateRenewer(loop, credentials, new MasterClient(loop, network, masters));
    var _ = renewer.startChecks();
    loop.execute(renewer::fetchRevocations);
  }

  /// Starts renewal only, for a process that serves no requests.
  ///
  /// @return completes when the first check has ended, successfully or not
  static CompletableFuture<Ack> startRenewal(
      EventLoop loop, NodeCredentials credentials, MasterClient masters) {
    return new CertificateRenewer(loop, credentials, masters).startChecks();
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

  private CompletableFuture<Ack> startChecks() {
    var first = new CompletableFuture<Ack>();
    loop.execute(() ->
        check(() -> {
          first.complete(Ack.OK);
          reportPeriodically();
        }));
    return first;
  }

  /// Runs often, because the wall clock may jump at any time.
  private void check(Runnable afterwards) {
    Runnable next =
        () -> {
          loop.schedule(CHECK_PERIOD, () -> check(() -> {}));
          afterwards.run();
        };
    var renewal = renewIfDue();
    if (renewal.isEmpty()) {
      next.run();
      return;
    }
    loop.onComplete(
        renewal.get(),
        _ -> {
          LOG.log(
              System.Logger.Level.INFO,
              "renewed the certificate; it expires at " + credentials.expires());
          pendingKeys = null;
          lastFailure = "";
          report(next);
        },
        failure -> {
          warnOnce(failure);
          next.run();
        });
  }

  private Optional<CompletableFuture<Ack>> renewIfDue() {
    var role = credentials.peer().role();
    if (role == PeerIdentity.Role.MASTER && credentials.isExpiring()) {
      return Optional.of(
          loop.runBlocking(() -> {
            CertificateAuthority.load(credentials.directory()).renewIfExpiring(credentials);
            return Ack.OK;
          }));
    }
    if (credentials.isExpired()) {
      return role == PeerIdentity.Role.ADMIN ? Optional.empty() : Optional.of(requestApproval());
    }
    if (!credentials.isRenewalDue(credentials.now()) || loop.nanos() - nextRenewalNanos < 0) {
      return Optional.empty();
    }
    nextRenewalNanos = loop.nanos() + RENEWAL_PAUSE.toNanos();
    return Optional.of(renew(loop, credentials, masters));
  }

  /// Closes its connections at once, because a master allows only a few without a certificate.
  private CompletableFuture<Ack> requestApproval() {
    var keys = Objects.requireNonNullElseGet(pendingKeys, PemCodec::newKeyPair);
    pendingKeys = keys;
    var network = TlsRpcTransport.anonymous(loop, credentials);
    return new MasterClient(loop, network, masters.addresses())
        .call(credentials.expiredRenewalRequest(keys.getPublic()), FETCH_ATTEMPT, TIMEOUT)
        .whenComplete((_, _) -> network.close())
        .thenCompose(issued -> store(loop, credentials, keys, issued));
  }

  private void warnOnce(ClusterException failure) {
    var message =
        "cannot renew the certificate, which %s at %s: %s"
            .formatted(
                credentials.isExpired() ? "expired" : "expires",
                credentials.expires(),
                failure.getMessage());
    if (!message.equals(lastFailure)) {
      LOG.log(System.Logger.Level.WARNING, message);
    }
    lastFailure = message;
  }

  private void reportPeriodically() {
    report(() -> loop.schedule(REPORT_PERIOD, this::reportPeriodically));
  }

  /// A failure is harmless, because the report is repeated.
  private void report(Runnable afterwards) {
    if (credentials.isExpired()) {
      afterwards.run();
      return;
    }
    var report =
        new ClusterAdminRequest.ReportCertificate(credentials.peer(), credentials.expires());
    loop.onComplete(
        masters.call(report, ATTEMPT_TIMEOUT, TIMEOUT),
        _ -> afterwards.run(),
        failure -> {
          LOG.log(System.Logger.Level.DEBUG, "cannot report the certificate", failure);
          afterwards.run();
        });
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
        .thenCompose(issued -> store(loop, credentials, keys, issued));
  }

  private static CompletableFuture<Ack> store(
      EventLoop loop,
      NodeCredentials credentials,
      KeyPair keys,
      JoinRequest.CertificateReply issued) {
    return loop.runBlocking(() -> {
      credentials.renew(keys.getPrivate(), issued);
      return Ack.OK;
    });
  }
}
