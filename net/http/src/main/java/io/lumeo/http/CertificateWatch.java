package io.lumeo.http;

import io.helidon.common.tls.Tls;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/// Reloads certificates when their files change, without a restart. The old ones stay in use until
/// chain and key match again.
final class CertificateWatch implements AutoCloseable {
  private static final Logger LOG = System.getLogger(CertificateWatch.class.getName());
  private static final Duration EVERY = Duration.ofSeconds(2);

  private final Certificates certificates;
  private final Consumer<Tls> use;
  private final CountDownLatch closed = new CountDownLatch(1);
  private List<FileTime> used;

  /// @param use receives each reloaded TLS configuration
  CertificateWatch(Certificates certificates, Consumer<Tls> use) throws IOException {
    this.certificates = certificates;
    this.use = use;
    this.used = certificates.changedAt();
    Thread.ofVirtual().name("certificates").start(this::watch);
  }

  private void watch() {
    try {
      while (!closed.await(EVERY.toMillis(), TimeUnit.MILLISECONDS)) {
        look();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void look() {
    try {
      var now = certificates.changedAt();
      if (!now.equals(used)) {
        used = now; // log each error only once
        use.accept(certificates.read());
        LOG.log(Level.INFO, "reloaded the certificate from {0}", certificates.chain());
      }
    } catch (IOException | RuntimeException e) {
      LOG.log(Level.WARNING, "cannot reload the certificate; keeping the previous one", e);
    }
  }

  @Override
  public void close() {
    closed.countDown();
  }
}
