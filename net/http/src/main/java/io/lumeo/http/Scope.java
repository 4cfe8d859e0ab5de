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
/// @param path without a slash at its ends; what has one in its name is written `vg0%2Fhome`
public record Scope(String path) {
  private static final int LONGEST = 500;
  private static final String NAME = "(?:[\\p{L}\\p{Nd}_.~@:+-]|%\\p{XDigit}{2})+";
  private static final Pattern PATH = Pattern.compile(NAME + "(?:/" + NAME + ")*");

  /// Parses a scope.
  ///
  /// @throws StorageException.InvalidArgument if it is none
  public static Scope of(String text) throws StorageException {
    if (text.length() > LONGEST || !PATH.matcher(text).matches()) {
      throw new StorageException.InvalidArgument(
          "'%s' is nothing that a token can be for; write a path such as metrics or systems/db1/volumes"
              .formatted(text));
    }
    return new Scope(text);
  }

  /// The names in its path.
  public List<String> names() {
    return Arrays.stream(path.split("/", -1))
        .map(name -> URLDecoder.decode(name.replace("+", "%2B"), StandardCharsets.UTF_8))
        .toList();
  }

  /// Whether this is it, or lies below it.
  ///
  /// @param resource the names in its path
  public boolean covers(List<String> resource) {
    var names = names();
    return resource.size() >= names.size() && resource.subList(0, names.size()).equals(names);
  }

  @Override
  public String toString() {
    return path;
  }
}
