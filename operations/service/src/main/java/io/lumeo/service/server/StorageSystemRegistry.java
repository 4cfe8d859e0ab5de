package io.lumeo.service.server;

import io.lumeo.agent.ExclusiveSizeCache;
import io.lumeo.agent.ExclusiveSizeCache.Count;
import io.lumeo.agent.ManagedHost;
import io.lumeo.agent.change.ChangeService;
import io.lumeo.agent.process.TimeSource;
import io.lumeo.alerts.BuiltInAlertRules;
import io.lumeo.alerts.HealthOverview;
import io.lumeo.block.StorageException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.configuration.settings.HostSettings;
import io.lumeo.service.client.RemoteDriverMessages;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.StorageSystemException;
import io.lumeo.storage.Volume;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/// The systems under `/api/v1/systems`: those of the server's agent, if any, and the served pool,
/// whether or not the agent manages it. Thread-safe.
public final class StorageSystemRegistry {
  private static final System.Logger LOG = System.getLogger(StorageSystemRegistry.class.getName());

  private final Optional<AgentFacade> managed;
  private final Optional<ManagedHost> pool;
  private final ChangeService changes;

  private final Path state;

  /// @param pool the served pool, used where the configuration has no host with its directory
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

  // --- exclusive space

  /// The latest counts of a system, by uuid.
  public Map<String, Count> counts(RegisteredStorageSystem member, Inventory inventory) {
    var all = new HashMap<String, Count>();
    inventory
        .pools()
        .forEach(one -> all.putAll(ExclusiveSizeCache.read(state(member), one.uuid()).byUuid()));
    all.putAll(ExclusiveSizeCache.in(inventory));
    return all;
  }

  /// Computes exclusive space and caches it for listings.
  ///
  /// @throws StorageSystemException if the scan fails
  /// @throws IOException if the system has not been polled yet
  public Map<String, Count> count(
      RegisteredStorageSystem member,
      Inventory inventory,
      Set<String> volumes,
      ProgressMonitor progress)
      throws StorageSystemException, IOException {
    var bytes = member.setup().system().exclusiveBytes(volumes, progress);
    var counts = ExclusiveSizeCache.at(bytes, now());
    saveCounts(member, inventory, counts);
    return counts;
  }

  private synchronized void saveCounts(
      RegisteredStorageSystem member, Inventory inventory, Map<String, Count> fresh) {
    var state = state(member);
    var counted = inventory.volumes().stream().filter(volume -> fresh.containsKey(volume.uuid()));
    try {
      for (var uuid : counted.map(Volume::pool).collect(Collectors.toSet())) {
        ExclusiveSizeCache.read(state, uuid).with(fresh, inventory, uuid).write(state, uuid);
      }
    } catch (IOException e) {
      // The request must succeed even on a full disk; listings keep the older value.
      LOG.log(
          System.Logger.Level.WARNING,
          "cannot cache the exclusive space usage of volumes: {0}",
          e.toString());
    }
  }

  private Path state(RegisteredStorageSystem member) {
    return member.isPolled() ? managed.orElseThrow().configuration().state() : state;
  }
}
