package io.lumeo.rest;

import java.time.Duration;
import java.util.Optional;
import java.util.regex.Pattern;

/// The browser's session cookie. Scripts cannot read it, and it is not sent on cross-site requests.
///
/// Browsers send a host's cookies to all its ports. So the name includes the requested port, and
/// several servers can be reached as `localhost`, as through tunnels.
record SessionCookie(String name, boolean isSecure) {
  private static final Pattern PORT = Pattern.compile(":(\\d+)$");

  /// @param authority that the request names
  /// @param isSecure whether it may only be sent encrypted
  static SessionCookie of(String authority, boolean isSecure) {
    var port = PORT.matcher(authority);
    return new SessionCookie("lumeo-session" + (port.find() ? "-" + port.group(1) : ""), isSecure);
  }

  /// The secret in a `Cookie` header.
  Optional<String> secretFrom(String header) {
    for (var pair : header.split(";", -1)) {
      var parts = pair.strip().split("=", 2);
      if (parts.length == 2 && parts[0].equals(name)) {
        return Optional.of(parts[1]);
      }
    }
    return Optional.empty();
  }

  /// The `Set-Cookie` value that stores a secret for `age`; zero deletes the cookie.
  String setCookieHeader(String secret, Duration age) {
    return "%s=%s; Path=/; Max-Age=%d; HttpOnly; SameSite=Strict%s"
        .formatted(name, secret, age.toSeconds(), isSecure ? "; Secure" : "");
  }
}
