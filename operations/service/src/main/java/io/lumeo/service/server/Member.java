package io.lumeo.service.server;

import io.lumeo.agent.HostSetup;
import io.lumeo.agent.PollResult;
import io.lumeo.block.StorageException;
import io.lumeo.configuration.settings.HostSettings;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.health.CommandTarget;
import io.lumeo.storage.health.Health;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/// One system of a server.
///
/// @param look its latest poll, if there was one
/// @param opening gives its driver, and asks the system nothing
/// @param isPolled whether an agent looks after it
/// @param requestPoll asks that agent for an early poll, without waiting
/// @param commandOptions by which a command finds the configuration that names it
public record Member(
    HostSettings settings,
    Optional<PollResult> look,
    Supplier<HostSetup> opening,
    boolean isPolled,
    Runnable requestPoll,
    List<String> commandOptions) {

  /// @throws StorageException.NotFound if there is none of that name
  static Member named(String name, List<Member> members) throws StorageException {
    return members.stream()
        .filter(member -> member.name().equals(name))
        .findFirst()
        .orElseThrow(() ->
            new StorageException.NotFound(
                "there is no system '%s'; the configuration has %s"
                    .formatted(
                        name,
                        members.stream().map(Member::name).collect(Collectors.joining(", ")))));
  }

  public String name() {
    return settings.name();
  }

  /// How the commands that are shown to people reach it.
  public CommandTarget commandTarget() {
    return settings.namedTarget(commandOptions);
  }

  /// Its driver.
  ///
  /// @throws StorageException.Failed before the first poll, unless it needs none to be shown
  HostSetup setup() throws StorageException {
    return ready().orElseThrow(this::notPolled);
  }

  private Optional<HostSetup> ready() {
    return look.map(PollResult::host)
        .or(() -> Optional.of(opening.get()).filter(host -> host.system().isInventoryCheap()));
  }

  /// Its last known inventory. A system that is cheap to ask is read now; others are not, so that
  /// viewers do not load them.
  public Optional<Inventory> inventory() {
    var cheap = ready().map(HostSetup::system).filter(StorageSystem::isInventoryCheap);
    if (cheap.isEmpty()) {
      return known();
    }
    try {
      var current = cheap.get().inventory();
      if (known().filter(polled -> !states(polled).equals(states(current))).isPresent()) {
        requestPoll.run();
      }
      return Optional.of(current);
    } catch (StorageFailure _) {
      if (look.orElse(null) instanceof PollResult.Seen) {
        requestPoll.run(); // which reports the failure
      }
      return known();
    }
  }

  private static List<Health.State> states(Inventory inventory) {
    return inventory.pools().stream().map(pool -> pool.health().state()).toList();
  }

  /// The same for a caller that cannot do without.
  public Inventory seen() throws StorageException {
    return inventory().orElseThrow(this::notPolled);
  }

  private Optional<Inventory> known() {
    return switch (look.orElse(null)) {
      case PollResult.Seen latest -> Optional.of(latest.inventory().withUsage(latest.usage()));
      case PollResult.Missed missed -> Optional.ofNullable(missed.last());
      case null -> Optional.empty();
    };
  }

  private StorageException notPolled() {
    return new StorageException.Failed(
        "%s was not looked at yet; try again in a moment".formatted(name()));
  }
}
