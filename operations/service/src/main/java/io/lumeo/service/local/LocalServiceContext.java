package io.lumeo.service.local;

import io.lumeo.agent.ForecastSource;
import io.lumeo.agent.ManagedHost;
import io.lumeo.agent.monitoring.OnDemandMonitoring;
import io.lumeo.audit.AuditEntry;
import io.lumeo.audit.AuditResult;
import io.lumeo.block.StorageException;
import io.lumeo.changes.ChangeAuthor;
import io.lumeo.changes.ChangeService;
import io.lumeo.common.process.TimeSource;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.configuration.Configuration;
import io.lumeo.configuration.SecretReader;
import io.lumeo.configuration.settings.HostSettings;
import io.lumeo.host.StorageDirectories;
import io.lumeo.service.HostResults;
import io.lumeo.service.ServiceContext;
import io.lumeo.service.StorageSystemHandle;
import io.lumeo.service.SystemObserver;
import io.lumeo.service.UserInteraction;
import io.lumeo.service.client.RunningServerInfo;
import io.lumeo.service.config.ConfigurationFile;
import io.lumeo.service.config.FileConfigurationStore;
import io.lumeo.service.config.PoolConfigFiles;
import io.lumeo.service.environment.ProcessEnvironment;
import io.lumeo.service.environment.StorageSystemSelector;
import io.lumeo.state.StateDatabaseException;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.InventoryScope;
import io.lumeo.storage.Volume;
import io.lumeo.storage.naming.StorageAddress;
import io.lumeo.storage.naming.VolumeNameResolver;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;

