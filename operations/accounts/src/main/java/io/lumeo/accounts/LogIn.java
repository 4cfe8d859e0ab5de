package io.lumeo.accounts;

import java.time.Duration;

/// The result of a log-in attempt.
public sealed interface LogIn {
  /// It went well.
  ///
  /// @param secret the session cookie's value; returned only here
  record Done(Session session, String secret) implements LogIn {}

  /// Wrong name, password or link; which one is not disclosed.
  record Refused() implements LogIn {}

  /// The user is authenticated, but not allowed in.
  ///
  /// @param why in words for this person
  record Barred(String why) implements LogIn {}

  /// There were too many attempts.
  ///
  /// @param pause until the next attempt is accepted
  record TooMany(Duration pause) implements LogIn {}
}
