package io.lumeo.service.files;

import io.lumeo.configuration.settings.Glob;
import java.util.Locale;

/// A pattern of files, in which case does not count. With a slash it matches the whole path, and
/// otherwise the name. Without `*` or `?`, it may occur anywhere in that.
///
/// @param directory the literal start of an absolute pattern, outside of which nothing matches. Its
///   case does count
record FilePattern(String directory, Glob glob) {
  static FilePattern parse(String text) {
    var literal = text.split("[*?]", 2)[0];
    boolean isAbsolute = text.startsWith("/");
    var prefix = !isAbsolute && (text.contains("/") || literal.equals(text)) ? "*" : "";
    var suffix = literal.equals(text) ? "*" : "";
    return new FilePattern(
        isAbsolute ? literal.substring(0, literal.lastIndexOf('/') + 1) : "/",
        new Glob(prefix + text.toLowerCase(Locale.ROOT) + suffix));
  }

  /// @param path from the root of its file system
  boolean matches(String path) {
    return glob.matchesPath(path.toLowerCase(Locale.ROOT));
  }
}
