package io.lumeo.accounts;

import java.time.Duration;

/// The result of a login attempt.
public sealed interface LogIn {
  /// A successful login.
  ///
  /// @param secret the session cookie's value; returned only here
  record Done(Session session, String secret) implements LogIn {}

  /// Wrong name, password or link; which one is not disclosed.
  record Refused() implements LogIn {}

  /// The user is authenticated but not authorized.
  ///
  /// @param why the message to show to the user
  record Barred(String why) implements LogIn {}

  /// There were too many attempts.
  ///
  /// @param pause until the next attempt is accepted
  record TooMany(Duration pause) implements LogIn {}
}
