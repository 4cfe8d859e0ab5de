package io.lumeo.service.server;

import io.lumeo.agent.AgentState;
import io.lumeo.agent.EmbeddedAgent;
import io.lumeo.agent.monitoring.AgentMonitoring;
import io.lumeo.block.StorageException;
import io.lumeo.configuration.Configuration;
import io.lumeo.configuration.ConfigurationDirectory;
import io.lumeo.storage.Inventory;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/// Access to this process's agent: its systems, observations and configuration.
///
/// @param files of the configuration
public record AgentFacade(
    EmbeddedAgent agent, AgentMonitoring watch, ConfigurationDirectory files) {

  AgentState state() {
    return agent.state();
  }

  public Configuration configuration() {
    return state().configuration().get();
  }

  /// The current time, truncated to the stored precision of milliseconds.
  public Instant now() {
    return state().time().instant().truncatedTo(ChronoUnit.MILLIS);
  }

  /// All configured systems, in the order of the file.
  public List<RegisteredStorageSystem> members() {
    var polls =
        watch.lastPolls().stream()
            .collect(Collectors.toMap(poll -> poll.host().name(), poll -> poll));
    return configuration().hosts().stream()
        .map(host ->
            new RegisteredStorageSystem(
                host,
                Optional.ofNullable(polls.get(host.name())),
                () -> agent.setup(host),
                true,
                () -> agent.requestPoll(host.name()),
                watch.commandOptions()))
        .toList();
  }

  /// The system with this name, or all systems.
  ///
  /// @throws StorageException.NotFound if it does not exist
  public List<RegisteredStorageSystem> members(Optional<String> name) throws StorageException {
    return name.isEmpty() ? members() : List.of(member(name.get()));
  }

  /// The system with this name.
  ///
  /// @throws StorageException if it does not exist
  public RegisteredStorageSystem member(String name) throws StorageException {
    return RegisteredStorageSystem.named(name, members());
  }

  /// The inventories of all systems ever seen.
  public List<Inventory> inventories() {
    return members().stream().flatMap(member -> member.inventory().stream()).toList();
  }

  /// The inventory of one system, or of all.
  ///
  /// @throws StorageException if the system does not exist
  public List<Inventory> inventories(Optional<String> system) throws StorageException {
    return system.isEmpty() ? inventories() : member(system.get()).inventory().stream().toList();
  }
}
