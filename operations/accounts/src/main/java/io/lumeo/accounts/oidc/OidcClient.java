package io.lumeo.accounts.oidc;

import io.lumeo.accounts.oidc.OidcException.LoginRejectedException;
import io.lumeo.accounts.oidc.OidcException.ProviderUnavailableException;
import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Base64;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// OpenID Connect client for one provider, using the authorization code flow with PKCE.
///
/// ```text
///   browser            this server             provider
///      │ ── login ───────▶ │ ── discovery ────────▶ │   once an hour
///      │ ◀─ where to go ── │                        │
///      │ ── state, nonce, challenge ──────────────▶ │   the person logs in there
///      │ ◀─ state, code ─────────────────────────── │
///      │ ── callback ────▶ │ ── code, verifier ───▶ │
///      │                   │ ◀─ signed token ────── │
/// ```
///
/// No request is sent, and little is loaded, before the first login. Thread-safe.
public final class OidcClient {
  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  /// How long a discovery document, and a failure to get it, are cached.
  private static final Duration DISCOVERY_TTL = Duration.ofHours(1);

  private static final Duration FAILURE_TTL = Duration.ofSeconds(5);

  /// The protocol's error codes; anything else is untrusted text.
  private static final Pattern ERROR = Pattern.compile("[a-z_]{1,40}");

  private final OidcClientConfig client;
  private final InstantSource clock;
  private final OidcHttpClient http;

  /// The cached discovery or its failure, and when it expires.
  private @Nullable Discovery discovery;

  private @Nullable ProviderUnavailableException failure;
  private Instant expiresAt = Instant.MIN;

  public OidcClient(OidcClientConfig client, InstantSource clock) {
    this(client, clock, TIMEOUT);
  }

  OidcClient(OidcClientConfig client, InstantSource clock, Duration timeout) {
    this.client = client;
    this.clock = clock;
    this.http = new OidcHttpClient(timeout, client.caCertificate());
  }

  /// The issuer URL.
  public URI issuer() {
    return client.issuer();
  }

  /// The URL to redirect the browser to for login.
  ///
  /// @param redirectUri the redirect URI, which must be registered with the provider
  /// @throws OidcException if discovery fails
  public URI loginUrl(OidcLoginAttempt attempt, URI redirectUri) throws OidcException {
    var query = new LinkedHashMap<String, String>();
    query.put("response_type", "code");
    query.put("client_id", client.id());
    query.put("redirect_uri", redirectUri.toString());
    query.put("scope", scope());
    query.put("state", attempt.state());
    query.put("nonce", attempt.nonce());
    query.put("code_challenge", attempt.challenge());
    query.put("code_challenge_method", "S256");
    return address(discover().endpoints().authorization(), query);
  }

  /// The provider's logout URL to redirect the browser to; empty if it has none.
  ///
  /// @param token of the [OidcIdentity] that logs out, if it is still known
  /// @param redirectUri where the provider sends the browser afterwards; it must know that address
  /// @throws OidcException if discovery fails
  public Optional<URI> logoutUrl(@Nullable String token, URI redirectUri) throws OidcException {
    var end = discover().endpoints().endSession();
    if (end == null) {
      return Optional.empty();
    }
    var query = new LinkedHashMap<String, String>();
    query.put("client_id", client.id());
    query.put("post_logout_redirect_uri", redirectUri.toString());
    if (token != null) {
      query.put("id_token_hint", token);
    }
    return Optional.of(address(end, query));
  }

  private static URI address(URI page, Map<String, String> query) {
    return URI.create(
        page + (page.getRawQuery() == null ? "?" : "&") + form(query).replace("+", "%20"));
  }

  private String scope() {
    return Stream.concat(Stream.of("openid"), client.scopes().stream())
        .distinct()
        .collect(Collectors.joining(" "));
  }

  /// Finishes a login.
  ///
  /// @param redirectUri the same address as before
  /// @throws LoginRejectedException if the reply does not match this attempt, or the provider
  ///   rejects the user
  public OidcIdentity completeLogin(OidcLoginAttempt attempt, OidcCallback reply, URI redirectUri)
      throws OidcException {
    if (!attempt.matchesState(reply.state())) {
      throw new LoginRejectedException(
          "this login has expired or was started in another browser; try again");
    }
    var code = reply.code();
    if (code == null) {
      throw new LoginRejectedException(
          "%s rejected the login: %s".formatted(issuer(), errorCode(reply.error())));
    }
    var found = discover();
    var response = redeem(code, attempt, redirectUri, found.endpoints());
    if (!(response.get("id_token") instanceof String token)) {
      throw new ProviderUnavailableException(
          "identity provider %s returned no 'id_token'".formatted(issuer()));
    }
    var claims = new HashMap<>(found.tokens().validate(token, attempt).getClaims());
    if (groups(claims).isEmpty()) {
      fetchUserInfo(response, claims, found.endpoints()).forEach(claims::putIfAbsent);
    }
    return new OidcIdentity(String.valueOf(claims.get("sub")), name(claims), groups(claims), token);
  }

