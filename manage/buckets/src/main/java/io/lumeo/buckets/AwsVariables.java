package io.lumeo.buckets;

import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.StorageFailure.Denied;
import io.lumeo.storage.StorageFailure.InvalidArgument;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.util.Optional;
import java.util.function.Function;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;

/// The `AWS_*` environment variables, with the meanings that Amazon's tools give them. No message
/// repeats a value that may hold a secret.
final class AwsVariables {
  private final Function<String, Optional<String>> environment;

  AwsVariables(Function<String, Optional<String>> environment) {
    this.environment = environment;
  }

  RequestSigner signer() throws StorageFailure {
    var id = word("AWS_ACCESS_KEY_ID");
    var secret = environment.apply("AWS_SECRET_ACCESS_KEY");
    if (id.isEmpty() || secret.isEmpty()) {
      throw new Denied(
          "there is no key for S3; export AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, and AWS_ENDPOINT_URL unless it is Amazon's");
    }
    return new RequestSigner(id.get(), secret.get(), word("AWS_SESSION_TOKEN"), region());
  }

  /// The URL of a bucket, without a slash at its end. Amazon has the bucket in the host name,
  /// unless a dot in it would not match the certificate; all others have it in the path.
  String urlOf(String bucket) throws InvalidArgument {
    var endpoint = endpoint();
    if (endpoint.isPresent()) {
      return origin(endpoint.get()) + "/" + bucket;
    }
    var host = "s3.%s.amazonaws.com".formatted(region());
    return bucket.contains(".")
        ? "https://%s/%s".formatted(host, bucket)
        : "https://%s.%s".formatted(bucket, host);
  }

  boolean usesTls() {
    return endpoint().filter(url -> url.startsWith("http:")).isEmpty();
  }

  private Optional<String> endpoint() {
    return first("AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL");
  }

  /// Trusts the certificates of `AWS_CA_BUNDLE` alone; empty for the system's.
  Optional<SSLContext> trust() throws InvalidArgument {
    var file = environment.apply("AWS_CA_BUNDLE");
    if (file.isEmpty()) {
      return Optional.empty();
    }
    try (var pem = new BufferedInputStream(Files.newInputStream(Path.of(file.get())))) {
      var trusted = KeyStore.getInstance(KeyStore.getDefaultType());
      trusted.load(null, null);
      for (var certificate : CertificateFactory.getInstance("X.509").generateCertificates(pem)) {
        trusted.setCertificateEntry("authority-" + trusted.size(), certificate);
      }
      var factory = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
      factory.init(trusted);
      var context = SSLContext.getInstance("TLS");
      context.init(null, factory.getTrustManagers(), null);
      return Optional.of(context);
    } catch (IOException | GeneralSecurityException e) {
      throw new InvalidArgument(
          "AWS_CA_BUNDLE names %s, which cannot be read (%s); name a PEM file of certificates"
              .formatted(file.get(), e));
    }
  }

  /// Without a default port, which the HTTP client leaves out of the signed `Host` header.
  private static String origin(String endpoint) throws InvalidArgument {
    try {
      var url = new URI(endpoint);
      if (endpoint.matches("https?://[^/@?#]+/?")
          && url.getHost() != null
          && url.getPort() < 65536) {
        boolean isDefault =
            url.getPort() < 0 || url.getPort() == (url.getScheme().equals("http") ? 80 : 443);
        return url.getScheme() + "://" + url.getHost() + (isDefault ? "" : ":" + url.getPort());
      }
    } catch (URISyntaxException _) {
      // It is refused with the same words.
    }
    throw new InvalidArgument(
        "AWS_ENDPOINT_URL is no endpoint; write https://HOST[:PORT], without a key, a bucket or a path");
  }

  private String region() throws InvalidArgument {
    var region = first("AWS_REGION", "AWS_DEFAULT_REGION").orElse("us-east-1");
    if (!region.matches("[A-Za-z0-9]([A-Za-z0-9-]{0,61}[A-Za-z0-9])?")) {
      throw new InvalidArgument("AWS_REGION is no region; write one such as eu-central-1");
    }
    return region;
  }

  /// A value that goes into a header.
  private Optional<String> word(String name) throws InvalidArgument {
    var value = environment.apply(name);
    if (value.isPresent() && !value.get().matches("\\p{Graph}+")) {
      throw new InvalidArgument(
          name + " holds a space, a line break or a character beyond ASCII; set it again");
    }
    return value;
  }

  private Optional<String> first(String name, String other) {
    return environment.apply(name).or(() -> environment.apply(other));
  }
}
