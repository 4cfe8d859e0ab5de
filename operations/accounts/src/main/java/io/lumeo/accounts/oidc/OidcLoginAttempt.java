package io.lumeo.accounts.oidc;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.security.SecureRandom;
import java.util.Base64;
import java.util.HexFormat;
import java.util.Optional;
import java.util.regex.Pattern;

/// One OIDC login attempt: its state, nonce and PKCE values.
///
/// All are derived from one secret that the browser keeps, so abandoned logins use no server
/// memory.
///
/// @param secret known only to the browser that started the login
public record OidcLoginAttempt(String secret) {
  private static final int SECRET_BYTES = 32;
  private static final Pattern SECRET = Pattern.compile("[0-9a-f]{64}");

  /// @throws IllegalArgumentException if the secret is malformed, as a guessable one would protect
  ///   nothing
  public OidcLoginAttempt {
    if (!SECRET.matcher(secret).matches()) {
      throw new IllegalArgumentException("malformed login attempt secret");
    }
  }

  /// Starts an attempt with a random secret.
  public static OidcLoginAttempt begin(SecureRandom random) {
    var bytes = new byte[SECRET_BYTES];
    random.nextBytes(bytes);
    return new OidcLoginAttempt(HexFormat.of().formatHex(bytes));
  }

  /// Restores an attempt from a browser's secret; empty if it is malformed.
  public static Optional<OidcLoginAttempt> of(String secret) {
    return SECRET.matcher(secret).matches()
        ? Optional.of(new OidcLoginAttempt(secret))
        : Optional.empty();
  }

  /// The `state` parameter, echoed through the browser. A reply without it may be forged by another
  /// site.
  String state() {
    return derive("state");
  }

  /// The `nonce` claim, which binds the ID token to this attempt.
  String nonce() {
    return derive("nonce");
  }

  /// The PKCE verifier, which makes a stolen code useless.
  String verifier() {
    return derive("verifier");
  }

  boolean matchesState(String received) {
    return MessageDigest.isEqual(
        state().getBytes(StandardCharsets.UTF_8), received.getBytes(StandardCharsets.UTF_8));
  }

  private String derive(String purpose) {
    return hash(purpose + " " + secret);
  }

  private static String hash(String text) {
    try {
      var digest = MessageDigest.getInstance("SHA-256");
      return Base64.getUrlEncoder()
          .withoutPadding()
          .encodeToString(digest.digest(text.getBytes(StandardCharsets.UTF_8)));
    } catch (NoSuchAlgorithmException e) {
      throw new AssertionError("SHA-256 is unavailable", e);
    }
  }

  /// Formats the attempt without its secret, since records may be logged.
  @Override
  public String toString() {
    return "Attempt";
  }
}
