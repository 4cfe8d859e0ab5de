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

/// Keeps a node's [Credentials] current. Once its certificate is a month old, it asks a master for
/// a new one with a new key; connections that are open stay. And it fetches the revocations.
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

  /// Of the last list of the masters that is saved here.
  private long digest = -1;

  private CertificateUpkeep(EventLoop loop, Credentials credentials, MasterClient masters) {
    this.loop = loop;
    this.credentials = credentials;
    this.masters = masters;
  }

  /// Looks at the certificate every hour, and for revocations every second, while the loop runs.
  ///
  /// @param masters their addresses, at least one
  public static void start(
      EventLoop loop, Network network, Credentials credentials, List<String> masters) {
    var upkeep = new CertificateUpkeep(loop, credentials, new MasterClient(loop, network, masters));
    loop.execute(upkeep::look);
    loop.execute(upkeep::fetchRevocations);
  }

  /// For a process that takes no requests.
  static void startRenewal(EventLoop loop, Credentials credentials, MasterClient masters) {
    loop.execute(new CertificateUpkeep(loop, credentials, masters)::look);
  }

  /// What could not be saved is fetched again. Heartbeats tell when the masters are away.
  private void fetchRevocations() {
    var request = new AdminRequest.ListEnrolled(digest);
    loop.when(
        masters.call(request, FETCH_ATTEMPT, Duration.ZERO).thenCompose(this::take),
        _ -> loop.schedule(FETCH_PERIOD, this::fetchRevocations),
        failure -> {
          LOG.log(System.Logger.Level.DEBUG, "the revocations were not fetched", failure);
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
                  "the certificate is renewed until " + credentials.expires()),
          failure ->
              LOG.log(
                  System.Logger.Level.WARNING,
                  "the certificate, which ends at %s, was not renewed: %s; trying again in an hour"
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
