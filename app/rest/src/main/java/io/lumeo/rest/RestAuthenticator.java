package io.lumeo.rest;

import io.lumeo.accounts.AccountService;
import io.lumeo.http.CallerIdentity;
import io.lumeo.http.CallerIdentity.AuthMethod;
import io.lumeo.http.HttpProblemException;
import io.lumeo.http.HttpServerRequest;
import io.lumeo.http.RequestAuthenticator;
import io.lumeo.http.UserRole;
import io.lumeo.problem.ProblemCode;
import io.lumeo.problem.RemedyAction;
import io.lumeo.service.client.OwnerAccessToken;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Authenticates REST requests by bearer token or session cookie, and rejects cross-site requests.
///
/// A malicious page can point its own name at this server (DNS rebinding) or make the browser send
/// the cookie (CSRF), but it cannot forge the `Host` header or read the CSRF token.
///
/// @param hosts the allowed host names, in lower case
/// @param token the owner's token
/// @param accounts the user accounts, or null if disabled
/// @param lacksState whether there are no accounts because the state database has failed
record RestAuthenticator(
    Set<String> hosts,
    Supplier<OwnerAccessToken> token,
    @Nullable AccountService accounts,
    boolean lacksState) {
  static final String CSRF = "X-CSRF-Token";

  RequestAuthenticator authenticator() {
    return new RequestAuthenticator(
        List.of(this::byToken, this::bySession),
        lacksState ? RestAuthenticator::unavailable : RestAuthenticator::unauthorized);
  }

  /// Rejects a foreign host name or a cross-site request.
  void checkHostAndOrigin(HttpServerRequest request) throws HttpProblemException {
    if (!RequestAuthenticator.hasKnownHost(request, hosts)) {
      throw new HttpProblemException(
          ProblemCode.FOREIGN_HOST,
          ("host '%s' is not allowed; use localhost or 127.0.0.1, or add the name to the"
                  + " configuration")
              .formatted(request.authority()));
    }
    var origin = request.headers().find("Origin").map(text -> text.replaceFirst("^https?://", ""));
    if (request.isMutating() && origin.isPresent() && !origin.get().equals(request.authority())) {
      throw new HttpProblemException(
          ProblemCode.DENIED,
          "cross-origin changes from '%s' are not allowed".formatted(origin.get()));
    }
  }

  private Optional<CallerIdentity> byToken(HttpServerRequest request) {
    var authorization = request.header("Authorization");
    if (token.get().matches(authorization)) {
      return Optional.of(
          new CallerIdentity(
              AccountService.OWNER, UserRole.ADMINISTRATOR, AuthMethod.OWNER, request.address()));
    }
    if (accounts == null || !authorization.startsWith("Bearer ")) {
      return Optional.empty();
    }
    return accounts
        .token(authorization.substring("Bearer ".length()))
        .map(known ->
            new CallerIdentity(
                known.name(), known.role(), AuthMethod.TOKEN, request.address(), known.scopes()));
  }

  /// A request with an invalid token does not fall back to its cookie.
  private Optional<CallerIdentity> bySession(HttpServerRequest request)
      throws HttpProblemException {
    var cookie = SessionCookie.of(request.authority(), false);
    var secret = request.headers().find("Cookie").flatMap(cookie::secretFrom);
    if (accounts == null
        || secret.isEmpty()
        || request.headers().find("Authorization").isPresent()) {
      return Optional.empty();
    }
    var session = accounts.session(secret.get()).orElseThrow(RestAuthenticator::unauthorized);
    if (request.isMutating()
        && !constantTimeEquals(session.csrf(), request.headers().find(CSRF).orElse(""))) {
      throw new HttpProblemException(
          ProblemCode.DENIED,
          ("missing or invalid '%s' header; send the value from GET /api/v1/session, or"
                  + " reload the page")
              .formatted(CSRF));
    }
    return Optional.of(
        new CallerIdentity(session.user(), session.role(), AuthMethod.SESSION, request.address()));
  }

  private static boolean constantTimeEquals(String secret, String presented) {
    return MessageDigest.isEqual(
        secret.getBytes(StandardCharsets.UTF_8), presented.getBytes(StandardCharsets.UTF_8));
  }

  private static HttpProblemException unavailable() {
    return new HttpProblemException(
        ProblemCode.FAILED,
        "nobody can log in, because the server cannot open its state; volumes are still served; run '%s' on the server"
            .formatted(RemedyAction.DIAGNOSE.of().command()));
  }

  private static HttpProblemException unauthorized() {
    return new HttpProblemException(
        ProblemCode.UNAUTHORIZED,
        "log in, or send 'Authorization: Bearer …' with an API token or the content of the"
            + " file 'token' in the server's directory",
        "WWW-Authenticate",
        "Bearer realm=\"lumeo\"");
  }
}
