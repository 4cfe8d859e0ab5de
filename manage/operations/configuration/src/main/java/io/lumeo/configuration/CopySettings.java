package io.lumeo.configuration;

import java.time.Duration;
import java.util.Optional;

/// Copies of a policy's snapshots on another host.
///
/// @param id what they belong to there, as snapshots belong to a policy: `databases.on.backup`
/// @param to the name of the host
/// @param pool the thin pool that holds them, `vg0/thin`; empty for the only one there
/// @param retention which of them are kept; what it would not keep is not copied
/// @param verification how it is proven that they can be read
/// @param maximumAge how old the newest may be before it is said
public record CopySettings(
    String id,
    String to,
    Optional<String> pool,
    RetentionSettings retention,
    Optional<VerificationSettings> verification,
    Duration maximumAge) {
  private static final String ON = ".on.";

  static String id(String policy, String host) {
    return policy + ON + host.toLowerCase(java.util.Locale.ROOT).replace('+', '_');
  }

  /// Whether an id belongs to copies of a policy's snapshots, in this or an earlier configuration.
  public static boolean isOf(String policy, String id) {
    return id.startsWith(policy + ON);
  }
}
