package io.lumeo.cluster.network;

import io.lumeo.cluster.protocol.AdminRequest;
import io.lumeo.cluster.protocol.Done;
import io.lumeo.cluster.protocol.EventLoop;
import io.lumeo.cluster.protocol.JoinRequest;
import io.lumeo.cluster.protocol.MasterClient;
import io.lumeo.cluster.protocol.Network;
import io.lumeo.cluster.protocol.status.Enrolled;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/// Keeps a node's [Credentials] current. It renews the certificate and key after a month, without
/// affecting open connections, and polls for revocations.
public final class CertificateUpkeep {
  private static final System.Logger LOG = System.getLogger(CertificateUpkeep.class.getName());
  private static final Duration PERIOD = Duration.ofHours(1);
  private static final Duration ATTEMPT = Duration.ofSeconds(10);
  private static final Duration TIMEOUT = Duration.ofMinutes(1);
  private static final Duration FETCH_PERIOD = Duration.ofSeconds(1);
  private static final Duration FETCH_ATTEMPT = Duration.ofSeconds(3);

  private final EventLoop loop;
  private final Credentials credentials;
  private final MasterClient masters;

  /// The digest of the last revocation list that was saved.
  private long digest = -1;

  private CertificateUpkeep(EventLoop loop, Credentials credentials, MasterClient masters) {
    this.loop = loop;
    this.credentials = credentials;
    this.masters = masters;
  }

  /// Checks the certificate hourly and polls for revocations every second while the loop runs.
  ///
  /// @param masters at least one master address
  public static void start(
      EventLoop loop, Network network, Credentials credentials, List<String> masters) {
    var upkeep = new CertificateUpkeep(loop, credentials, new MasterClient(loop, network, masters));
    loop.execute(upkeep::look);
    loop.execute(upkeep::fetchRevocations);
  }

  /// Starts renewal only, for a process that serves no requests.
  static void startRenewal(EventLoop loop, Credentials credentials, MasterClient masters) {
    loop.execute(new CertificateUpkeep(loop, credentials, masters)::look);
  }

  /// A list that could not be saved is fetched again. Heartbeats already report unreachable
  /// masters.
  private void fetchRevocations() {
    var request = new AdminRequest.ListEnrolled(digest);
    loop.when(
        masters.call(request, FETCH_ATTEMPT, Duration.ZERO).thenCompose(this::take),
        _ -> loop.schedule(FETCH_PERIOD, this::fetchRevocations),
        failure -> {
          LOG.log(System.Logger.Level.DEBUG, "cannot fetch the revocation list", failure);
          loop.schedule(FETCH_PERIOD, this::fetchRevocations);
        });
  }

  private CompletableFuture<Done> take(AdminRequest.Enrollments news) {
    masters.update(news.masters());
    if (news.enrolled().isEmpty()) {
      return CompletableFuture.completedFuture(Done.DONE);
    }
    credentials.revoked().add(news.enrolled());
    return loop.blocking(
            () -> {
              credentials.revoked().save();
              return Done.DONE;
            })
        .thenApply(done -> {
          digest = Enrolled.digest(news.enrolled());
          return done;
        });
  }

  private void look() {
    loop.schedule(PERIOD, this::look);
    if (credentials.isDue(loop.now())) {
      loop.when(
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

  static CompletableFuture<Done> renew(
      EventLoop loop, Credentials credentials, MasterClient masters) {
    var keys = Pem.newKeyPair();
    return masters
        .call(
            new JoinRequest.Reissue(Pem.of(keys.getPublic()), credentials.subject().revocations()),
            ATTEMPT,
            TIMEOUT)
        .thenCompose(issued ->
            loop.blocking(() -> {
              credentials.renew(keys.getPrivate(), issued);
              return Done.DONE;
            }));
  }
}
