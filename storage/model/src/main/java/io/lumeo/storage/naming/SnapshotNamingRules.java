package io.lumeo.storage.naming;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// The naming rules of one pool, applied to the snapshot names that Lumeo generates. A valid name
/// is unchanged.
///
/// - If the name is too long, a hash replaces its middle. A trailing timestamp is kept, so the
///   snapshots of one volume and policy still sort by time. At worst only the hash and the
///   timestamp remain.
/// - If it contains a reserved part, its underscores become dots and the hash is added.
/// - If it has a reserved prefix, `lumeo-` is prepended.
///
/// @param maxLength the maximum name length
/// @param dashesCountTwice whether a dash counts as two characters
/// @param reservedPrefixes regular expressions that no name may begin with
/// @param reservedParts forbidden substrings; each contains an underscore
/// @param tooLongReason the reason why even the shortest name does not fit, or null if it does
public record SnapshotNamingRules(
    int maxLength,
    boolean dashesCountTwice,
    List<String> reservedPrefixes,
    List<String> reservedParts,
    @Nullable String tooLongReason) {
  /// Any name of up to 127 characters.
  public static final SnapshotNamingRules DEFAULT =
      new SnapshotNamingRules(127, false, List.of(), List.of(), null);

  private static final Pattern TIME = Pattern.compile("-\\d{8}T\\d{6}Z$");

  /// Reserves space for a disambiguating suffix: an installation id or a copy number.
  private static final String RESERVED_SUFFIX = "-0000";

  /// The reason why no snapshot name fits in this pool; empty if names fit.
  public Optional<String> lengthProblem() {
    return Optional.ofNullable(tooLongReason);
  }

  /// Deterministically maps a name to a valid one. It fits unless there is a [length
  /// problem][#lengthProblem].
  ///
  /// @param requested letters, digits and `+_.-`
  public String sanitize(String requested) {
    var name = hasReservedPrefix(requested) ? "lumeo-" + requested : requested;
    return fits(name) && !hasReservedPart(name) ? name : hashed(name);
  }

  private boolean hasReservedPrefix(String name) {
    return reservedPrefixes.stream()
        .anyMatch(prefix -> Pattern.compile(prefix).matcher(name).lookingAt());
  }

  private boolean hasReservedPart(String name) {
    return reservedParts.stream().anyMatch(name::contains);
  }

  private boolean fits(String name) {
    var full = name + RESERVED_SUFFIX;
    return (dashesCountTwice ? full.replace("-", "--") : full).length() <= maxLength;
  }

  private String hashed(String name) {
    var stem = TIME.matcher(name).replaceFirst("");
    var time = name.substring(stem.length());
    var hash = "." + UUID.nameUUIDFromBytes(stem.getBytes(UTF_8)).toString().substring(0, 8);
    var plain = hasReservedPart(stem) ? stem.replace('_', '.') : stem;
    var result = plain + hash + time;
    for (int kept = plain.length() / 2; kept > 0 && !fits(result); kept--) {
      result =
          plain.substring(0, kept) + hash + "." + plain.substring(plain.length() - kept) + time;
    }
    return fits(result) ? result : hash.substring(1) + time.replace('-', '.');
  }
}
