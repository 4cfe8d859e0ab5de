package io.lumeo.copies.objects;

import io.lumeo.block.StorageException.InvalidArgument;
import io.lumeo.common.ProxyVariables;
import io.lumeo.common.TrustedAuthorities;
import io.lumeo.common.text.InvalidQuantityException;
import io.lumeo.common.text.UnitFormat;
import java.io.IOException;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Function;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentials;
import software.amazon.awssdk.auth.credentials.AwsSessionCredentials;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.core.exception.SdkClientException;
import software.amazon.awssdk.http.SdkHttpClient;
import software.amazon.awssdk.http.apache5.Apache5HttpClient;
import software.amazon.awssdk.http.apache5.ProxyConfiguration;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.regions.providers.AwsProfileRegionProvider;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.S3ClientBuilder;
import software.amazon.awssdk.services.s3.endpoints.S3EndpointProvider;

/// Configures the AWS SDK from the `AWS_*` and proxy variables, as the AWS CLI reads them. Where
/// one is not set, the SDK's defaults apply: profiles, single sign-on, container and instance
/// roles. No error message repeats a value that may hold a secret.
final class AwsEnvironmentConfig {
  private final Function<String, Optional<String>> environment;

  private volatile boolean refusesPathStyle;

  AwsEnvironmentConfig(Function<String, Optional<String>> environment) {
    this.environment = environment;
  }

  CacheDirectory cacheDirectory() {
    return CacheDirectory.of(environment);
  }

  /// How long a request is repeated during an outage.
  Duration retryLimit() throws InvalidArgument {
    var text = environment.apply("LUMEO_S3_RETRY_FOR");
    try {
      return text.map(UnitFormat::parseDuration).orElse(OutageWaiter.DEFAULT_LIMIT);
    } catch (InvalidQuantityException e) {
      throw new InvalidArgument("LUMEO_S3_RETRY_FOR is invalid: " + e.getMessage());
    }
  }

  /// Creates the HTTP client.
  SdkHttpClient httpClient() throws InvalidArgument {
    return httpClient(usesTls(), "AWS_CA_BUNDLE");
  }

  /// Creates an HTTP client for any server.
  ///
  /// @param caVariable names a file of the only certificates to trust
  SdkHttpClient httpClient(boolean usesTls, String caVariable) throws InvalidArgument {
    var http =
        Apache5HttpClient.builder()
            .connectionTimeout(Duration.ofSeconds(10))
            .socketTimeout(Duration.ofMinutes(1))
            .proxyConfiguration(proxy(usesTls));
    if (usesTls) {
      http.tlsTrustManagersProvider(authorities(caVariable)::trustManagers);
    }
    return http.build();
  }

  /// A builder with the credentials, region and endpoint set.
  S3ClientBuilder clientBuilder() throws InvalidArgument {
    var client = S3Client.builder().region(region());
    credentials().map(StaticCredentialsProvider::create).ifPresent(client::credentialsProvider);
    if (endpoint().isPresent()) {
      client.endpointOverride(parseEndpoint(endpoint().get()));
    }
    // Servers other than Amazon's rarely have a DNS name for each bucket.
    var standard = S3EndpointProvider.defaultProvider();
    return client.endpointProvider(request ->
        standard.resolveEndpoint(
            request.toBuilder()
                .forcePathStyle(request.endpoint() != null && !refusesPathStyle)
                .build()));
  }

  /// Makes all clients put the bucket into the host name from now on.
  void useVirtualHosts() {
    refusesPathStyle = true;
  }

  private Optional<AwsCredentials> credentials() throws InvalidArgument {
    var id = headerValue("AWS_ACCESS_KEY_ID");
    var secret = environment.apply("AWS_SECRET_ACCESS_KEY");
    var token = headerValue("AWS_SESSION_TOKEN");
    if (id.isEmpty() || secret.isEmpty()) {
      return Optional.empty();
    }
    return Optional.of(
        token.isPresent()
            ? AwsSessionCredentials.create(id.get(), secret.get(), token.get())
            : AwsBasicCredentials.create(id.get(), secret.get()));
  }

  /// The SDK reads `http_proxy` itself, but not `https_proxy` for a plain HTTP proxy.
  private ProxyConfiguration proxy(boolean usesTls) throws InvalidArgument {
    var proxy = ProxyConfiguration.builder();
    var variables = new ProxyVariables(environment);
    try {
      var tunnel = usesTls ? variables.proxyOf("https").orElse(null) : null;
      if (tunnel != null) {
        proxy.endpoint(tunnel.address());
        if (!tunnel.user().isEmpty()) {
          proxy.username(tunnel.user()).password(tunnel.password());
        }
      }
    } catch (IllegalArgumentException e) {
      throw new InvalidArgument(String.valueOf(e.getMessage()));
    }
    if (!variables.excludedHosts().isEmpty()) {
      proxy.nonProxyHosts(variables.excludedHosts());
    }
    return proxy.build();
  }

  private boolean usesTls() {
    return endpoint().filter(url -> url.startsWith("http:")).isEmpty();
  }

  private Optional<String> endpoint() {
    return first("AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL");
  }

  /// Those of a variable's file, or else of the system.
  private TrustedAuthorities authorities(String variable) throws InvalidArgument {
    var file = environment.apply(variable);
    try {
      return file.isEmpty()
          ? TrustedAuthorities.system()
          : TrustedAuthorities.of(Path.of(file.get()));
    } catch (IOException | GeneralSecurityException e) {
      throw new InvalidArgument(
          file.isEmpty()
              ? String.valueOf(e.getMessage())
              : "cannot read %s %s (%s); expected a PEM file of certificates"
                  .formatted(variable, file.get(), e));
    }
  }

  private static URI parseEndpoint(String endpoint) throws InvalidArgument {
    try {
      var url = new URI(endpoint);
      if (endpoint.matches("https?://[^/@?#]+/?")
          && url.getHost() != null
          && url.getPort() < 65536) {
        return url;
      }
    } catch (URISyntaxException _) {
      // Rejected below with the same message.
    }
    throw new InvalidArgument(
        "AWS_ENDPOINT_URL is invalid; expected https://HOST[:PORT] without credentials, a"
            + " bucket or a path");
  }

  private Region region() throws InvalidArgument {
    var region =
        first("AWS_REGION", "AWS_DEFAULT_REGION").orElseGet(AwsEnvironmentConfig::regionOfProfile);
    if (!region.matches("[A-Za-z0-9]([A-Za-z0-9-]{0,61}[A-Za-z0-9])?")) {
      throw new InvalidArgument("AWS_REGION is invalid; expected a region such as eu-central-1");
    }
    return Region.of(region);
  }

  private static String regionOfProfile() {
    try {
      return new AwsProfileRegionProvider().getRegion().id();
    } catch (SdkClientException _) {
      return "us-east-1"; // the profile has none
    }
  }

  /// A value that goes into a header.
  private Optional<String> headerValue(String name) throws InvalidArgument {
    var value = environment.apply(name);
    if (value.isPresent() && !value.get().matches("\\p{Graph}+")) {
      throw new InvalidArgument(
          name + " contains a space, a line break or a non-ASCII character; set it again");
    }
    return value;
  }

  private Optional<String> first(String name, String other) {
    return environment.apply(name).or(() -> environment.apply(other));
  }
}
