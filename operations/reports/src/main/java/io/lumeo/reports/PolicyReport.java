package io.lumeo.reports;

import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// A report's section on one policy on one host.
///
/// @param lastSuccess null if there was none yet
/// @param lastVerified null if there was none yet
/// @param snapshots the number of snapshots
/// @param copies the progress of each destination
/// @param verdicts the retention decisions for the newest snapshots, newest first
public record PolicyReport(
    String name,
    @Nullable Instant lastSuccess,
    boolean isOverdue,
    @Nullable Instant lastVerified,
    int snapshots,
    List<ReplicationProgress> copies,
    List<Verdict> verdicts) {
  private static final int MAX_VERDICTS = 30;

  /// The progress of one destination.
  ///
  /// @param upTo the time up to which snapshots were transferred; null if none was
  public record ReplicationProgress(String host, @Nullable Instant upTo) {}

  /// The decision of the next retention run for a snapshot.
  public record Verdict(String snapshot, boolean isKept, String reason) {
    String label() {
      return isKept ? "kept" : "to be deleted";
    }
  }

  public PolicyReport {
    copies = List.copyOf(copies);
    verdicts = List.copyOf(verdicts.subList(0, Math.min(MAX_VERDICTS, verdicts.size())));
  }

  /// The line above the verdicts.
  String title() {
    return verdicts.size() < snapshots
        ? "The newest %d of %d snapshots of %s".formatted(verdicts.size(), snapshots, name)
        : "Snapshots of %s".formatted(name);
  }
}
