package io.lumeo.agent.migration;

import java.time.Instant;
import java.time.temporal.ChronoUnit;
import org.jspecify.annotations.Nullable;

/// A [VolumeMigration] at a glance, as commands and REST show it.
///
/// @param volume the uuid of the one that moves
/// @param from its address at the start
/// @param to the address that it is to have
/// @param copiedUpTo when the newest snapshot was taken that has arrived; null if none has
/// @param pendingBytes of the newest snapshot; null if there is none
public record MigrationStatus(
    String id,
    String volume,
    String from,
    String to,
    State state,
    @Nullable Instant copiedUpTo,
    @Nullable Long pendingBytes) {

  /// The state of a migration.
  public enum State {
    COPYING,
    PAUSED,
    /// A cutover has started but not completed.
    FINISHING,
    /// A host could not be read.
    UNKNOWN
  }

  public static MigrationStatus of(VolumeMigration migration, MigrationLag lag) {
    var upTo = lag.copiedUpTo();
    var state = migration.policy().enabled() ? State.COPYING : State.PAUSED;
    return of(
        migration,
        lag.isFinishing() ? State.FINISHING : state,
        upTo == null ? null : upTo.truncatedTo(ChronoUnit.SECONDS),
        lag.pendingBytes());
  }

  /// Creates a status without querying the hosts.
  public static MigrationStatus of(VolumeMigration migration, State state) {
    return of(migration, state, null, null);
  }

  private static MigrationStatus of(
      VolumeMigration migration, State state, @Nullable Instant upTo, @Nullable Long pendingBytes) {
    var source = migration.source();
    return new MigrationStatus(
        migration.id(),
        migration.settings().volume(),
        "%s:%s/%s".formatted(source.host(), source.pool(), source.name()),
        migration.destination(),
        state,
        upTo,
        pendingBytes);
  }
}
