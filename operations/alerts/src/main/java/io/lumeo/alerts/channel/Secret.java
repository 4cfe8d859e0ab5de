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

  /// The text. Hand it on to what it is for and to nothing else.
  public String reveal() {
    return value;
  }

  /// `text` without this secret, wherever it stands in it.
  String removeFrom(String text) {
    return value.isEmpty() ? text : text.replace(value, "***");
  }

  /// Takes the same time however much of the two is equal.
  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof Secret secret && MessageDigest.isEqual(bytes(), secret.bytes());
  }

  /// The same for all: a hash would be a hint.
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
