package io.lumeo.cluster.network;

import io.lumeo.cluster.protocol.Done;
import io.lumeo.cluster.protocol.EventLoop;
import io.lumeo.cluster.protocol.JoinRequest;
import io.lumeo.cluster.protocol.MasterClient;
import io.lumeo.cluster.protocol.Network;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/// Keeps a node's certificate young: once it is a month old, asks a master for a new one with a new
/// key. Connections that are open stay.
public final class CertificateRenewal {
  private static final System.Logger LOG = System.getLogger(CertificateRenewal.class.getName());
  private static final Duration PERIOD = Duration.ofHours(1);
  private static final Duration ATTEMPT = Duration.ofSeconds(10);
  private static final Duration TIMEOUT = Duration.ofMinutes(1);

  private final EventLoop loop;
  private final Credentials credentials;
  private final MasterClient masters;

  private CertificateRenewal(EventLoop loop, Credentials credentials, MasterClient masters) {
    this.loop = loop;
    this.credentials = credentials;
    this.masters = masters;
  }

  /// Looks now and then every hour, for as long as the loop runs.
  ///
  /// @param masters their addresses, at least one
  public static void start(
      EventLoop loop, Network network, Credentials credentials, List<String> masters) {
    start(loop, credentials, new MasterClient(loop, network, masters));
  }

  static void start(EventLoop loop, Credentials credentials, MasterClient masters) {
    loop.execute(new CertificateRenewal(loop, credentials, masters)::look);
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
        .call(new JoinRequest.Reissue(Pem.of(keys.getPublic())), ATTEMPT, TIMEOUT)
        .thenCompose(issued ->
            loop.blocking(() -> {
              credentials.renew(keys.getPrivate(), issued);
              return Done.DONE;
            }));
  }
}
