package io.lumeo.accounts.oidc;

import io.lumeo.accounts.oidc.OidcException.ProviderUnavailableException;
import java.net.URI;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// The endpoints in a provider's discovery document.
///
/// @param authorization the login page
/// @param token redeems authorization codes
/// @param keys the JWK set of signing keys
/// @param userInfo the UserInfo endpoint, or null
/// @param endSession the logout endpoint, or null
/// @param supportsBasicAuth whether the client secret is sent in a Basic header instead of the body
record OidcEndpoints(
    URI authorization,
    URI token,
    URI keys,
    @Nullable URI userInfo,
    @Nullable URI endSession,
    boolean supportsBasicAuth) {
  private static final String DOCUMENT = "/.well-known/openid-configuration";

  static OidcEndpoints discover(URI issuer, OidcHttpClient http)
      throws ProviderUnavailableException {
    var address = URI.create(issuer.toString().replaceFirst("/$", "") + DOCUMENT);
    return read(http.get(address).requireOk().json(), issuer);
  }

  private static OidcEndpoints read(Map<String, Object> document, URI issuer)
      throws ProviderUnavailableException {
    if (!issuer.toString().equals(document.get("issuer"))) {
      throw new ProviderUnavailableException(
          "identity provider %s reports the issuer '%s'; the configured issuer must match exactly"
              .formatted(issuer, document.get("issuer")));
    }
    return new OidcEndpoints(
        address(document, "authorization_endpoint", issuer),
        address(document, "token_endpoint", issuer),
        address(document, "jwks_uri", issuer),
        optionalAddress(document, "userinfo_endpoint", issuer),
        optionalAddress(document, "end_session_endpoint", issuer),
        !(document.get("token_endpoint_auth_methods_supported") instanceof List<?> methods)
            || methods.contains("client_secret_basic"));
  }

  private static @Nullable URI optionalAddress(
      Map<String, Object> document, String name, URI issuer) throws ProviderUnavailableException {
    return document.containsKey(name) ? address(document, name, issuer) : null;
  }

  /// An HTTPS issuer must not name a plain HTTP endpoint.
  private static URI address(Map<String, Object> document, String name, URI issuer)
      throws ProviderUnavailableException {
    if (document.get(name) instanceof String text) {
      try {
        var address = URI.create(text);
        if (address.getHost() != null
            && ("https".equals(address.getScheme())
                || String.valueOf(issuer.getScheme()).equals(address.getScheme()))) {
          return address;
        }
      } catch (IllegalArgumentException e) {
        throw new ProviderUnavailableException(
            "identity provider %s reports an invalid URL for '%s'".formatted(issuer, name), e);
      }
    }
    throw new ProviderUnavailableException(
        "identity provider %s reports no usable '%s' in its discovery document"
            .formatted(issuer, name));
  }
}
