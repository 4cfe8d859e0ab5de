package io.lumeo.nbd.server;

import io.lumeo.nbd.SocketAddressFormatter;
import io.lumeo.nbd.protocol.NbdChannel;
import io.lumeo.nbd.protocol.NbdError;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.security.cert.X509Certificate;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLPeerUnverifiedException;

/// Runs the TLS handshakes of one TCP listener. Thread-safe.
final class NbdTlsAcceptor {
  private static final System.Logger LOG = System.getLogger(NbdTlsAcceptor.class.getName());

  private final Supplier<SSLContext> contexts;
  private final boolean isRequired;
  private final FailureLogThrottle logThrottle = new FailureLogThrottle();

  /// Anyone can start a handshake, so handshakes get at most a quarter of the processors.
  private final Semaphore processors =
      new Semaphore(Math.max(1, Runtime.getRuntime().availableProcessors() / 4), true);

  NbdTlsAcceptor(Supplier<SSLContext> contexts, boolean isRequired) {
    this.contexts = contexts;
    this.isRequired = isRequired;
  }

  NbdTlsState initialState() {
    return isRequired ? NbdTlsState.REQUIRED : NbdTlsState.OFFERED;
  }

  /// Returns the client's trusted certificate; empty if it sent none.
  Optional<X509Certificate> accept(NbdChannel channel) throws IOException {
    var engine = contexts.get().createSSLEngine();
    engine.setUseClientMode(false);
    var parameters = engine.getSSLParameters();
    parameters.setWantClientAuth(true);
    // A finite-field group would let a client cause a hundred times the work.
    parameters.setNamedGroups(new String[] {"x25519", "secp256r1", "secp384r1", "secp521r1"});
    engine.setSSLParameters(parameters);
    try {
      channel.startTls(engine, task -> runLimited(task, channel));
    } catch (SSLException e) {
      logRefusal(channel, String.valueOf(e.getMessage()));
      // Closing with unread input resets the connection, and the client could lose the alert. The
      // handshake timeout ends this wait.
      channel.socket().shutdownOutput();
      Channels.newInputStream(channel.socket()).transferTo(OutputStream.nullOutputStream());
      throw e;
    }
    try {
      return Optional.of((X509Certificate) engine.getSession().getPeerCertificates()[0]);
    } catch (SSLPeerUnverifiedException _) {
      logRefusal(channel, "it has no certificate from this server's CA");
      return Optional.empty();
    }
  }

  /// An evicted connection uses no processor, so a flood cannot build a queue.
  private void runLimited(Runnable task, NbdChannel channel) {
    processors.acquireUninterruptibly();
    try {
      if (channel.socket().isOpen()) {
        task.run();
      }
    } finally {
      processors.release();
    }
  }

  private void logRefusal(NbdChannel channel, String reason) throws IOException {
    LOG.log(
        logThrottle.level(NbdError.EPERM, System.nanoTime()),
        "refused the NBD client {0}: {1}",
        SocketAddressFormatter.format(channel.socket().getRemoteAddress()),
        reason);
  }
}
