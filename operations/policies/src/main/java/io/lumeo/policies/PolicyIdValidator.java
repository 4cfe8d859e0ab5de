package io.lumeo.policies;

import java.util.regex.Pattern;

/// Validates a policy's permanent id. Snapshots carry it in a tag, so only tag characters are
/// allowed.
final class PolicyIdValidator {
  private static final Pattern PATTERN = Pattern.compile("[a-z0-9][a-z0-9._-]{0,62}");

  private PolicyIdValidator() {}

  static boolean isValid(String id) {
    return PATTERN.matcher(id).matches();
  }

  static String require(String id) {
    if (!isValid(id)) {
      throw new IllegalArgumentException(
          ("invalid policy id \"%s\": expected 1 to 63 of a-z, 0-9, dot, dash and"
                  + " underscore, starting with a letter or digit")
              .formatted(id));
    }
    return id;
  }
}
