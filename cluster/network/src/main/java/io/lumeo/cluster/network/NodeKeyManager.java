package io.lumeo.cluster.network;

import io.lumeo.certificates.PemCodec;
import java.net.Socket;
import java.security.Principal;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedKeyManager;
import org.jspecify.annotations.Nullable;

/// The key manager of a node. Each certificate has its own alias, so a handshake during a renewal
/// gets a key and a certificate that belong together.
final class NodeKeyManager extends X509ExtendedKeyManager {
  private record Entry(PrivateKey key, X509Certificate certificate) {}

  private final List<Entry> entries = new CopyOnWriteArrayList<>();
  private final X509Certificate caCertificate;

  NodeKeyManager(PrivateKey key, X509Certificate certificate, X509Certificate caCertificate) {
    this.caCertificate = caCertificate;
    entries.add(new Entry(key, certificate));
  }

  void replace(PrivateKey key, X509Certificate certificate) {
    entries.add(new Entry(key, certificate));
  }

  PrivateKey key() {
    return entries.getLast().key();
  }

  X509Certificate certificate() {
    return entries.getLast().certificate();
  }

  @Override
  public X509Certificate[] getCertificateChain(String alias) {
    return new X509Certificate[] {
      entries.get(Integer.parseInt(alias)).certificate(), caCertificate
    };
  }

  @Override
  public PrivateKey getPrivateKey(String alias) {
    return entries.get(Integer.parseInt(alias)).key();
  }

  @Override
  public String[] getClientAliases(String keyType, Principal @Nullable [] issuers) {
    return Stream.ofNullable(alias(keyType)).toArray(String[]::new);
  }

  @Override
  public String[] getServerAliases(String keyType, Principal @Nullable [] issuers) {
    return getClientAliases(keyType, issuers);
  }

  @Override
  public @Nullable String chooseClientAlias(
      String[] keyTypes, Principal @Nullable [] issuers, @Nullable Socket socket) {
    return alias(keyTypes);
  }

  @Override
  public @Nullable String chooseEngineClientAlias(
      String[] keyTypes, Principal @Nullable [] issuers, SSLEngine engine) {
    return alias(keyTypes);
  }

  @Override
  public @Nullable String chooseServerAlias(
      String keyType, Principal @Nullable [] issuers, @Nullable Socket socket) {
    return alias(keyType);
  }

  @Override
  public @Nullable String chooseEngineServerAlias(
      String keyType, Principal @Nullable [] issuers, SSLEngine engine) {
    return alias(keyType);
  }

  private @Nullable String alias(String... keyTypes) {
    return List.of(keyTypes).contains(PemCodec.ALGORITHM)
        ? Integer.toString(entries.size() - 1)
        : null;
  }
}
