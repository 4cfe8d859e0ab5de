package io.lumeo.accounts.oidc;

import com.nimbusds.jwt.JWTParser;
import com.nimbusds.oauth2.sdk.AuthorizationCode;
import com.nimbusds.oauth2.sdk.AuthorizationCodeGrant;
import com.nimbusds.oauth2.sdk.ResponseType;
import com.nimbusds.oauth2.sdk.Scope;
import com.nimbusds.oauth2.sdk.TokenRequest;
import com.nimbusds.oauth2.sdk.auth.ClientSecretBasic;
import com.nimbusds.oauth2.sdk.auth.ClientSecretPost;
import com.nimbusds.oauth2.sdk.auth.Secret;
import com.nimbusds.oauth2.sdk.id.ClientID;
import com.nimbusds.oauth2.sdk.id.State;
import com.nimbusds.oauth2.sdk.pkce.CodeChallengeMethod;
import com.nimbusds.oauth2.sdk.pkce.CodeVerifier;
import com.nimbusds.openid.connect.sdk.AuthenticationRequest;
import com.nimbusds.openid.connect.sdk.LogoutRequest;
import com.nimbusds.openid.connect.sdk.Nonce;
import com.nimbusds.openid.connect.sdk.UserInfoRequest;
import com.nimbusds.openid.connect.sdk.token.OIDCTokens;
import io.lumeo.accounts.oidc.OidcException.LoginRejectedException;
import io.lumeo.accounts.oidc.OidcException.ProviderUnavailableException;
import io.lumeo.common.text.HumanFormat;
import java.io.IOException;
import java.net.URI;
import java.text.ParseException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Pattern;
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
    var scope = new Scope("openid");
    client.scopes().stream().filter(name -> !name.isBlank()).forEach(scope::add);
    return new AuthenticationRequest.Builder(ResponseType.CODE, scope, clientId(), redirectUri)
        .endpointURI(discover().endpoints().authorization())
        .state(new State(attempt.state()))
        .nonce(new Nonce(attempt.nonce()))
        .codeChallenge(new CodeVerifier(attempt.verifier()), CodeChallengeMethod.S256)
        .build()
        .toURI();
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
    try {
      var hint = token == null ? null : JWTParser.parse(token);
      var request = new LogoutRequest(end, hint, null, clientId(), redirectUri, null, null);
      return Optional.of(request.toURI());
    } catch (ParseException e) {
      throw new LoginRejectedException("the session's ID token is invalid", e);
    }
  }

  private ClientID clientId() {
    return new ClientID(client.id());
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
    if (code == null || code.isBlank()) {
      throw new LoginRejectedException(
          "%s rejected the login: %s".formatted(issuer(), errorCode(reply.error())));
    }
    var found = discover();
    var tokens = redeem(code, attempt, redirectUri, found.endpoints());
    var token = tokens.getIDToken();
    if (token == null) {
      throw new ProviderUnavailableException(
          "identity provider %s returned no 'id_token'".formatted(issuer()));
    }
    var claims = new HashMap<>(found.tokens().validate(token, attempt).getClaims());
    if (groups(claims).isEmpty()) {
      fetchUserInfo(tokens, claims, found.endpoints()).forEach(claims::putIfAbsent);
    }
    if (groups(claims).isEmpty()
        && nestedClaim(claims, "_claim_names." + client.groupsClaim()) != null) {
      throw new LoginRejectedException(
          "%s left out the groups of '%s', as Entra does above 200; have it send only the groups that are assigned to the application, or use app roles"
              .formatted(issuer(), HumanFormat.sanitize(name(claims))));
    }
    var subject = String.valueOf(claims.get("sub"));
    return new OidcIdentity(subject, name(claims), groups(claims), tokens.getIDTokenString());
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

  private OIDCTokens redeem(
      String code, OidcLoginAttempt attempt, URI redirectUri, OidcEndpoints endpoints)
      throws OidcException {
    var verifier = new CodeVerifier(attempt.verifier());
    var grant = new AuthorizationCodeGrant(new AuthorizationCode(code), redirectUri, verifier);
    var response = http.send(tokenRequest(grant, endpoints).build().toHTTPRequest());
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
    return response.tokens();
  }

  private TokenRequest.Builder tokenRequest(AuthorizationCodeGrant grant, OidcEndpoints endpoints)
      throws ProviderUnavailableException {
    var secret = secret();
    if (secret == null) {
      return new TokenRequest.Builder(endpoints.token(), clientId(), grant);
    }
    var authentication =
        endpoints.supportsBasicAuth()
            ? new ClientSecretBasic(clientId(), new Secret(secret))
            : new ClientSecretPost(clientId(), new Secret(secret));
    return new TokenRequest.Builder(endpoints.token(), authentication, grant);
  }

  private @Nullable String secret() throws ProviderUnavailableException {
    try {
      return client.secret() == null ? null : client.secret().read();
    } catch (IOException e) {
      throw new ProviderUnavailableException(
          "cannot read the client secret for %s".formatted(issuer()), e);
    }
  }

  /// Some providers keep tokens small and give groups only at the UserInfo endpoint.
  private Map<String, Object> fetchUserInfo(
      OIDCTokens tokens, Map<String, Object> claims, OidcEndpoints endpoints) throws OidcException {
    if (endpoints.userInfo() == null) {
      return Map.of();
    }
    var request = new UserInfoRequest(endpoints.userInfo(), tokens.getAccessToken());
    var userInfo = http.send(request.toHTTPRequest()).requireOk().json();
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
