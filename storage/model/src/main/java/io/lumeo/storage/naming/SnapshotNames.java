package io.lumeo.storage.naming;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// The naming rules of one pool, applied to the names that Lumeo chooses for snapshots. A valid
/// name stays as it is.
///
/// - One that is too long loses its middle to a hash. A time at its end stays and is not hashed, so
///   the snapshots of one volume and policy still sort by time. At worst only these two are left.
/// - One with a reserved part gets dots for its underscores, and the hash.
/// - One with a reserved prefix gets `lumeo-` in front.
///
/// @param longest the most characters in a name
/// @param dashesCountTwice whether a dash takes two of them
/// @param reservedPrefixes regular expressions that no name may begin with
/// @param reservedParts what no name may contain; each has an underscore
/// @param noRoom why even the shortest name does not fit, or null if it does
public record SnapshotNames(
    int longest,
    boolean dashesCountTwice,
    List<String> reservedPrefixes,
    List<String> reservedParts,
    @Nullable String noRoom) {
  /// Any name of up to 127 characters.
  public static final SnapshotNames PLAIN =
      new SnapshotNames(127, false, List.of(), List.of(), null);

  private static final Pattern TIME = Pattern.compile("-\\d{8}T\\d{6}Z$");

  /// Room for what tells equal names apart: the id of an installation, the number of a copy.
  private static final String LONGEST_SUFFIX = "-0000";

  /// Why no snapshot can be named here; empty if there is room.
  public Optional<String> whyNoRoom() {
    return Optional.ofNullable(noRoom);
  }

  /// The name to use in place of `wanted`, always the same one. It fits unless there is [no
  /// room][#whyNoRoom].
  ///
  /// @param wanted of letters, digits and `+_.-`
  public String safe(String wanted) {
    var name = hasReservedPrefix(wanted) ? "lumeo-" + wanted : wanted;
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
    var full = name + LONGEST_SUFFIX;
    return (dashesCountTwice ? full.replace("-", "--") : full).length() <= longest;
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
