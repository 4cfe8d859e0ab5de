package io.lumeo.rest;

import io.lumeo.accounts.Accounts;
import io.lumeo.http.Authenticator;
import io.lumeo.http.Caller;
import io.lumeo.http.Caller.Via;
import io.lumeo.http.HttpProblem;
import io.lumeo.http.Request;
import io.lumeo.http.Role;
import io.lumeo.problem.ProblemCode;
import io.lumeo.service.client.Token;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// Authenticates REST requests by bearer token or session cookie, and rejects cross-site requests.
///
/// A malicious page can point its own name at this server (DNS rebinding) or make the browser send
/// the cookie (CSRF), but it cannot forge the `Host` header or read the CSRF token.
///
/// @param hosts the allowed host names, in lower case
/// @param token the owner's token
/// @param accounts the user accounts, or null if disabled
record AccountCredentials(Set<String> hosts, Token token, @Nullable Accounts accounts) {
  static final String CSRF = "X-CSRF-Token";

  Authenticator authenticator() {
    return new Authenticator(List.of(this::byToken, this::bySession), AccountCredentials::unknown);
  }

  /// Rejects a foreign host name or a cross-site request.
  void checkWay(Request request) throws HttpProblem {
    if (!Authenticator.hasKnownHost(request, hosts)) {
      throw new HttpProblem(
          ProblemCode.FOREIGN_HOST,
          ("host '%s' is not allowed; use localhost or 127.0.0.1, or add the name to the"
              + " configuration")
              .formatted(request.authority()));
    }
    var origin = request.headers().find("Origin").map(text -> text.replaceFirst("^https?://", ""));
    if (request.isChange() && origin.isPresent() && !origin.get().equals(request.authority())) {
      throw new HttpProblem(
          ProblemCode.DENIED, "cross-origin changes from '%s' are not allowed".formatted(origin.get()));
    }
  }

  private Optional<Caller> byToken(Request request) {
    var authorization = request.header("Authorization");
    if (token.isShownBy(authorization)) {
      return Optional.of(
          new Caller(Accounts.OWNER, Role.ADMINISTRATOR, Via.OWNER, request.address()));
    }
    if (accounts == null || !authorization.startsWith("Bearer ")) {
      return Optional.empty();
    }
    return accounts
        .token(authorization.substring("Bearer ".length()))
        .map(known ->
            new Caller(known.name(), known.role(), Via.TOKEN, request.address(), known.scopes()));
  }

  /// A request with an invalid token does not fall back to its cookie.
  private Optional<Caller> bySession(Request request) throws HttpProblem {
    var cookie = SessionCookie.of(request.authority(), false);
    var secret = request.headers().find("Cookie").flatMap(cookie::in);
    if (accounts == null
        || secret.isEmpty()
        || request.headers().find("Authorization").isPresent()) {
      return Optional.empty();
    }
    var session = accounts.session(secret.get()).orElseThrow(AccountCredentials::unknown);
    if (request.isChange() && !isSame(session.csrf(), request.headers().find(CSRF).orElse(""))) {
      throw new HttpProblem(
          ProblemCode.DENIED,
          ("missing or invalid '%s' header; send the value from GET /api/v1/session, or"
              + " reload the page")
              .formatted(CSRF));
    }
    return Optional.of(new Caller(session.user(), session.role(), Via.SESSION, request.address()));
  }

  private static boolean isSame(String secret, String shown) {
    return MessageDigest.isEqual(
        secret.getBytes(StandardCharsets.UTF_8), shown.getBytes(StandardCharsets.UTF_8));
  }

  private static HttpProblem unknown() {
    return new HttpProblem(
        ProblemCode.UNAUTHORIZED,
        "log in, or send 'Authorization: Bearer …' with an API token or the content of the"
            + " file 'token' in the server's directory",
        "WWW-Authenticate",
        "Bearer realm=\"lumeo\"");
  }
}
