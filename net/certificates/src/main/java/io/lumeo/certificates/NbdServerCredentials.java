package io.lumeo.certificates;

import io.lumeo.block.StorageException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Objects;
import java.util.function.Supplier;
import java.util.stream.Stream;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;

/// Supplies the TLS context for each handshake of an NBD server. Thread-safe.
///
/// The server's key exists only in memory. Its certificate is issued again every day, and when the
/// machine's names or addresses change. Files from an external CA take precedence, and are read
/// again when they change. If either fails, the previous certificate stays in use.
public final class NbdServerCredentials implements Supplier<SSLContext> {
  private static final System.Logger LOG = System.getLogger(NbdServerCredentials.class.getName());
  private static final Duration RETRY_PAUSE = Duration.ofSeconds(5);

  private volatile NbdServerDirectory directory;
  private final List<String> names;
  private final Issuer issuer;
  private final InstantSource clock;
  private volatile List<String> qualifiedNames = List.of();

  private @Nullable SSLContext context;

  /// Describes what `context` was built from.
  private String source = "";

  private @Nullable IOException failure;
  private Instant failedAt = Instant.MIN;

  /// The CA of a pool or cluster.
  @FunctionalInterface
  public interface Issuer {
    /// Returns the new certificate and the CA's, in PEM format.
    String issue(String publicKey, List<String> names) throws IOException;
  }

  /// Creates credentials that are loaded on first use.
  ///
  /// @param names for the certificate, besides those of this machine
  public NbdServerCredentials(
      NbdServerDirectory directory, List<String> names, Issuer issuer, InstantSource clock) {
    this.directory = directory;
    this.names = names;
    this.issuer = issuer;
    this.clock = clock;
    Thread.ofPlatform()
        .daemon()
        .name("nbd-host-name")
        .start(() -> qualifiedNames = NbdServerNames.qualified());
  }

  /// Continues with a copy of the directory.
  public void moveTo(NbdServerDirectory copy) {
    directory = copy;
  }

  /// Returns the current context.
  ///
  /// @throws UncheckedIOException if the server has never had a certificate
  @Override
  public synchronized SSLContext get() {
    if (Duration.between(failedAt, clock.instant()).abs().compareTo(RETRY_PAUSE) >= 0) {
      try {
        refresh();
      } catch (IOException e) {
        LOG.log(
            System.Logger.Level.WARNING,
            "cannot update the NBD server certificate: {0}",
            e.getMessage());
        failure = e;
        failedAt = clock.instant();
      }
    }
    if (context == null) {
      throw new UncheckedIOException(Objects.requireNonNull(failure));
    }
    return context;
  }

  /// Loads or requests the certificate, unless it is current.
  public synchronized void refresh() throws IOException {
    try {
      if (directory.usesExternalCa()) {
        loadExternal();
      } else {
        requestCertificate();
      }
    } catch (GeneralSecurityException e) {
      throw new StorageException.InvalidArgument(
          "the NBD server certificate is unusable: " + e.getMessage());
    }
  }

  private void loadExternal() throws IOException, GeneralSecurityException {
    var wanted = directory.externalDigest();
    if (!wanted.equals(source)) {
      use(
          directory.serverFiles().readEntry(),
          new NbdClientTrustManager(
              directory.externalAuthorities(), directory.externalRevocationLists(), clock));
      source = wanted;
    }
  }

  private void requestCertificate() throws IOException, GeneralSecurityException {
    var all =
        Stream.of(names, NbdServerNames.current(), qualifiedNames)
            .flatMap(List::stream)
            .distinct()
            .toList();
    var wanted = all + " " + LocalDate.ofInstant(clock.instant(), ZoneOffset.UTC);
    if (!wanted.equals(source)) {
      var keys = PemCodec.newKeyPair();
      var chain = PemCodec.certificates(issuer.issue(PemCodec.of(keys.getPublic()), all));
      use(
          new KeyStore.PrivateKeyEntry(keys.getPrivate(), new X509Certificate[] {chain.getFirst()}),
          new NbdClientTrustManager(List.of(chain.getLast()), List.of(), clock));
      source = wanted;
    }
  }

  private void use(KeyStore.PrivateKeyEntry own, TrustManager clients)
      throws IOException, GeneralSecurityException {
    var password = new char[0]; // the store never leaves memory
    var store = KeyStore.getInstance("JKS");
    store.load(null, password);
    store.setKeyEntry("server", own.getPrivateKey(), password, own.getCertificateChain());
    var keys = KeyManagerFactory.getInstance("SunX509");
    keys.init(store, password);

    var created = SSLContext.getInstance("TLS");
    created.init(keys.getKeyManagers(), new TrustManager[] {clients}, null);
    context = created;
  }
}