  private static String errorCode(@Nullable Object error) {
    return error instanceof String text && ERROR.matcher(text).matches() ? text : "no reason given";
  }

  // Discovery

  private record Discovery(OidcEndpoints endpoints, IdTokenValidator tokens) {}

  /// One thread fetches and the others wait, so a hanging provider delays each only once.
  private synchronized Discovery discover() throws ProviderUnavailableException {
    if (!clock.instant().isBefore(expiresAt)) {
      try {
        var endpoints = OidcEndpoints.discover(client.issuer(), http);
        discovery =
            new Discovery(endpoints, new IdTokenValidator(client, endpoints.keys(), http, clock));
        failure = null;
      } catch (ProviderUnavailableException e) {
        failure = e;
      }
      expiresAt = clock.instant().plus(failure == null ? DISCOVERY_TTL : FAILURE_TTL);
    }
    if (failure != null) {
      throw new ProviderUnavailableException(String.valueOf(failure.getMessage()), failure);
    }
    return Objects.requireNonNull(discovery);
  }

  // Token and UserInfo

  private Map<String, Object> redeem(
      String code, OidcLoginAttempt attempt, URI redirectUri, OidcEndpoints endpoints)
      throws OidcException {
    var body = new LinkedHashMap<String, String>();
    body.put("grant_type", "authorization_code");
    body.put("code", code);
    body.put("redirect_uri", redirectUri.toString());
    body.put("code_verifier", attempt.verifier());
    var headers = new HashMap<>(Map.of("Content-Type", "application/x-www-form-urlencoded"));
    var secret = secret();
    if (secret != null && endpoints.supportsBasicAuth()) {
      headers.put("Authorization", "Basic " + basic(secret));
    } else {
      body.put("client_id", client.id());
      if (secret != null) {
        body.put("client_secret", secret);
      }
    }
    var response = http.send("POST", endpoints.token(), headers, form(body));
    if (response.status() == 400 && "invalid_grant".equals(response.json().get("error"))) {
      throw new LoginRejectedException(
          "%s rejected the authorization code as invalid or expired; try again"
              .formatted(issuer()));
    }
    if (response.status() == 400 || response.status() == 401) {
      throw new ProviderUnavailableException(
          "%s rejected the client '%s': %s"
              .formatted(issuer(), client.id(), errorCode(response.json().get("error"))));
    }
    return response.requireOk().json();
  }

  private @Nullable String secret() throws ProviderUnavailableException {
    try {
      return client.secret() == null ? null : client.secret().read();
    } catch (IOException e) {
      throw new ProviderUnavailableException(
          "cannot read the client secret for %s".formatted(issuer()), e);
    }
  }

  private String basic(String secret) {
    var pair = encoded(client.id()) + ":" + encoded(secret);
    return Base64.getEncoder().encodeToString(pair.getBytes(StandardCharsets.UTF_8));
  }

  private static String form(Map<String, String> fields) {
    return fields.entrySet().stream()
        .map(field -> encoded(field.getKey()) + "=" + encoded(field.getValue()))
        .collect(Collectors.joining("&"));
  }

  private static String encoded(String text) {
    return URLEncoder.encode(text, StandardCharsets.UTF_8);
  }

  /// Some providers keep tokens small and give groups only at the UserInfo endpoint.
  private Map<String, Object> fetchUserInfo(
      Map<String, Object> response, Map<String, Object> claims, OidcEndpoints endpoints)
      throws OidcException {
    if (endpoints.userInfo() == null || !(response.get("access_token") instanceof String access)) {
      return Map.of();
    }
    var headers = Map.of("Authorization", "Bearer " + access);
    var userInfo = http.send("GET", endpoints.userInfo(), headers, "").requireOk().json();
    if (!String.valueOf(claims.get("sub")).equals(userInfo.get("sub"))) {
      throw new LoginRejectedException(
          "%s returned different subjects in the ID token and the user info".formatted(issuer()));
    }
    return userInfo;
  }

  /// Prefers a readable name, since the subject is often only a number.
  private static String name(Map<String, Object> claims) {
    return Stream.of("preferred_username", "email", "sub")
        .map(claims::get)
        .filter(String.class::isInstance)
        .map(String.class::cast)
        .filter(text -> !text.isBlank())
        .findFirst()
        .orElse("");
  }

  private List<String> groups(Map<String, Object> claims) {
    var value = claims.get(client.groupsClaim());
    if (value == null) {
      value = nestedClaim(claims, client.groupsClaim());
    }
    return switch (value) {
      case String one -> List.of(one);
      case List<?> many ->
          many.stream().filter(String.class::isInstance).map(String.class::cast).toList();
      case null, default -> List.of();
    };
  }

  private static @Nullable Object nestedClaim(Map<String, Object> claims, String path) {
    Object value = claims;
    for (var name : path.split("\\.", -1)) {
      value = value instanceof Map<?, ?> map ? map.get(name) : null;
    }
    return value;
  }
}
