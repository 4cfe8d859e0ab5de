package io.lumeo.agent;

import java.util.Locale;

/// A recurring task on a host, such as a policy's snapshots or a trim.
///
/// @param id of the policy, or the name of the trim; empty for what a host has one of
public record RecurringHostJob(Kind kind, String id) {

  public enum Kind {
    /// Snapshots of a policy.
    SNAPSHOT,
    /// Deleting what a policy no longer keeps.
    RETENTION,
    /// Verifying that a policy's snapshots are readable.
    VERIFICATION,
    /// Copying a policy's snapshots to another system.
    COPY,
    /// Comparing those copies with their sources.
    COMPARISON,
    /// Verifying a policy's backups.
    BACKUP_VERIFICATION,
    /// Freeing the data of expired backups.
    BACKUP_PRUNE,
    /// Restoring a backup as a test.
    BACKUP_DRILL,
    /// Comparing pools with their backups.
    SCRUB,
    TRIM
  }

  public static RecurringHostJob snapshot(String policy) {
    return new RecurringHostJob(Kind.SNAPSHOT, policy);
  }

  public static RecurringHostJob retention(String policy) {
    return new RecurringHostJob(Kind.RETENTION, policy);
  }

  public static RecurringHostJob verification(String policy) {
    return new RecurringHostJob(Kind.VERIFICATION, policy);
  }

  /// Returns the job that replicates a policy's snapshots to another system.
  ///
  /// @param copies their id there
  public static RecurringHostJob copy(String copies) {
    return new RecurringHostJob(Kind.COPY, copies);
  }

  /// The full comparison of the copies with this id.
  public static RecurringHostJob comparison(String copies) {
    return new RecurringHostJob(Kind.COMPARISON, copies);
  }

  public static RecurringHostJob trim(String name) {
    return new RecurringHostJob(Kind.TRIM, name);
  }

  /// Formats the job as it is stored and shown: `snapshot:databases`.
  @Override
  public String toString() {
    return kind.name().toLowerCase(Locale.ROOT) + ":" + id;
  }

  static RecurringHostJob parse(String text) {
    var colon = text.indexOf(':');
    return new RecurringHostJob(
        Kind.valueOf(text.substring(0, colon).toUpperCase(Locale.ROOT)), text.substring(colon + 1));
  }
}
