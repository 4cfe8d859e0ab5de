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

/// The credentials of the REST API, bearer tokens and session cookies, and its browser checks.
///
/// A foreign page can point any name here (DNS rebinding) and make the browser send a cookie
/// (CSRF); it cannot put our name into `Host`, nor know the token that a change needs.
///
/// @param hosts by which this server may be called, in lower case
/// @param token of its owner
/// @param accounts of others, if there can be any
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
          ("the request is for '%s'; ask for localhost or 127.0.0.1, or add the name to the"
                  + " configuration")
              .formatted(request.authority()));
    }
    var origin = request.headers().find("Origin").map(text -> text.replaceFirst("^https?://", ""));
    if (request.isChange() && origin.isPresent() && !origin.get().equals(request.authority())) {
      throw new HttpProblem(
          ProblemCode.DENIED, "a page of '%s' may change nothing here".formatted(origin.get()));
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
          "a change needs the header '%s' with what GET /api/v1/session gave; load the page anew"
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
        "log in, or send 'Authorization: Bearer …' with a token: the content of the file 'token' in"
            + " the server's directory, or one that an administrator made",
        "WWW-Authenticate",
        "Bearer realm=\"lumeo\"");
  }
}
