package io.lumeo.alerts.channel;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import org.jspecify.annotations.Nullable;

/// A password, key or other secret. Only [#reveal] returns it, so printing it never leaks it to a
/// message, log or error.
public final class Secret {
  private final String value;

  private Secret(String value) {
    this.value = value;
  }

  public static Secret of(String value) {
    return new Secret(value);
  }

  /// Returns the plain text, which must never be logged.
  public String reveal() {
    return value;
  }

  /// `text` without this secret, wherever it stands in it.
  String removeFrom(String text) {
    return value.isEmpty() ? text : text.replace(value, "***");
  }

  /// Compares in constant time.
  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof Secret secret && MessageDigest.isEqual(bytes(), secret.bytes());
  }

  /// Returns a constant, because a hash would leak information.
  @Override
  public int hashCode() {
    return 0;
  }

  private byte[] bytes() {
    return value.getBytes(StandardCharsets.UTF_8);
  }

  @Override
  public String toString() {
    return "***";
  }
}
