package io.lumeo.service.server;

import io.lumeo.agent.AgentState;
import io.lumeo.agent.ForecastSource;
import io.lumeo.agent.JobRunContext;
import io.lumeo.agent.ManagedHost;
import io.lumeo.agent.monitoring.AgentMonitoring;
import io.lumeo.block.StorageException;
import io.lumeo.changes.ChangeAuthor;
import io.lumeo.changes.ChangeRecorder;
import io.lumeo.changes.ChangeService;
import io.lumeo.common.process.TimeSource;
import io.lumeo.configuration.Configuration;
import io.lumeo.configuration.SecretReader;
import io.lumeo.configuration.settings.HostSettings;
import io.lumeo.service.ConfigurationStore;
import io.lumeo.service.HostResults;
import io.lumeo.service.ServiceContext;
import io.lumeo.service.StateDatabaseSession;
import io.lumeo.service.StorageSystemHandle;
import io.lumeo.service.SystemObserver;
import io.lumeo.service.UserInteraction;
import io.lumeo.service.environment.LocalUser;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.InventoryScope;
import io.lumeo.storage.Volume;
import io.lumeo.storage.naming.VolumeNameResolver;
import java.io.IOException;
import java.nio.file.Path;
import java.time.ZoneId;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;

/// The context of a request to a server. It uses the open systems, state and cached inventories of
/// the agent in this process. Without an agent, only the volumes of the served pool can be changed.
///
/// @param host restricts requests about all hosts to this one
public record ServerServiceContext(
    StorageSystemRegistry systems,
    ChangeAuthor author,
    UserInteraction requester,
    Optional<String> host)
    implements ServiceContext {
  public ServerServiceContext withHost(Optional<String> only) {
    return new ServerServiceContext(systems, author, requester, only);
  }

  @Override
  public String callerName() {
    var local = LocalUser.current();
    return author.actor().equals(local.actor())
        ? local.name()
        : author.actor().replaceFirst("^(user|token):", "");
  }

  @Override
  public TimeSource time() {
    return systems.managed().map(all -> all.state().time()).orElseGet(TimeSource::system);
  }

  @Override
  public RandomGenerator random() {
    return new Random();
  }

  @Override
  public SystemObserver observer() {
    return new ServerSystemObserver(this);
  }

  /// Changes the state database without an audit record, unless this is a dry run. The server has
  /// recorded the request itself.
  @Override
  public void changeState(String verb, List<String> targets, String reason, StateChange change)
      throws IOException {
    if (!dryRun()) {
      change.apply(managed().state().database());
    }
  }

  @Override
  public StorageSystemHandle open(String system) throws IOException {
    return new StorageSystemHandle(
        systems.member(system).setup(),
        systems.managed().map(AgentFacade::configuration),
        this::names);
  }

  /// Resolves names, and times in this machine's zone.
  VolumeNameResolver names(Inventory inventory) {
    return new VolumeNameResolver(inventory)
        .withTimeSelection(() -> now().atZone(ZoneId.systemDefault()));
  }

  @Override
  public ManagedHost open(Configuration configuration, HostSettings settings) {
    return managed().agent().setup(settings);
  }

  @Override
  public <T> T read(String system, InventoryScope scope, SystemQuery<T> query) throws IOException {
    return observer().locate(system).read(requester, scope, query);
  }

  @Override
  public VolumeNameResolver readConfigured(String system) throws IOException {
    var members = managed().members(system.isEmpty() ? host : Optional.of(system));
    if (members.size() != 1) {
      throw new StorageException.InvalidArgument("specify the 'system' that contains the volumes");
    }
    return new VolumeNameResolver(members.getFirst().setup().system().basicInventory());
  }

  @Override
  public List<HostSettings> hosts(Configuration configuration) throws IOException {
    return managed().members(host).stream().map(RegisteredStorageSystem::settings).toList();
  }

  @Override
  public <T> HostResults<T> collectFromHosts(
      Configuration configuration, BiFunction<Inventory, Supplier<ForecastSource>, List<T>> rows)
      throws IOException {
    var inventories = managed().inventories(host);
    var all = inventories.stream().flatMap(seen -> rows.apply(seen, managed()::watch).stream());
    return new HostResults<>(all.toList(), inventories.size(), List.of());
  }

  @Override
  public ConfigurationStore configurationStore(String system) {
    return new AgentConfigurationStore(
        managed(), ChangeAuthor.isLocalUser(author.actor()) ? callerName() : author.actor());
  }

  @Override
  public Optional<Configuration> findConfiguration(String system) {
    return systems.managed().map(AgentFacade::configuration);
  }

  @Override
  public boolean trustsAdministrators() {
    return findConfiguration("").filter(all -> all.server().trustAdministrators()).isPresent();
  }

  @Override
  public Path stateDirectory(String system) {
    return managed().configuration().state();
  }

  @Override
  public SecretReader secrets() {
    return managed().state().secrets();
  }

  @Override
  public <T> T withState(Configuration configuration, String component, StateQuery<T> query)
      throws IOException {
    return query.run(Optional.of(managed().state().database()));
  }

  @Override
  public ChangeService changes(Optional<Configuration> configuration) {
    return systems.changes();
  }

  @Override
  public StateDatabaseSession workspace(Optional<Configuration> configuration) {
    var state = managed().state().requestedBy(author.actor(), dryRun());
    return new AgentStateSession(state, state.changes(), state.recorder(), managed().watch());
  }

  @Override
  public boolean hasAgent(Configuration configuration) {
    return systems.managed().isPresent();
  }

  @Override
  public void refresh(String system) {
    systems
        .managed()
        .ifPresent(all -> {
          all.agent().refresh(system);
          if (!dryRun()) {
            all.watch().recheck(system);
          }
        });
  }

  @Override
  public String displayName(VolumeNameResolver names, Volume volume) {
    return names.inventory().nameOf(volume);
  }

  @Override
  public List<String> commandOptions() {
    return systems.commandOptions();
  }

  AgentFacade managed() {
    return systems
        .managed()
        .orElseThrow(() -> new IllegalStateException("this server has no agent"));
  }

  private record AgentStateSession(
      AgentState state, ChangeService changes, ChangeRecorder recorder, AgentMonitoring watch)
      implements StateDatabaseSession {
    @Override
    public JobRunContext runContext(ManagedHost host) {
      return new JobRunContext(host, state, watch, () -> false);
    }

    @Override
    public JobRunContext runContext(ManagedHost host, Inventory inventory) {
      return runContext(host);
    }
  }
}
