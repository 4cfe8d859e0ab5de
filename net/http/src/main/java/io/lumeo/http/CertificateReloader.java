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
final class CertificateReloader implements AutoCloseable {
  private static final Logger LOG = System.getLogger(CertificateReloader.class.getName());
  private static final Duration POLL_INTERVAL = Duration.ofSeconds(2);

  private final TlsCertificateFiles certificates;
  private final Consumer<Tls> onReload;
  private final CountDownLatch closed = new CountDownLatch(1);
  private List<FileTime> loadedTimes;

  /// @param onReload receives each reloaded TLS configuration
  CertificateReloader(TlsCertificateFiles certificates, Consumer<Tls> onReload) throws IOException {
    this.certificates = certificates;
    this.onReload = onReload;
    this.loadedTimes = certificates.modificationTimes();
    Thread.ofPlatform().daemon().name("certificates").start(this::run);
  }

  private void run() {
    try {
      while (!closed.await(POLL_INTERVAL.toMillis(), TimeUnit.MILLISECONDS)) {
        poll();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void poll() {
    try {
      var now = certificates.modificationTimes();
      if (!now.equals(loadedTimes)) {
        loadedTimes = now; // log each error only once
        onReload.accept(certificates.read());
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
