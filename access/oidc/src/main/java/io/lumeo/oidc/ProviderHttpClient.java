package io.lumeo.oidc;

import com.nimbusds.jose.util.JSONObjectUtils;
import io.lumeo.oidc.ProviderException.Unavailable;
import java.io.IOException;
import java.net.ConnectException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.text.ParseException;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import org.jspecify.annotations.Nullable;

/// HTTP client for a provider, which may be slow, down or an impostor. Follows no redirects.
final class ProviderHttpClient {
  private static final int LONGEST_BYTES = 1 << 20;
  private static final int OK = 200;

  private final Duration timeout;
  private final @Nullable Path authority;
  private @Nullable HttpClient http;

  /// @param timeout per request, until the last byte of the response
  /// @param authority that alone may have signed the provider's certificate, or null
  ProviderHttpClient(Duration timeout, @Nullable Path authority) {
    this.timeout = timeout;
    this.authority = authority;
  }

  /// A response.
  record Response(URI from, int status, String body) {
    /// @throws Unavailable if the body is not a JSON object
    Map<String, Object> json() throws Unavailable {
      try {
        return JSONObjectUtils.parse(body);
      } catch (ParseException e) {
        throw new Unavailable("%s answers with something else than JSON".formatted(from), e);
      }
    }

    /// This response, if its status is 200.
    Response requireOk() throws Unavailable {
      if (status != OK) {
        throw new Unavailable("%s answers with status %d".formatted(from, status));
      }
      return this;
    }
  }

  Response get(URI address) throws Unavailable {
    return send(HttpRequest.newBuilder(address).header("Accept", "application/json"));
  }

  Response send(HttpRequest.Builder builder) throws Unavailable {
    var request = builder.build();
    var address = request.uri();
    var coming =
        client().sendAsync(request, BodyHandlers.limiting(BodyHandlers.ofString(), LONGEST_BYTES));
    try {
      var response = coming.get(timeout.toMillis(), TimeUnit.MILLISECONDS);
      return new Response(address, response.statusCode(), response.body());
    } catch (TimeoutException e) {
      coming.cancel(true);
      throw new Unavailable(
          "%s has not answered within %d ms".formatted(address, timeout.toMillis()), e);
    } catch (ExecutionException e) {
      throw new Unavailable("%s cannot be asked: %s".formatted(address, why(e)), e);
    } catch (InterruptedException e) {
      coming.cancel(true);
      Thread.currentThread().interrupt();
      throw new Unavailable("%s was not waited for: this server stops".formatted(address), e);
    }
  }

  /// A refused connection has no message of its own.
  private static String why(ExecutionException failure) {
    var cause = failure.getCause();
    if (cause instanceof ConnectException) {
      return "the host is unknown or accepts no connection";
    }
    return cause instanceof IOException && cause.getMessage() != null
        ? cause.getMessage()
        : String.valueOf(cause);
  }

  /// Created at the first log-in, as it would add half to the server's start-up time.
  private synchronized HttpClient client() throws Unavailable {
    if (http == null) {
      var builder = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1);
      http = authority == null ? builder.build() : builder.sslContext(trusting(authority)).build();
    }
    return http;
  }

  private static SSLContext trusting(Path authority) throws Unavailable {
    try (var in = Files.newInputStream(authority)) {
      var known = KeyStore.getInstance(KeyStore.getDefaultType());
      known.load(null);
      for (var one : CertificateFactory.getInstance("X.509").generateCertificates(in)) {
        known.setCertificateEntry("authority-" + known.size(), one);
      }
      var trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
      trust.init(known);
      var context = SSLContext.getInstance("TLS");
      context.init(null, trust.getTrustManagers(), null);
      return context;
    } catch (IOException | GeneralSecurityException e) {
      throw new Unavailable("this server cannot read whose certificates it is to believe", e);
    }
  }
}
