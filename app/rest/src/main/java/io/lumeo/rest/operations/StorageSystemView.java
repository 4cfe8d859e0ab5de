package io.lumeo.rest.operations;

import io.lumeo.agent.PollResult;
import io.lumeo.alerts.DisplayedHealthStatus;
import io.lumeo.alerts.HealthOverview;
import io.lumeo.service.server.RegisteredStorageSystem;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.SpaceUsage;
import io.lumeo.storage.StorageCapability;
import io.lumeo.storage.VolumeCounts;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// A summary of a system.
///
/// @param address the SYSTEM that names it in the addresses of commands
/// @param kind the configured kind, such as `lvm` or `ceph`
/// @param location its directory or SSH destination; `this machine` for local LVM
/// @param commandOptions the options that a command on the server needs to resolve its name
/// @param status the worst of its pools, volumes and alerts; at least a warning while it is
///   unreachable
/// @param served whether it is the served pool, which has exports and details
/// @param problem the poll error or a staleness warning, or null
/// @param lastSeenAt when it last responded, or null
/// @param usedBytes the part of `sizeBytes` that is used or reserved
/// @param sizeBytes the capacity of its volume groups and standalone pools
public record StorageSystemView(
    String name,
    String address,
    String kind,
    String location,
    List<String> commandOptions,
    boolean served,
    State state,
    DisplayedHealthStatus status,
    @Nullable String problem,
    @Nullable Instant lastSeenAt,
    int pools,
    int volumes,
    int snapshots,
    long sizeBytes,
    long usedBytes,
    long freeBytes,
    List<StorageCapability> capabilities) {

  /// The reachability of a system.
  public enum State {
    OK,
    FAILING,
    UNKNOWN
  }

  public static StorageSystemView of(
      RegisteredStorageSystem member, HealthOverview statuses, boolean served) {
    return of(member, member.inventory(), statuses, served);
  }

  static StorageSystemView of(
      RegisteredStorageSystem member,
      Optional<Inventory> inventory,
      HealthOverview statuses,
      boolean served) {
    return of(
        member,
        inventory,
        inventory.map(VolumeCounts::of).orElse(VolumeCounts.NONE),
        statuses,
        served);
  }

  /// The view of a system with an inventory that the caller has counted.
  public static StorageSystemView of(
      RegisteredStorageSystem member,
      Optional<Inventory> inventory,
      VolumeCounts counts,
      HealthOverview statuses,
      boolean served) {
    var space = inventory.map(Inventory::totalSpace).orElse(new SpaceUsage(0, 0));
    return new StorageSystemView(
        member.name(),
        member.settings().addressPrefix(),
        member.settings().location().kind(),
        member.settings().location().displayAddress(),
        member.commandOptions(),
        served,
        state(member),
        inventory
            .map(statuses::of)
            .orElse(statuses.of(member.name()))
            .or(
                state(member) == State.FAILING
                    ? DisplayedHealthStatus.WARNING
                    : DisplayedHealthStatus.OK),
        member.lastPoll().orElse(null) instanceof PollResult.Failure missed
            ? missed.reason()
            : inventory.filter(Inventory::isStale).map(_ -> Inventory.STALE_WARNING).orElse(null),
        inventory.map(Inventory::takenAt).orElse(null),
        inventory.map(seen -> seen.pools().size()).orElse(0),
        counts.volumes(),
        counts.snapshots(),
        space.sizeBytes(),
        space.usedBytes(),
        space.freeBytes(),
        inventory.stream()
            .flatMap(seen -> seen.pools().stream())
            .flatMap(pool -> pool.capabilities().stream())
            .distinct()
            .sorted()
            .toList());
  }

  private static State state(RegisteredStorageSystem member) {
    return switch (member.lastPoll().orElse(null)) {
      case PollResult.Success _ -> State.OK;
      case PollResult.Failure _ -> State.FAILING;
      case null -> member.isPolled() ? State.UNKNOWN : State.OK;
    };
  }
}
