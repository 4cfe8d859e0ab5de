package io.lumeo.storage.naming;

import io.lumeo.common.text.HumanFormat;
import java.nio.file.Path;
import java.util.Optional;

/// The address of a volume, snapshot or pool as users type it: `[SYSTEM:][POOL/]VOLUME[@SNAPSHOT]`.
/// `SYSTEM:` alone means the whole system.
///
/// The system ends at the last colon: a directory or an ssh destination may contain colons, and a
/// name may not. The colons of a [time of day][TimeExpression] after `@` do not count.
///
/// @param system a configured name, an ssh destination, `local`, a directory with a slash in it, or
///   a [RemoteDirectory]; empty for the default system
/// @param path the rest, which a [VolumeNameResolver] looks up; empty for the whole system
public record StorageAddress(String system, String path) {
  private static final String SYNTAX = "[SYSTEM:][POOL/]VOLUME[@SNAPSHOT]";

  /// Parses an address.
  ///
  /// @throws IllegalArgumentException if it is malformed; the message is meant for users
  public static StorageAddress parse(String text) {
    if (text.matches("s3://[^:]*")) {
      return new StorageAddress(text, ""); // a repository as a whole
    }
    int at = text.lastIndexOf('@');
    boolean endsWithTime = at >= 0 && TimeExpression.matches(text.substring(at + 1));
    int colon = text.lastIndexOf(':', endsWithTime ? at : text.length());
    var address =
        new StorageAddress(text.substring(0, Math.max(0, colon)), text.substring(colon + 1));
    var problem =
        colon == 0 ? Optional.of("the system before ':' is missing") : address.syntaxError();
    if (problem.isPresent()) {
      throw new IllegalArgumentException(
          "'%s' is not an address: %s; expected %s"
              .formatted(HumanFormat.sanitize(text), problem.get(), SYNTAX));
    }
    return address;
  }

  private Optional<String> syntaxError() {
    if (isUnsupportedUrl(toString())) {
      return Optional.of("only ssh:// and s3:// URLs can name a system");
    }
    if (system.startsWith("-")) {
      return Optional.of("a system name cannot begin with '-'");
    }
    if (path.isEmpty()) {
      return system.isEmpty() ? Optional.of("it is empty") : Optional.empty();
    }
    if (path.matches("(\\.{0,2}|~)/.*") && !path.startsWith("/dev/")) {
      return Optional.of("a directory needs a ':' after it, as in ./demo:photos");
    }
    if (path.startsWith("@")) {
      return Optional.of("the volume before '@' is missing");
    }
    if (path.matches(".*@(.*[@/].*)?")) {
      return Optional.of("exactly one snapshot name must follow '@'");
    }
    return path.endsWith("/") || path.contains("//") || path.contains("/@")
        ? Optional.of("a name must follow '/'")
        : Optional.empty();
  }

  /// Whether the text is a URL with an unsupported scheme, which would otherwise parse as a
  /// directory.
  public static boolean isUnsupportedUrl(String text) {
    return text.contains("://") && text.matches("(?s)(?!ssh:|s3:)[A-Za-z][A-Za-z0-9+.-]*://.*");
  }

  /// The directory of this machine that a SYSTEM names, if it is one.
  public static Optional<Path> directoryOf(String system) {
    return system.contains("/")
            && !system.startsWith("ssh://")
            && RemoteDirectory.parse(system).isEmpty()
        ? Optional.of(Path.of(system))
        : Optional.empty();
  }

  /// The SYSTEM that names a directory.
  public static String systemOf(Path directory) {
    var text = directory.toString();
    return directory.isAbsolute() || text.startsWith("./") || text.startsWith("../")
        ? text
        : "./" + text;
  }

  /// The address, quoted for a shell.
  public String quoted() {
    return HumanFormat.shellQuote(toString());
  }

  /// The form that [#parse] accepts.
  @Override
  public String toString() {
    return system.isEmpty() ? path : system + ":" + path;
  }
}
