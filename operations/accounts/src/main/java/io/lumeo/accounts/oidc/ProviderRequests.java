package io.lumeo.accounts.oidc;

import com.nimbusds.jose.util.JSONObjectUtils;
import io.lumeo.accounts.oidc.ProviderException.Unavailable;
import io.lumeo.http.HttpClient;
import java.io.IOException;
import java.net.ConnectException;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.text.ParseException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import org.jspecify.annotations.Nullable;

/// JSON requests to a provider, which may be slow, down or an impostor. Follows no redirects.
final class ProviderRequests {
  private static final int LONGEST_BYTES = 1 << 20;
  private static final int OK = 200;

  private final Duration timeout;
  private final @Nullable Path authority;

  /// @param timeout per request, until the last byte of the response
  /// @param authority the only trusted CA, or null for the system's trust store
  ProviderRequests(Duration timeout, @Nullable Path authority) {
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
        throw new Unavailable("%s returned invalid JSON".formatted(from), e);
      }
    }

    /// This response, if its status is 200.
    Response requireOk() throws Unavailable {
      if (status != OK) {
        throw new Unavailable("%s returned status %d".formatted(from, status));
      }
      return this;
    }
  }

  Response get(URI address) throws Unavailable {
    return send("GET", address, Map.of(), "");
  }

  Response send(String method, URI address, Map<String, String> headers, String body)
      throws Unavailable {
    var client =
        new HttpClient(
            timeout, LONGEST_BYTES, authority == null ? null : trusting(authority), null);
    var all = new HashMap<>(headers);
    all.put("Accept", "application/json");
    try {
      var response = client.send(method, address, all, body.getBytes(StandardCharsets.UTF_8));
      return new Response(
          address,
          response.status(),
          new String(response.body().readAllBytes(), StandardCharsets.UTF_8));
    } catch (SocketTimeoutException e) {
      throw new Unavailable(
          "request to %s timed out after %d ms".formatted(address, timeout.toMillis()), e);
    } catch (ConnectException | UnknownHostException e) {
      throw new Unavailable(
          "cannot connect to %s: unknown host or connection refused".formatted(address), e);
    } catch (IOException e) {
      throw new Unavailable("request to %s failed: %s".formatted(address, e.getMessage()), e);
    }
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
      throw new Unavailable("cannot read the CA certificate of the OpenID provider", e);
    }
  }
}
