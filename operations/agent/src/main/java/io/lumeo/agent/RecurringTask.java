package io.lumeo.agent;

import java.util.Locale;

/// A recurring task on a host, such as a policy's snapshots or a trim.
///
/// @param id of the policy, or the name of the trim; empty for what a host has one of
public record RecurringTask(Kind kind, String id) {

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

  public static RecurringTask snapshot(String policy) {
    return new RecurringTask(Kind.SNAPSHOT, policy);
  }

  public static RecurringTask retention(String policy) {
    return new RecurringTask(Kind.RETENTION, policy);
  }

  public static RecurringTask verification(String policy) {
    return new RecurringTask(Kind.VERIFICATION, policy);
  }

  /// Keeping a policy's snapshots on another host.
  ///
  /// @param copies their id there
  public static RecurringTask copy(String copies) {
    return new RecurringTask(Kind.COPY, copies);
  }

  /// The full comparison of the copies with this id.
  public static RecurringTask comparison(String copies) {
    return new RecurringTask(Kind.COMPARISON, copies);
  }

  public static RecurringTask trim(String name) {
    return new RecurringTask(Kind.TRIM, name);
  }

  /// As it is stored, and shown: `snapshot:databases`.
  @Override
  public String toString() {
    return kind.name().toLowerCase(Locale.ROOT) + ":" + id;
  }

  static RecurringTask parse(String text) {
    var colon = text.indexOf(':');
    return new RecurringTask(
        Kind.valueOf(text.substring(0, colon).toUpperCase(Locale.ROOT)), text.substring(colon + 1));
  }
}
