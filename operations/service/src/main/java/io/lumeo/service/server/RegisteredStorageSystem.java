package io.lumeo.service.server;

import io.lumeo.agent.ManagedHost;
import io.lumeo.agent.PollResult;
import io.lumeo.block.StorageException;
import io.lumeo.configuration.settings.HostSettings;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.InventoryScope;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.health.HealthStatus;
import io.lumeo.storage.health.RemedyCommandTarget;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/// A storage system registered with a server.
///
/// @param lastPoll the latest poll, if any
/// @param setupSupplier supplies the driver without contacting the system
/// @param isPolled whether an agent manages the system
/// @param requestPoll requests an early poll, without waiting
/// @param commandOptions the options that make a command find its configuration
public record RegisteredStorageSystem(
    HostSettings settings,
    Optional<PollResult> lastPoll,
    Supplier<ManagedHost> setupSupplier,
    boolean isPolled,
    Runnable requestPoll,
    List<String> commandOptions) {

  /// @throws StorageException.NotFound if there is none of that name
  static RegisteredStorageSystem named(String name, List<RegisteredStorageSystem> members)
      throws StorageException {
    return members.stream()
        .filter(member -> member.name().equals(name))
        .findFirst()
        .orElseThrow(() ->
            new StorageException.NotFound(
                "system '%s' does not exist; configured systems: %s"
                    .formatted(
                        name,
                        members.stream()
                            .map(RegisteredStorageSystem::name)
                            .collect(Collectors.joining(", ")))));
  }

  public String name() {
    return settings.name();
  }

  /// The target for suggested commands.
  public RemedyCommandTarget commandTarget() {
    return settings.namedTarget(commandOptions);
  }

  /// The system's driver.
  ///
  /// @throws StorageException.Unavailable before the first poll, unless its inventory is cheap to
  ///   read
  ManagedHost setup() throws StorageException {
    return ready().orElseThrow(this::notPolled);
  }

  private Optional<ManagedHost> ready() {
    return lastPoll
        .map(PollResult::host)
        .or(() ->
            Optional.of(setupSupplier.get()).filter(host -> host.system().isInventoryCheap()));
  }

  /// The latest inventory. Cheap inventories are read now; others come from the last poll, so that
  /// viewers cause no load.
  public Optional<Inventory> inventory() {
    return inventory(InventoryScope.ALL);
  }

  /// Like [#inventory()], but a cheap inventory is read only for a scope.
  Optional<Inventory> inventory(InventoryScope scope) {
    var cheap = ready().map(ManagedHost::system).filter(StorageSystem::isInventoryCheap);
    if (cheap.isEmpty()) {
      return cachedInventory();
    }
    try {
      var current = scope.probingContent().lookUp(cheap.get());
      if (cachedInventory().filter(polled -> !states(polled).equals(states(current))).isPresent()) {
        requestPoll.run();
      }
      return Optional.of(current);
    } catch (StorageException _) {
      if (lastPoll.orElse(null) instanceof PollResult.Success) {
        requestPoll.run(); // which reports the failure
      }
      return cachedInventory();
    }
  }

  private static List<HealthStatus.State> states(Inventory inventory) {
    return inventory.pools().stream().map(pool -> pool.health().state()).toList();
  }

  /// The latest inventory, which must exist.
  ///
  /// @throws StorageException if the system has not been polled yet
  public Inventory requireInventory() throws StorageException {
    return inventory().orElseThrow(this::notPolled);
  }

  /// The inventory of the last poll, without contacting the system.
  public Optional<Inventory> cachedInventory() {
    return switch (lastPoll.orElse(null)) {
      case PollResult.Success latest -> Optional.of(latest.inventory().withUsage(latest.usage()));
      case PollResult.Failure missed -> Optional.ofNullable(missed.last());
      case null -> Optional.empty();
    };
  }

  StorageException notPolled() {
    return new StorageException.Unavailable(
        "system %s has not been polled yet; try again in a moment".formatted(name()));
  }
}
