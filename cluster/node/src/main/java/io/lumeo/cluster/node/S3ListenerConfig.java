package io.lumeo.cluster.node;

import io.lumeo.block.StorageException;
import io.lumeo.http.TlsCertificateFiles;
import java.net.InetSocketAddress;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// The S3 listener settings of a gateway.
///
/// @param address unresolved if it has a host name
/// @param domain the lowercase base domain for virtual-hosted buckets; null for path style only
/// @param certificates null for plain HTTP, which is allowed only on loopback
public record S3ListenerConfig(
    InetSocketAddress address,
    @Nullable String domain,
    @Nullable TlsCertificateFiles certificates) {
  private static final String NEEDS_TLS =
      "requires TLS unless it is a loopback address; set 's3_certificate' and"
          + " 's3_key', or listen on 127.0.0.1";

  static Optional<S3ListenerConfig> read(NodeConfigParser keys) throws StorageException {
    var address = keys.socketAddress("s3_address");
    var chain = keys.path("s3_certificate");
    var key = keys.path("s3_key");
    if (chain.isPresent() != key.isPresent() || (chain.isPresent() && address.isEmpty())) {
      throw keys.invalid(
          "s3_certificate", "and 's3_key' must be set together and require 's3_address'");
    }
    if (chain.isEmpty()
        && address
            .filter(it -> !it.isUnresolved() && !it.getAddress().isLoopbackAddress())
            .isPresent()) {
      throw keys.invalid("s3_address", NEEDS_TLS);
    }
    var domain = keys.text("s3_domain").map(it -> it.toLowerCase(Locale.ROOT)).orElse(null);
    if (domain != null
        && (address.isEmpty() || !domain.matches("([a-z0-9-]+\\.)*[a-z][a-z0-9-]*"))) {
      throw keys.invalid(
          "s3_domain",
          "must be a DNS name without scheme or port, such as s3.example.com, and needs 's3_address'");
    }
    var certificates = chain.map(it -> new TlsCertificateFiles(it, key.orElseThrow())).orElse(null);
    return address.map(it -> new S3ListenerConfig(it, domain, certificates));
  }

  /// Returns the address to listen on. May wait for a name server.
  InetSocketAddress resolve() throws StorageException {
    var resolved = NodeConfigParser.resolve("s3_address", address);
    if (certificates == null && !resolved.getAddress().isLoopbackAddress()) {
      throw new StorageException.InvalidArgument("'s3_address' " + NEEDS_TLS);
    }
    return resolved;
  }

  /// Returns the endpoint URL for clients.
  ///
  /// @param nodeAddress the gateway's host name or IP address, which replaces a wildcard address
  public String url(String nodeAddress) {
    boolean isWildcard = !address.isUnresolved() && address.getAddress().isAnyLocalAddress();
    var host =
        isWildcard
            ? Objects.requireNonNullElse(domain, nodeAddress).replaceAll("[\\[\\]]", "")
            : address.getHostString();
    return "%s://%s:%d"
        .formatted(
            certificates == null ? "http" : "https",
            host.contains(":") ? "[" + host + "]" : host,
            address.getPort());
  }
}
