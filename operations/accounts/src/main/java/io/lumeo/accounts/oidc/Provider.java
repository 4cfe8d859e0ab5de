package io.lumeo.accounts.oidc;

import io.lumeo.accounts.oidc.ProviderException.Refused;
import io.lumeo.accounts.oidc.ProviderException.Unavailable;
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
public final class Provider {
  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  /// How long a discovery document, and a failure to get it, are cached.
  private static final Duration KEPT = Duration.ofHours(1);

  private static final Duration FAILURE_KEPT = Duration.ofSeconds(5);

  /// The protocol's error codes; anything else is untrusted text.
  private static final Pattern ERROR = Pattern.compile("[a-z_]{1,40}");

  private final Client client;
  private final InstantSource clock;
  private final ProviderRequests http;

  /// The cached discovery or its failure, and when it expires.
  private @Nullable Known known;

  private @Nullable Unavailable failure;
  private Instant expiresAt = Instant.MIN;

  public Provider(Client client, InstantSource clock) {
    this(client, clock, TIMEOUT);
  }

  Provider(Client client, InstantSource clock, Duration timeout) {
    this.client = client;
    this.clock = clock;
    this.http = new ProviderRequests(timeout, client.authority());
  }

  /// The issuer URL.
  public URI issuer() {
    return client.issuer();
  }

  /// The URL to redirect the browser to for login.
  ///
  /// @param back the redirect URI, which must be registered with the provider
  /// @throws ProviderException if discovery fails
  public URI begin(Attempt attempt, URI back) throws ProviderException {
    var query = new LinkedHashMap<String, String>();
    query.put("response_type", "code");
    query.put("client_id", client.id());
    query.put("redirect_uri", back.toString());
    query.put("scope", scope());
    query.put("state", attempt.state());
    query.put("nonce", attempt.nonce());
    query.put("code_challenge", attempt.challenge());
    query.put("code_challenge_method", "S256");
    return address(find().endpoints().authorization(), query);
  }

  /// The provider's logout URL to redirect the browser to; empty if it has none.
  ///
  /// @param token of the [Identity] that logs out, if it is still known
  /// @param back where the provider sends the browser afterwards; it must know that address
  /// @throws ProviderException if discovery fails
  public Optional<URI> end(@Nullable String token, URI back) throws ProviderException {
    var end = find().endpoints().end();
    if (end == null) {
      return Optional.empty();
    }
    var query = new LinkedHashMap<String, String>();
    query.put("client_id", client.id());
    query.put("post_logout_redirect_uri", back.toString());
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
  /// @param back the same address as before
  /// @throws Refused if the reply does not match this attempt, or the provider rejects the user
  public Identity identify(Attempt attempt, ProviderReply reply, URI back)
      throws ProviderException {
    if (!attempt.isAnsweredBy(reply.state())) {
      throw new Refused("this login has expired or was started in another browser; try again");
    }
    var code = reply.code();
    if (code == null) {
      throw new Refused("%s rejected the login: %s".formatted(issuer(), shown(reply.error())));
    }
    var found = find();
    var response = redeem(code, attempt, back, found.endpoints());
    if (!(response.get("id_token") instanceof String token)) {
      throw new Unavailable("%s returned no 'id_token'".formatted(issuer()));
    }
    var claims = new HashMap<>(found.tokens().check(token, attempt).getClaims());
    if (groups(claims).isEmpty()) {
      fetchUserInfo(response, claims, found.endpoints()).forEach(claims::putIfAbsent);
    }
    return new Identity(String.valueOf(claims.get("sub")), name(claims), groups(claims), token);
  }

  private static String shown(@Nullable Object error) {
    return error instanceof String text && ERROR.matcher(text).matches()
        ? text
        : "no reason given";
  }

  // Discovery

  private record Known(Endpoints endpoints, IdTokens tokens) {}

  /// One thread fetches and the others wait, so a hanging provider delays each only once.
  private synchronized Known find() throws Unavailable {
    if (!clock.instant().isBefore(expiresAt)) {
      try {
        var endpoints = Endpoints.discover(client.issuer(), http);
        known = new Known(endpoints, new IdTokens(client, endpoints.keys(), http, clock));
        failure = null;
      } catch (Unavailable e) {
        failure = e;
      }
      expiresAt = clock.instant().plus(failure == null ? KEPT : FAILURE_KEPT);
    }
    if (failure != null) {
      throw new Unavailable(String.valueOf(failure.getMessage()), failure);
    }
    return Objects.requireNonNull(known);
  }

  // Token and UserInfo

  private Map<String, Object> redeem(String code, Attempt attempt, URI back, Endpoints endpoints)
      throws ProviderException {
    var body = new LinkedHashMap<String, String>();
    body.put("grant_type", "authorization_code");
    body.put("code", code);
    body.put("redirect_uri", back.toString());
    body.put("code_verifier", attempt.verifier());
    var headers = new HashMap<>(Map.of("Content-Type", "application/x-www-form-urlencoded"));
    var secret = secret();
    if (secret != null && endpoints.takesBasic()) {
      headers.put("Authorization", "Basic " + basic(secret));
    } else {
      body.put("client_id", client.id());
      if (secret != null) {
        body.put("client_secret", secret);
      }
    }
    var response = http.send("POST", endpoints.token(), headers, form(body));
    if (response.status() == 400 && "invalid_grant".equals(response.json().get("error"))) {
      throw new Refused(
          "%s rejected the authorization code as invalid or expired; try again".formatted(issuer()));
    }
    if (response.status() == 400 || response.status() == 401) {
      throw new Unavailable(
          "%s rejected the client '%s': %s"
              .formatted(issuer(), client.id(), shown(response.json().get("error"))));
    }
    return response.requireOk().json();
  }

  private @Nullable String secret() throws Unavailable {
    try {
      return client.secret() == null ? null : client.secret().read();
    } catch (IOException e) {
      throw new Unavailable("cannot read the client secret for %s".formatted(issuer()), e);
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
      Map<String, Object> response, Map<String, Object> claims, Endpoints endpoints)
      throws ProviderException {
    if (endpoints.userInfo() == null || !(response.get("access_token") instanceof String access)) {
      return Map.of();
    }
    var headers = Map.of("Authorization", "Bearer " + access);
    var userInfo = http.send("GET", endpoints.userInfo(), headers, "").requireOk().json();
    if (!String.valueOf(claims.get("sub")).equals(userInfo.get("sub"))) {
      throw new Refused("%s returned different subjects in the ID token and the user info".formatted(issuer()));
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
    var value = claims.get(client.groups());
    if (value == null) {
      value = within(claims, client.groups());
    }
    return switch (value) {
      case String one -> List.of(one);
      case List<?> many ->
          many.stream().filter(String.class::isInstance).map(String.class::cast).toList();
      case null, default -> List.of();
    };
  }

  private static @Nullable Object within(Map<String, Object> claims, String path) {
    Object value = claims;
    for (var name : path.split("\\.", -1)) {
      value = value instanceof Map<?, ?> map ? map.get(name) : null;
    }
    return value;
  }
}
