package io.lumeo.agent;

import java.util.Locale;

/// A recurring task on a host, such as a policy's snapshots or a trim.
///
/// @param id of the policy, or the name of the trim; empty for what a host has one of
public record Task(Kind kind, String id) {

  public enum Kind {
    /// Snapshots of a policy.
    SNAPSHOT,
    /// Deleting what a policy no longer keeps.
    RETENTION,
    /// Verifying that a policy's snapshots are readable.
    VERIFICATION,
    /// Copying a policy's snapshots to another host.
    COPY,
    /// Comparing those copies with their sources.
    COMPARISON,
    TRIM
  }

  public static Task snapshot(String policy) {
    return new Task(Kind.SNAPSHOT, policy);
  }

  public static Task retention(String policy) {
    return new Task(Kind.RETENTION, policy);
  }

  public static Task verification(String policy) {
    return new Task(Kind.VERIFICATION, policy);
  }

  /// Keeping a policy's snapshots on another host.
  ///
  /// @param copies their id there
  public static Task copy(String copies) {
    return new Task(Kind.COPY, copies);
  }

  /// The full comparison of the copies with this id.
  public static Task comparison(String copies) {
    return new Task(Kind.COMPARISON, copies);
  }

  public static Task trim(String name) {
    return new Task(Kind.TRIM, name);
  }

  /// As it is stored, and shown: `snapshot:databases`.
  @Override
  public String toString() {
    return kind.name().toLowerCase(Locale.ROOT) + ":" + id;
  }

  static Task parse(String text) {
    var colon = text.indexOf(':');
    return new Task(
        Kind.valueOf(text.substring(0, colon).toUpperCase(Locale.ROOT)), text.substring(colon + 1));
  }
}
