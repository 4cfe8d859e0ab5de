package io.lumeo.nbd;

import java.util.Optional;
import java.util.regex.Pattern;

/// Identifies the content behind an export across connections and server restarts.
///
/// @param uuid the volume's
/// @param generation changes whenever the content is replaced, as by a rollback; at least 0
public record NbdContentId(String uuid, long generation) {
  private static final Pattern TEXT = Pattern.compile("([\\w.-]{1,128})/(\\d{1,18})");

  /// Parses the form of [#toString]; empty if it is malformed.
  public static Optional<NbdContentId> parse(String text) {
    var parts = TEXT.matcher(text);
    return parts.matches()
        ? Optional.of(new NbdContentId(parts.group(1), Long.parseLong(parts.group(2))))
        : Optional.empty();
  }

  /// `UUID/GENERATION`.
  @Override
  public String toString() {
    return uuid + "/" + generation;
  }
}
