package io.lumeo.service.server;

import io.lumeo.agent.ExclusiveSizeCache;
import io.lumeo.agent.PollResult;
import io.lumeo.agent.monitoring.OnDemandMonitoring;
import io.lumeo.alerts.AlertDetails;
import io.lumeo.configuration.Configuration;
import io.lumeo.service.HostResults;
import io.lumeo.service.ObservedSystem;
import io.lumeo.service.ObservedSystem.ConfiguredSystem;
import io.lumeo.service.ServiceContext;
import io.lumeo.service.StorageSystemForecast;
import io.lumeo.service.SystemObserver;
import io.lumeo.service.UserInteraction;
import io.lumeo.service.environment.StorageSystemSelector;
import io.lumeo.state.StateDatabase;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.InventoryScope;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.health.RemedyCommandTarget;
import io.lumeo.storage.iostat.IoStatReport;
import io.lumeo.storage.naming.VolumeNameResolver;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Answers from the latest polls and calculations of the agent in this process.
record ServerSystemObserver(ServerServiceContext context) implements SystemObserver {

  @Override
  public StorageSystemSelector selector() {
    return StorageSystemSelector.DEFAULT;
  }

  @Override
  public ObservedSystem locate(String system) throws IOException {
    return observe(context.systems().member(system));
  }

  @Override
  public ObservedSystem locateAsPolled(String system) throws IOException {
    var member = context.systems().member(system);
    return observe(member, scope -> member.cachedInventory().or(() -> member.inventory(scope)));
  }

  @Override
  public List<ObservedSystem> all() {
    return context.systems().members().stream().map(this::observe).toList();
  }

  @Override
  public DefaultScope defaultScope() {
    var all = all();
    return new DefaultScope(all, all);
  }

  @Override
  public List<AlertDetails> alerts(@Nullable String system) {
    return context.managed().watch().alerts().stream()
        .filter(one -> system == null || one.alert().system().equals(system))
        .toList();
  }

  /// Omits the systems that the agent has not forecast yet.
  @Override
  public HostResults<StorageSystemForecast> forecasts(
      @Nullable String system, Consumer<StateDatabase> opened) throws IOException {
    var managed = context.managed();
    var outlooks = managed.watch().outlooks();
    var forecasts = new ArrayList<StorageSystemForecast>();
    for (var member : managed.members(Optional.ofNullable(system))) {
      var outlook = outlooks.get(member.name());
      var inventory = member.inventory().orElse(null);
      if (outlook != null && inventory != null) {
        var poll =
            new PollResult.Success(
                member.setup(), context.now(), inventory, List.of(), Duration.ZERO);
        forecasts.add(
            new StorageSystemForecast(
                new VolumeNameResolver(inventory),
                uuid -> inventory.nameOf(uuid).orElse(uuid),
                outlook,
                poll.host()
                    .advisor(inventory, member.commandOptions())
                    .withSnapshotSpace(outlook.spaces()),
                Optional.of(
                    new OnDemandMonitoring(
                        managed.configuration(), managed.state().database(), List.of(poll)))));
      }
    }
    return new HostResults<>(forecasts, forecasts.size(), List.of());
  }

  private ObservedSystem observe(RegisteredStorageSystem member) {
    return observe(member, member::inventory);
  }

  private ObservedSystem observe(
      RegisteredStorageSystem member, Function<InventoryScope, Optional<Inventory>> inventory) {
    var systems = context.systems();
    return new PolledSystem(
        member,
        inventory,
        context::names,
        systems.state(member),
        systems.managed().map(AgentFacade::configuration),
        systems.managed().flatMap(agent -> agent.watch().ioStats(member.name())));
  }

  private record PolledSystem(
      RegisteredStorageSystem member,
      Function<InventoryScope, Optional<Inventory>> latest,
      Function<Inventory, VolumeNameResolver> resolver,
      Path state,
      Optional<Configuration> loadedConfiguration,
      Optional<IoStatReport> polledIoStats)
      implements ObservedSystem {

    @Override
    public String name() {
      return member.name();
    }

    @Override
    public String prefix() {
      return member.name();
    }

    @Override
    public boolean hasInventory() {
      return latest.apply(InventoryScope.POOLS).isPresent();
    }

    @Override
    public StorageSystem reader() throws IOException {
      return member.setup().system();
    }

    @Override
    public <T> T read(
        UserInteraction requester, InventoryScope scope, ServiceContext.SystemQuery<T> query)
        throws IOException {
      return query.run(reader(), names(latest.apply(scope).orElseThrow(member::notPolled)));
    }

    @Override
    public Inventory inventory() throws IOException {
      return latest.apply(InventoryScope.ALL).orElseThrow(member::notPolled);
    }

    @Override
    public Inventory lastInventory() throws IOException {
      return inventory();
    }

    @Override
    public VolumeNameResolver names(Inventory inventory) {
      return resolver.apply(inventory);
    }

    @Override
    public ConfiguredSystem configured() throws IOException {
      return new ConfiguredSystem(member.setup(), loadedConfiguration);
    }

    @Override
    public List<String> commandOptions(StorageSystemSelector given) {
      return member.commandOptions();
    }

    @Override
    public RemedyCommandTarget commandTarget(StorageSystemSelector given) {
      return member.commandTarget();
    }

    @Override
    public ExclusiveSizeCache counts(String pool, Predicate<String> uuids) {
      return ExclusiveSizeCache.read(state, pool, uuids);
    }

    @Override
    public void saveCounts(String pool, ExclusiveSizeCache counts) throws IOException {
      counts.write(state, pool);
    }
  }
}
