package io.lumeo.copies.objects;

import io.lumeo.block.StorageException.InvalidArgument;
import java.net.URI;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// The address of a repository on a REST server, in restic's notation:
/// `rest:http[s]://[USER:PASSWORD@]HOST[:PORT][/PATH]`.
///
/// @param base without credentials, and without a final slash
/// @param user null if the address has no credentials
public record RestServerUrl(URI base, @Nullable String user, String password) {
  private static final Pattern PATTERN =
      Pattern.compile("rest:(https?://)(?:([^:/@]*)(?::([^/]*))?@)?([^@?#]+?)/*");

  /// Parses an address.
  ///
  /// @throws InvalidArgument if it is malformed; the message omits the text
  public static RestServerUrl parse(String text) throws InvalidArgument {
    var parts = PATTERN.matcher(text);
    try {
      var base = parts.matches() ? URI.create(parts.group(1) + parts.group(4)) : null;
      if (base == null || base.getHost() == null || base.getPort() > 65_535) {
        throw malformed();
      }
      return new RestServerUrl(
          base,
          parts.group(2) == null ? null : decode(parts.group(2)),
          parts.group(3) == null ? "" : decode(parts.group(3)));
    } catch (IllegalArgumentException _) {
      throw malformed();
    }
  }

  /// The address without its credentials.
  @Override
  public String toString() {
    return "rest:" + base;
  }

  private static String decode(String text) {
    return URLDecoder.decode(text.replace("+", "%2B"), StandardCharsets.UTF_8);
  }

  private static InvalidArgument malformed() {
    return new InvalidArgument(
        "invalid REST address: expected rest:https://HOST:PORT/PATH; set RESTIC_REST_USERNAME and RESTIC_REST_PASSWORD, or percent-encode them in the URL");
  }
}
