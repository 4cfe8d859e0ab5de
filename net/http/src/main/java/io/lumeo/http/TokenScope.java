package io.lumeo.http;

import io.lumeo.block.StorageException;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.regex.Pattern;

/// A token's scope: a resource path and everything below it. `metrics` covers the metrics,
/// `systems/db1/volumes` the volumes of one host.
///
/// @param path without leading or trailing slash; a slash in a name is encoded, as in `vg0%2Fhome`
public record TokenScope(String path) {
  private static final int MAX_LENGTH = 500;
  private static final String NAME = "(?:[\\p{L}\\p{Nd}_.~@:+-]|%\\p{XDigit}{2})+";
  private static final Pattern PATH = Pattern.compile(NAME + "(?:/" + NAME + ")*");

  /// Parses a scope.
  ///
  /// @throws StorageException.InvalidArgument if it is invalid
  public static TokenScope of(String text) throws StorageException {
    if (text.length() > MAX_LENGTH || !PATH.matcher(text).matches()) {
      throw new StorageException.InvalidArgument(
          "invalid token scope '%s': expected a path such as metrics or systems/db1/volumes"
              .formatted(text));
    }
    return new TokenScope(text);
  }

  /// Returns the decoded path segments.
  public List<String> names() {
    return Arrays.stream(path.split("/", -1))
        .map(name -> URLDecoder.decode(name.replace("+", "%2B"), StandardCharsets.UTF_8))
        .toList();
  }

  /// Returns whether a resource is at or below this scope.
  ///
  /// @param resource the segments of its path
  public boolean covers(List<String> resource) {
    var names = names();
    return resource.size() >= names.size() && resource.subList(0, names.size()).equals(names);
  }

  @Override
  public String toString() {
    return path;
  }
}
