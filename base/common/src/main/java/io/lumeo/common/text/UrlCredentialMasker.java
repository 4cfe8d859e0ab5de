package io.lumeo.common.text;

import java.util.regex.Pattern;

/// Masks the credentials of URLs in any text, to keep them out of messages, audit records and logs.
/// Thread-safe.
public final class UrlCredentialMasker {
  /// Matches up to the last `@`, because passwords are often not escaped. The bounds keep the
  /// search linear.
  private static final Pattern PASSWORD =
      Pattern.compile("(://[^\\s/:\\[]{0,256}:)(?!\\d{1,5}/)\\S{1,1024}@");

  /// In HTTP a user without a password is a token.
  private static final Pattern TOKEN = Pattern.compile("(?i)(https?://)[^\\s/:@]{1,1024}@");

  private static final Pattern PARAMETER =
      Pattern.compile(
          "(?i)([?&][\\w-]{0,32}(?:password|passwd|secret|token|key|sig|signature)=)[^\\s&'\"]+");

  private UrlCredentialMasker() {}

  /// The text with `***` for passwords, tokens and secret query parameters.
  public static String mask(String text) {
    if (!text.contains("://")) {
      return text;
    }
    var masked = PASSWORD.matcher(text).replaceAll("$1***@");
    masked = TOKEN.matcher(masked).replaceAll("$1***@");
    return PARAMETER.matcher(masked).replaceAll("$1***");
  }
}
