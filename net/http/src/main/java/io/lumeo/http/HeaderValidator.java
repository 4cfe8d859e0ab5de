package io.lumeo.http;

import java.util.Map;
import java.util.regex.Pattern;

/// Header checks that are needed even when strict validation is off.
public final class HeaderValidator {
  private static final Pattern TOKEN = Pattern.compile("[-!#$%&'*+.^_`|~0-9a-z]+");

  private HeaderValidator() {}

  /// Returns whether any proxy must agree with this server on where the request ends. If not, later
  /// requests on the connection may have been smuggled past the proxy.
  public static boolean hasUnambiguousFraming(Map<String, String> headers) {
    var length = headers.get("content-length");
    var encoding = headers.get("transfer-encoding");
    return headers.keySet().stream().allMatch(HeaderValidator::isHeaderName)
        && headers.values().stream().noneMatch(it -> it.contains("\n") || it.contains("\r"))
        && (encoding == null
            ? length == null || length.matches("\\d{1,18}")
            : length == null && encoding.equals("chunked"));
  }

  /// Returns whether `name` is a valid lower-case header name.
  public static boolean isHeaderName(String name) {
    return TOKEN.matcher(name).matches();
  }
}
