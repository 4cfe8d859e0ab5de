package io.lumeo.accounts;

import java.time.Duration;

/// The result of a login attempt.
public sealed interface LoginResult {
  /// A successful login.
  ///
  /// @param secret the session cookie's value; returned only here
  record Success(UserSession session, String secret) implements LoginResult {}

  /// Wrong name, password or link; which one is not disclosed.
  record InvalidCredentials() implements LoginResult {}

  /// The user is authenticated but not authorized.
  ///
  /// @param reason the message to show to the user
  record AccessDenied(String reason) implements LoginResult {}

  /// There were too many attempts.
  ///
  /// @param retryAfter until the next attempt is accepted
  record RateLimited(Duration retryAfter) implements LoginResult {}
}
