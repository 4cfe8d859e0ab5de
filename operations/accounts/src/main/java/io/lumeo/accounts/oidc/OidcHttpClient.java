package io.lumeo.accounts.oidc;

import com.nimbusds.jose.util.JSONObjectUtils;
import com.nimbusds.oauth2.sdk.GeneralException;
import com.nimbusds.oauth2.sdk.http.HTTPRequest;
import com.nimbusds.oauth2.sdk.http.HTTPResponse;
import com.nimbusds.openid.connect.sdk.OIDCTokenResponse;
import com.nimbusds.openid.connect.sdk.token.OIDCTokens;
import io.lumeo.accounts.oidc.OidcException.ProviderUnavailableException;
import io.lumeo.http.HttpClient;
import io.lumeo.http.TlsCertificateFiles;
import java.io.IOException;
import java.net.ConnectException;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.text.ParseException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/// JSON requests to a provider, which may be slow, down or an impostor. Follows no redirects.
final class OidcHttpClient {
  private static final int MAX_RESPONSE_BYTES = 1 << 20;
  private static final int OK = 200;

  private final Duration timeout;
  private final @Nullable Path caCertificate;

  /// @param timeout per request, until the last byte of the response
  /// @param caCertificate the only trusted CA, or null for the system's trust store
  OidcHttpClient(Duration timeout, @Nullable Path caCertificate) {
    this.timeout = timeout;
    this.caCertificate = caCertificate;
  }

  /// A response.
  record Response(URI from, int status, String body) {
    /// @throws ProviderUnavailableException if the body is not a JSON object
    Map<String, Object> json() throws ProviderUnavailableException {
      try {
        return JSONObjectUtils.parse(body);
      } catch (ParseException e) {
        throw new ProviderUnavailableException("%s returned invalid JSON".formatted(from), e);
      }
    }

    /// The tokens in a successful response of the token endpoint.
    OIDCTokens tokens() throws ProviderUnavailableException {
      var response = new HTTPResponse(requireOk().status());
      response.setHeader("Content-Type", "application/json");
      response.setBody(JSONObjectUtils.toJSONString(json()));
      try {
        return OIDCTokenResponse.parse(response).getOIDCTokens();
      } catch (GeneralException e) {
        throw new ProviderUnavailableException(
            "%s returned an invalid token response".formatted(from), e);
      }
    }

    /// This response, if its status is 200.
    Response requireOk() throws ProviderUnavailableException {
      if (status != OK) {
        throw new ProviderUnavailableException("%s returned status %d".formatted(from, status));
      }
      return this;
    }
  }

  Response get(URI address) throws ProviderUnavailableException {
    return send("GET", address, Map.of(), "");
  }

  /// Sends a request that Nimbus has built. Its own client limits neither total time nor size.
  Response send(HTTPRequest request) throws ProviderUnavailableException {
    var headers = new HashMap<String, String>();
    request.getHeaderMap().forEach((name, values) -> headers.put(name, String.join(", ", values)));
    var body = Objects.requireNonNullElse(request.getBody(), "");
    return send(request.getMethod().name(), request.getURI(), headers, body);
  }

  private Response send(String method, URI address, Map<String, String> headers, String body)
      throws ProviderUnavailableException {
    var client =
        new HttpClient(
            timeout,
            MAX_RESPONSE_BYTES,
            caCertificate == null ? null : sslContext(caCertificate),
            null);
    var all = new HashMap<>(headers);
    all.put("Accept", "application/json");
    try {
      var response = client.send(method, address, all, body.getBytes(StandardCharsets.UTF_8));
      return new Response(
          address,
          response.status(),
          new String(response.body().readAllBytes(), StandardCharsets.UTF_8));
    } catch (SocketTimeoutException e) {
      throw new ProviderUnavailableException(
          "request to %s timed out after %d ms".formatted(address, timeout.toMillis()), e);
    } catch (ConnectException | UnknownHostException e) {
      throw new ProviderUnavailableException(
          "cannot connect to %s: unknown host or connection refused".formatted(address), e);
    } catch (IOException e) {
      throw new ProviderUnavailableException(
          "request to %s failed: %s".formatted(address, e.getMessage()), e);
    }
  }

  private static SSLContext sslContext(Path caCertificate) throws ProviderUnavailableException {
    try {
      return TlsCertificateFiles.trusting(caCertificate);
    } catch (IOException e) {
      throw new ProviderUnavailableException(
          "cannot read the CA certificate of the OpenID provider", e);
    }
  }
}
