package io.lumeo.http;

import java.util.Map;
import java.util.regex.Pattern;

/// Checks on header fields that a server without strict validation still needs.
public final class HeaderSyntax {
  private static final Pattern TOKEN = Pattern.compile("[-!#$%&'*+.^_`|~0-9a-z]+");

  private HeaderSyntax() {}

  /// Whether a proxy in front must see the end of a request with these headers where this server
  /// does. If not, what follows on the connection may have been smuggled past it.
  public static boolean hasOneEnd(Map<String, String> headers) {
    var length = headers.get("content-length");
    var coding = headers.get("transfer-encoding");
    return headers.keySet().stream().allMatch(HeaderSyntax::isHeaderName)
        && headers.values().stream().noneMatch(it -> it.contains("\n") || it.contains("\r"))
        && (coding == null
            ? length == null || length.matches("\\d{1,18}")
            : length == null && coding.equals("chunked"));
  }

  /// In lower case.
  public static boolean isHeaderName(String name) {
    return TOKEN.matcher(name).matches();
  }
}
