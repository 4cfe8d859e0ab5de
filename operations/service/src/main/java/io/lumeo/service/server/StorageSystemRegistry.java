package io.lumeo.service.server;

import io.lumeo.agent.ManagedHost;
import io.lumeo.alerts.BuiltInAlertRules;
import io.lumeo.alerts.HealthOverview;
import io.lumeo.block.StorageException;
import io.lumeo.changes.ChangeService;
import io.lumeo.common.process.TimeSource;
import io.lumeo.configuration.settings.HostSettings;
import io.lumeo.service.client.RemoteDriverMessages;
import java.nio.file.Path;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// The systems under `/api/v1/systems`: those of the server's agent, if any, and the served pool,
/// whether or not the agent manages it. Thread-safe.
public final class StorageSystemRegistry {

  private final Optional<AgentFacade> managed;
  private final Optional<ManagedHost> pool;
  private final ChangeService changes;

  private final Path state;

  /// @param pool the served pool, used where the configuration has no system with its directory
  /// @param state the state directory of that pool
  public StorageSystemRegistry(
      Optional<AgentFacade> managed, Optional<ManagedHost> pool, Path state) {
    this.state = state;

    this.managed = managed;
    this.pool = pool;
    this.changes =
        managed
            .map(all -> all.state().changes())
            .orElseGet(() -> new ChangeService(TimeSource.system()));
  }

  Optional<AgentFacade> managed() {
    return managed;
  }

  public List<RegisteredStorageSystem> members() {
    var members = new ArrayList<>(managed.map(AgentFacade::members).orElse(List.of()));
    if (pool.isPresent() && members.stream().noneMatch(this::isServed)) {
      members.add(
          new RegisteredStorageSystem(
              pool.get().settings(), Optional.empty(), pool::get, false, () -> {}, List.of()));
    }
    return members;
  }

  /// The system with this name.
  ///
  /// @throws StorageException if it does not exist
  public RegisteredStorageSystem member(String name) throws StorageException {
    var members = members();
    var own =
        members.stream()
            .filter(member -> name.equals(RemoteDriverMessages.OWN) && isServed(member))
            .findFirst();
    return own.isPresent() ? own.get() : RegisteredStorageSystem.named(name, members);
  }

  /// The system with this name, which must be the served pool.
  RegisteredStorageSystem served(String name) throws StorageException {
    var member = member(name);
    if (!isServed(member)) {
      throw new StorageException.NotFound(
          ("this API resource is not available for system %s; it exists only for the served"
                  + " pool, at systems/%s")
              .formatted(member.name(), RemoteDriverMessages.OWN));
    }
    return member;
  }

  public boolean isServed(RegisteredStorageSystem member) {
    return pool.isPresent()
        && directory(member.settings()).equals(directory(pool.get().settings()));
  }

  private static Optional<Path> directory(HostSettings settings) {
    return settings
        .location()
        .selectingDirectory()
        .map(directory -> directory.toAbsolutePath().normalize());
  }

  /// The options that make a command use the server's configuration.
  public List<String> commandOptions() {
    return managed.map(all -> all.watch().commandOptions()).orElse(List.of());
  }

  /// The options that make a command select a system. There are none for the alias of the served
  /// pool: the commands that use it add their own.
  public List<String> commandOptions(String system) {
    return members().stream()
        .filter(member -> member.name().equals(system))
        .flatMap(member -> member.commandTarget().options().stream())
        .toList();
  }

  public HealthOverview statuses() {
    return managed
        .map(all -> all.watch().statuses())
        .orElseGet(() -> new HealthOverview(BuiltInAlertRules.defaults(), List.of()));
  }

  public Instant now() {
    return managed
        .map(AgentFacade::now)
        .orElseGet(() -> Instant.now().truncatedTo(ChronoUnit.MILLIS));
  }

  // --- changes

  /// Writes to the agent's audit log; without an agent nothing is audited.
  ChangeService changes() {
    return changes;
  }

  Path state(RegisteredStorageSystem member) {
    return member.isPolled() ? managed.orElseThrow().configuration().state() : state;
  }
}
