package io.lumeo.rest.operations;

import io.lumeo.agent.PollResult;
import io.lumeo.alerts.Status;
import io.lumeo.alerts.StatusBoard;
import io.lumeo.storage.Capability;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Pool;
import io.lumeo.storage.Volume;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// A system at a glance.
///
/// @param kind as the configuration has it, for display: `lvm`, `pool`
/// @param where its folder, or how `ssh` calls it; `this machine` for its own volume groups
/// @param status that of its worst alert; at least a warning while it does not answer
/// @param problem why it could not be looked at, or null
/// @param lookedAt when it last answered, or null if it never did
/// @param sizeBytes of its groups, and of its pools that draw from none
public record SystemView(
    String name,
    String kind,
    String where,
    State state,
    Status status,
    @Nullable String problem,
    @Nullable Instant lookedAt,
    int pools,
    int volumes,
    int snapshots,
    long sizeBytes,
    long usedBytes,
    long freeBytes,
    List<Capability> capabilities) {

  /// Whether it answers.
  public enum State {
    OK,
    FAILING,
    UNKNOWN
  }

  /// One that was just looked at, or was not.
  static SystemView of(PollResult look, StatusBoard statuses) {
    return of(new ManagedSystems.Member(look.host().settings(), Optional.of(look)), statuses);
  }

  static SystemView of(ManagedSystems.Member member, StatusBoard statuses) {
    var inventory = member.inventory();
    var roots =
        inventory.stream()
            .flatMap(seen -> seen.pools().stream())
            .filter(pool -> pool.parent() == null)
            .map(Pool::data)
            .toList();
    var volumes = inventory.map(Inventory::volumes).orElse(List.of());
    var snapshots = (int) volumes.stream().filter(Volume::isSnapshot).count();
    var size = roots.stream().mapToLong(usage -> usage.sizeBytes()).sum();
    var used = roots.stream().mapToLong(usage -> usage.usedBytes()).sum();
    return new SystemView(
        member.name(),
        member.settings().location().kind(),
        member.settings().location().where(),
        state(member),
        statuses.of(member.name()).or(state(member) == State.FAILING ? Status.WARNING : Status.OK),
        member.look().orElse(null) instanceof PollResult.Missed missed ? missed.reason() : null,
        inventory.map(Inventory::takenAt).orElse(null),
        inventory.map(seen -> seen.pools().size()).orElse(0),
        volumes.size() - snapshots,
        snapshots,
        size,
        used,
        size - used,
        inventory.stream()
            .flatMap(seen -> seen.pools().stream())
            .flatMap(pool -> pool.capabilities().stream())
            .distinct()
            .sorted()
            .toList());
  }

  private static State state(ManagedSystems.Member member) {
    return switch (member.look().orElse(null)) {
      case PollResult.Seen _ -> State.OK;
      case PollResult.Missed _ -> State.FAILING;
      case null -> State.UNKNOWN;
    };
  }
}
