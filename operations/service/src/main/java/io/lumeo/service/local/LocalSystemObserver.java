package io.lumeo.service.local;

import io.lumeo.agent.PollResult;
import io.lumeo.agent.monitoring.OnDemandMonitoring;
import io.lumeo.alerts.AlertDetails;
import io.lumeo.block.StorageException;
import io.lumeo.configuration.Configuration;
import io.lumeo.problem.Problem;
import io.lumeo.problem.RemedyAction;
import io.lumeo.service.HostResults;
import io.lumeo.service.ObservedSystem.ConfiguredSystem;
import io.lumeo.service.StorageSystemForecast;
import io.lumeo.service.SystemObserver;
import io.lumeo.service.environment.StorageSystemSelector;
import io.lumeo.state.StateDatabase;
import io.lumeo.storage.naming.StorageAddress;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Polls systems and reads the state database on demand. No agent needs to run.
record LocalSystemObserver(LocalServiceContext context) implements SystemObserver {

  @Override
  public StorageSystemSelector selector() {
    return context.selector();
  }

  @Override
  public ResolvedStorageSystem locate(String system) throws IOException {
    return context.locator().locate(system);
  }

  @Override
  public List<ResolvedStorageSystem> all() throws IOException {
    return context.locator().all(context::warn);
  }

  @Override
  public DefaultScope defaultScope() throws IOException {
    var all = all();
    return new DefaultScope(all, context.locator().localSystems(all));
  }

  @Override
  public List<Problem> programProblems() throws IOException {
    return context.environment().connections().programProblems();
  }

  @Override
  public List<Problem> attachmentProblems(String system) throws IOException {
    var directory = system.isEmpty() ? selector().directory() : StorageAddress.directoryOf(system);
    boolean isThisHost = system.isEmpty() ? !selector().selectsSystem() : system.equals("local");
    return directory.isPresent() || isThisHost
        ? context.environment().connections().attachmentProblems(directory)
        : List.of();
  }

  @Override
  public List<Problem> serverFaults(String system) {
    return new ServerFaultQuery(context.environment(), selector()).run(system);
  }

  @Override
  public List<AlertDetails> alerts(@Nullable String system) throws IOException {
    var only = system == null ? null : context.findConfiguredHost(system);
    var configuration = only == null ? context.configuration() : only.configuration();
    try (var database = context.environment().openState(configuration, "alerts").orElse(null)) {
      var all =
          database == null
              ? List.<AlertDetails>of()
              : new OnDemandMonitoring(configuration, database, List.of()).alerts(context.now());
      // A silence creates the tables of alerts too, but only an agent stores samples.
      if (database == null || (all.isEmpty() && !database.hasComponent("samples"))) {
        throw new StorageException.NotFound(
            "no alert data exists because no agent has run yet",
            RemedyAction.DIAGNOSE.of().withInstruction("run '{command}' to check now"));
      }
      var alerts =
          all.stream()
              .filter(one -> only == null || one.alert().system().equals(only.host()))
              .toList();
      var changed =
          alerts.stream()
              .filter(AlertDetails::isActive)
              .map(one -> one.alert().changedAt())
              .max(Instant::compareTo);
      if (changed.isPresent() && !context.isAgentRunning(configuration)) {
        context.warn(
            "no agent is running, so these alerts may be stale (last change: %s); run '%s' to check now"
                .formatted(
                    changed.get().truncatedTo(ChronoUnit.SECONDS),
                    context.command(RemedyAction.DIAGNOSE.of())));
      }
      return alerts;
    }
  }

  /// Failures of unconfigured systems do not count: this host may have no LVM.
  @Override
  public HostResults<StorageSystemForecast> forecasts(
      @Nullable String only, Consumer<StateDatabase> opened) throws IOException {
    var systems = only == null ? all() : List.of(locate(only));
    var configured = new ArrayList<ConfiguredSystem>();
    for (var system : systems) {
      configured.add(system.open());
    }
    var setups = configured.stream().map(ConfiguredSystem::setup).toList();
    var polls = HostPollResult.all(setups, context.time());
    boolean allFailed = polls.stream().allMatch(poll -> poll.failure() != null);
    var databases = new HashMap<Path, StateDatabase>();
    var forecasts = new ArrayList<StorageSystemForecast>();
    var counted = new ArrayList<HostPollResult>();
    try {
      for (int i = 0; i < systems.size(); i++) {
        var system = systems.get(i);
        var seen =
            polls.get(i).resultOrWarn(system.name(), systems.size() == 1, context.requester());
        if (seen.isPresent()) {
          forecasts.add(forecast(system, seen.get(), configured.get(i).configuration(), databases));
        }
        boolean isDirectory = setups.get(i).settings().location().selectingDirectory().isPresent();
        if (seen.isPresent() || allFailed || isDirectory || configured.get(i).isListed()) {
          counted.add(polls.get(i));
        }
      }
    } finally {
      databases.values().forEach(opened);
    }
    return HostPollResult.results(forecasts, counted);
  }

  /// @param databases the open state databases, by their directories
  private StorageSystemForecast forecast(
      ResolvedStorageSystem system,
      PollResult.Success poll,
      Optional<Configuration> configuration,
      Map<Path, StateDatabase> databases)
      throws IOException {
    var state = configuration.map(Configuration::state);
    if (state.isPresent() && !databases.containsKey(state.get())) {
      context
          .environment()
          .openState(configuration.orElseThrow(), "samples")
          .ifPresent(database -> databases.put(state.get(), database));
    }
    return StorageSystemForecast.of(
        system.names(poll.inventory()),
        poll,
        configuration,
        state.map(databases::get),
        system.commandOptions(selector()),
        context.now());
  }
}
