package io.lumeo.service.server;

import io.lumeo.agent.HostSetup;
import io.lumeo.agent.SpaceCounts;
import io.lumeo.agent.SpaceCounts.Count;
import io.lumeo.agent.change.ChangeService;
import io.lumeo.agent.process.TimeSource;
import io.lumeo.alerts.Rules;
import io.lumeo.alerts.StatusBoard;
import io.lumeo.block.StorageException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.configuration.settings.HostSettings;
import io.lumeo.service.client.DriverBodies;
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
public final class ServedSystems {
  private static final System.Logger LOG = System.getLogger(ServedSystems.class.getName());

  private final Optional<ManagedSystems> managed;
  private final Optional<HostSetup> pool;
  private final ChangeService changes;

  private final Path state;

  /// @param pool the served pool, used where the configuration has no host with its directory
  /// @param state the state directory of that pool
  public ServedSystems(Optional<ManagedSystems> managed, Optional<HostSetup> pool, Path state) {
    this.state = state;

    this.managed = managed;
    this.pool = pool;
    this.changes =
        managed
            .map(all -> all.state().changes())
            .orElseGet(() -> new ChangeService(TimeSource.system()));
  }

  Optional<ManagedSystems> managed() {
    return managed;
  }

  public List<Member> members() {
    var members = new ArrayList<>(managed.map(ManagedSystems::members).orElse(List.of()));
    if (pool.isPresent() && members.stream().noneMatch(this::isServed)) {
      members.add(
          new Member(
              pool.get().settings(), Optional.empty(), pool::get, false, () -> {}, List.of()));
    }
    return members;
  }

  /// The system with this name.
  ///
  /// @throws StorageException if it does not exist
  public Member member(String name) throws StorageException {
    var members = members();
    var own =
        members.stream()
            .filter(member -> name.equals(DriverBodies.OWN) && isServed(member))
            .findFirst();
    return own.isPresent() ? own.get() : Member.named(name, members);
  }

  /// The system with this name, which must be the served pool.
  Member served(String name) throws StorageException {
    var member = member(name);
    if (!isServed(member)) {
      throw new StorageException.NotFound(
          "%s does not have this resource; it exists only for the served pool, systems/%s"
              .formatted(member.name(), DriverBodies.OWN));
    }
    return member;
  }

  public boolean isServed(Member member) {
    return pool.isPresent()
        && directory(member.settings()).equals(directory(pool.get().settings()));
  }

  private static Optional<Path> directory(HostSettings settings) {
    return settings
        .location()
        .selectingDirectory()
        .map(directory -> directory.toAbsolutePath().normalize());
  }

  public StatusBoard statuses() {
    return managed
        .map(all -> all.watch().statuses())
        .orElseGet(() -> new StatusBoard(Rules.defaults(), List.of()));
  }

  public Instant now() {
    return managed
        .map(ManagedSystems::now)
        .orElseGet(() -> Instant.now().truncatedTo(ChronoUnit.MILLIS));
  }

  // --- changes

  /// Writes to the agent's audit log; without an agent nothing is audited.
  ChangeService changes() {
    return changes;
  }

  // --- exclusive space

  /// The latest counts of a system, by uuid.
  public Map<String, Count> counts(Member member, Inventory seen) {
    var all = new HashMap<String, Count>();
    seen.pools().forEach(one -> all.putAll(SpaceCounts.read(state(member), one.uuid()).byUuid()));
    all.putAll(SpaceCounts.in(seen));
    return all;
  }

  /// Computes exclusive space and caches it for listings.
  ///
  /// @throws StorageSystemException if the scan fails
  /// @throws IOException if the system has not been polled yet
  public Map<String, Count> count(
      Member member, Inventory seen, Set<String> volumes, ProgressMonitor progress)
      throws StorageSystemException, IOException {
    var bytes = member.setup().system().exclusiveBytes(volumes, progress);
    var counts = SpaceCounts.at(bytes, now());
    keep(member, seen, counts);
    return counts;
  }

  private synchronized void keep(Member member, Inventory seen, Map<String, Count> fresh) {
    var state = state(member);
    var counted = seen.volumes().stream().filter(volume -> fresh.containsKey(volume.uuid()));
    try {
      for (var uuid : counted.map(Volume::pool).collect(Collectors.toSet())) {
        SpaceCounts.read(state, uuid).with(fresh, seen, uuid).write(state, uuid);
      }
    } catch (IOException e) {
      // The request must succeed even on a full disk; listings keep the older value.
      LOG.log(System.Logger.Level.WARNING, "cannot cache the exclusive space: {0}", e.toString());
    }
  }

  private Path state(Member member) {
    return member.isPolled() ? managed.orElseThrow().configuration().state() : state;
  }
}