/// The service context of a process without its own agent, such as a command or plug-in. It opens
/// systems, the state database and the audit log on demand, even while an agent is running.
public record LocalServiceContext(
    ProcessEnvironment environment, StorageSystemSelector selector, UserInteraction requester)
    implements ServiceContext {
  public StorageSystemLocator locator() {
    return new StorageSystemLocator(environment, selector);
  }

  public ConfigurationLocator configurations() {
    return new ConfigurationLocator(environment, selector);
  }

  /// The configuration file of the default system.
  public ConfigurationFile file() throws IOException {
    return configurations().fileOf("");
  }

  @Override
  public ChangeAuthor author() throws IOException {
    return environment.manualAuthor();
  }

  @Override
  public String callerName() {
    return environment.author();
  }

  @Override
  public TimeSource time() {
    return environment.time();
  }

  @Override
  public RandomGenerator random() {
    return environment.random();
  }

  @Override
  public SystemObserver observer() {
    return new LocalSystemObserver(this);
  }

  @Override
  public void changeState(String verb, List<String> targets, String reason, StateChange change)
      throws IOException {
    if (dryRun()) {
      return;
    }
    try (var session = workspace(Optional.of(configuration()))) {
      var entry =
          AuditEntry.of(environment.actor(), "local", verb, AuditResult.DONE, reason)
              .withTargets(targets, "");
      var pending = session.begin(entry);
      change.apply(session.database());
      pending.end(List.of(entry));
    }
  }

  @Override
  public StorageSystemHandle open(String system) throws IOException {
    var located = locator().locate(system);
    var opened = located.open();
    requester.onOpen(HostSettings.labels(List.of(opened.setup().settings())));
    return new StorageSystemHandle(opened.setup(), opened.configuration(), located::names);
  }

  @Override
  public StorageSystemHandle openDespiteFaults(String system) throws IOException {
    try {
      return open(system);
    } catch (StateDatabaseException | StorageException.InvalidArgument fault) {
      var located = locator().locate(system);
      var directory =
          located.directory().filter(StorageDirectories::containsPool).orElseThrow(() -> fault);
      if (RunningServerInfo.find(directory).isEmpty()) {
        throw fault;
      }
      warn(String.valueOf(fault.getMessage()));
      var host =
          new HostResolver(environment)
              .setup(HostResolver.inDirectory("local", directory), located.state(), false);
      return new StorageSystemHandle(
          host.with(new ServerRequiredSystem(host.system(), directory)),
          Optional.empty(),
          located::names);
    }
  }

  @Override
  public ManagedHost open(Configuration configuration, HostSettings host) throws IOException {
    return open(configuration, List.of(host)).getFirst();
  }

  /// Opens hosts of a configuration, bound to its installation.
  public List<ManagedHost> open(Configuration configuration, List<HostSettings> hosts)
      throws IOException {
    var systems = new HostResolver(environment);
    requester.onOpen(HostSettings.labels(hosts));
    var own = systems.installation(configuration);
    var setups = new ArrayList<ManagedHost>();
    for (var host : hosts) {
      setups.add(own.apply(systems.setup(host, configuration.state(), selector.sudo())));
    }
    return setups;
  }

  /// Returns the hosts that the command's options select. A pool's directory stands for all hosts
  /// of its own configuration, and only for itself in a shared one.
  @Override
  public List<HostSettings> hosts(Configuration configuration) throws IOException {
    var pool =
        ConfigurationFile.selectedPool(selector.configuration(), selector.directory(), environment);
    if (selector.host().isPresent() || pool.isEmpty()) {
      return HostResolver.selectByName(selector.host().orElse(null), configuration.hosts());
    }
    var own = pool.get().resolve(PoolConfigFiles.FILE).toAbsolutePath().normalize();
    return own.equals(file().path().toAbsolutePath().normalize())
        ? configuration.hosts()
        : List.of(PoolConfigFiles.requireHost(configuration, pool.get()));
  }

  @Override
  public <T> T read(String system, InventoryScope scope, SystemQuery<T> query) throws IOException {
    return read(locator().locate(system), scope, query);
  }

  /// Runs a query while the system is kept open.
  public <T> T read(ResolvedStorageSystem system, InventoryScope scope, SystemQuery<T> query)
      throws IOException {
    return system.read(requester, scope, query);
  }

  @Override
  public VolumeNameResolver readConfigured(String system) throws IOException {
    return configurations().names(system);
  }

  @Override
  public <T> HostResults<T> collectFromHosts(
      Configuration configuration, BiFunction<Inventory, Supplier<ForecastSource>, List<T>> rows)
      throws IOException {
    var polls = HostPollResult.all(open(configuration, hosts(configuration)), time());
    var all = new ArrayList<T>();
    try (var samples = environment.openState(configuration, "samples").orElse(null)) {
      for (var poll : polls) {
        var seen = poll.resultOrWarn(poll.result().host().name(), polls.size() == 1, requester);
        if (seen.isPresent()) {
          Supplier<ForecastSource> forecasts =
              () ->
                  samples == null
                      ? ForecastSource.none()
                      : new OnDemandMonitoring(configuration, samples, List.of(seen.get()))
                          .forecastSource(now());
          all.addAll(rows.apply(seen.get().inventory(), forecasts));
        }
      }
    }
    return HostPollResult.results(all, polls);
  }

  @Override
  public FileConfigurationStore configurationStore(String system) throws IOException {
    return new FileConfigurationStore(environment, configurations().fileOf(system));
  }

  @Override
  public Optional<Configuration> findConfiguration(String system) throws IOException {
    return isSelected(system)
        ? locator().locate(system).configured().configuration()
        : ConfigurationFile.readIfPresent(selector.configuration(), environment);
  }

  @Override
  public Path stateDirectory(String system) throws IOException {
    var configuration = findConfiguration(system);
    if (configuration.isPresent()) {
      return configuration.get().state();
    }
    return isSelected(system)
        ? locator().locate(system).state()
        : new HostResolver(environment).state(selector.state(), configuration);
  }

  /// Whether the request names a host, or the directory of an existing pool or cluster.
  private boolean isSelected(String system) {
    var directory =
        system.isEmpty()
            ? ConfigurationFile.selectedPool(
                selector.configuration(), selector.directory(), environment)
            : StorageAddress.directoryOf(system);
    return directory
        .map(it -> StorageDirectories.containsPool(it) || StorageDirectories.containsCluster(it))
        .orElse(!system.isEmpty() || selector.selectsSystem());
  }

  @Override
  public SecretReader secrets() {
    return environment.secrets();
  }

  @Override
  public <T> T withState(Configuration configuration, String component, StateQuery<T> query)
      throws IOException {
    try (var database = environment.openState(configuration, component).orElse(null)) {
      return query.run(Optional.ofNullable(database));
    }
  }

  @Override
  public ChangeService changes(Optional<Configuration> configuration) {
    var changes = new ChangeService(time());
    return configuration
        .map(it -> changes.recordedIn(LocalStateSession.recorder(environment, it)))
        .orElse(changes);
  }

  @Override
  public LocalStateSession workspace(Optional<Configuration> configuration) throws IOException {
    return LocalStateSession.open(environment, configuration, dryRun());
  }

  @Override
  public boolean hasAgent(Configuration configuration) throws IOException {
    return environment.agentPid(configuration).isPresent();
  }

  /// Does nothing: this context caches no inventory.
  @Override
  public void refresh(String host) {}

  @Override
  public String displayName(VolumeNameResolver names, Volume volume) {
    return names.address(volume).toString();
  }

  @Override
  public List<String> commandOptions() {
    return selector.arguments();
  }

  /// Whether an agent is updating the state that the caller has just read.
  public boolean isAgentRunning(Configuration configuration) throws IOException {
    try {
      return hasAgent(configuration);
    } catch (StateDatabaseException _) {
      return true; // the state was just read, so this means an agent on another machine has it
    }
  }

  /// A host name and the configuration whose state and audit log cover it.
  public record HostInConfiguration(Configuration configuration, String host) {}

  /// Finds the configuration that lists a system.
  ///
  /// @param typed [StorageAddress#system], not empty; a colon may follow
  /// @throws StorageException.NotFound if no configuration has it
  public HostInConfiguration findConfiguredHost(String typed) throws IOException {
    var system = typed.replaceFirst("(?<=.):$", "");
    var directory = StorageAddress.directoryOf(system);
    if (directory.isPresent()) {
      var read = ConfigurationFile.select(selector.configuration(), directory, environment).read();
      return new HostInConfiguration(
          read, PoolConfigFiles.requireHost(read, directory.get()).name());
    }
    var found = locator().locate(system).configured();
    if (!found.isListed()) {
      throw new StorageException.NotFound(
          "system %s is not in any known configuration; specify its configuration with --config"
              .formatted(HumanFormat.sanitize(system)));
    }
    return new HostInConfiguration(found.configuration().orElseThrow(), found.setup().name());
  }
}
