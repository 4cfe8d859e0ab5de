package io.lumeo.rest.operations;

import io.lumeo.agent.runs.NextRun;
import io.lumeo.agent.runs.PolicyStatus;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// A policy, what it selects and when it runs.
///
/// @param title or its id if it has none
/// @param selects what says which volumes: `db*:vg0/pg-* [production]`
/// @param volumes those that it selects now: `db1: vg0/pg-main`
/// @param lastRun the latest on any system, or null when there was none
/// @param next the ten runs to come
public record PolicyView(
    String id,
    String title,
    boolean enabled,
    String schedule,
    String zone,
    long jitterSeconds,
    RetentionView retention,
    List<String> selects,
    List<String> volumes,
    PolicyStatus.@Nullable LastRun lastRun,
    List<CopyView> copies,
    List<NextRun> next) {

  /// The snapshots of one system on another host too.
  ///
  /// @param upTo everything up to then is there; null if nothing is yet
  public record CopyView(
      String system, String target, @Nullable String pool, @Nullable Instant upTo) {}

  /// How many of each are kept; 0 turns a rule off.
  public record RetentionView(
      @Nullable Integer hourly,
      @Nullable Integer daily,
      @Nullable Integer weekly,
      @Nullable Integer monthly,
      @Nullable Integer quarterly,
      @Nullable Integer yearly,
      @Nullable Integer last,
      @Nullable Integer minKeep) {}
}
