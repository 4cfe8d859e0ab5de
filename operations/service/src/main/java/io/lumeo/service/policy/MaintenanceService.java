package io.lumeo.service.policy;

import io.lumeo.agent.ForecastSource;
import io.lumeo.agent.JobRunContext;
import io.lumeo.agent.ManagedHost;
import io.lumeo.agent.runs.AutoExtendRun;
import io.lumeo.agent.runs.ResolvedPolicy;
import io.lumeo.agent.runs.RetentionRun;
import io.lumeo.agent.runs.TrimRun;
import io.lumeo.block.StorageException;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.configuration.Configuration;
import io.lumeo.configuration.settings.TrimSettings;
import io.lumeo.problem.RemedyAction;
import io.lumeo.service.ObservedSystem.ConfiguredSystem;
import io.lumeo.service.OperationResult;
import io.lumeo.service.local.LocalServiceContext;
import io.lumeo.service.local.LocalStateSession;
import io.lumeo.storage.Volume;
import io.lumeo.storage.naming.StorageAddress;
import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/// Runs the agent's periodic work on demand: growth, trims and retention.
public record MaintenanceService(LocalServiceContext context) {
  /// Applies the growth rules.
  public List<OperationResult> grow() throws IOException, InterruptedException {
    var configuration = context.configuration();
    try (var session = context.workspace(Optional.of(configuration))) {
      var state = session.state(session.openProblems());
      return new PolicyRunService(context)
          .forEach(
              configuration,
              host -> {
                var inventory = host.system().inventory();
                var now = context.now();
                var forecasts = session.forecasts(host, inventory, now);
                var growth =
                    new AutoExtendRun(new JobRunContext(host, state, forecasts, () -> false));
                return OperationResult.of(host.name(), growth.run(inventory));
              });
    }
  }

  /// Runs one configured trim, or all.
  ///
  /// @throws IOException if no trim matches or the state is inaccessible
  public List<OperationResult> trim(@Nullable String name)
      throws IOException, InterruptedException {
    var configuration = context.configuration();
    var trims = trims(configuration, name);
    context.requester().stop().arm();
    try (var session = context.workspace(Optional.of(configuration))) {
      return new PolicyRunService(context)
          .forEach(configuration, host -> trim(session, host, trims));
    }
  }

  /// Moves the snapshots that policies no longer keep to the trash, after confirmation.
  ///
  /// @param address its path is one policy, which may have been removed, or empty for all
  /// @throws IOException if the policy does not exist, the caller declines, or the state is
  ///   inaccessible
  public List<OperationResult> prune(StorageAddress address)
      throws IOException, InterruptedException {
    var policy = address.path().isEmpty() ? null : address.path();
    var located = located(address);
    var covering =
        located.isPresent() ? located.get().configuration() : Optional.of(context.configuration());
    var configuration =
        covering.orElseGet(() -> Configuration.defaults(context.environment().defaultState()));
    var known = configuration.policyIds();
    if (policy == null && known.isEmpty()) {
      throw new StorageException.NotFound(
          "no policies are configured",
          RemedyAction.ADD_POLICY.of().withInstruction("create one with '{command}'"));
    }
    context.confirm(
        policy == null
            ? "expired snapshots of all policies will be moved to the trash"
            : "expired snapshots of policy %s will be moved to the trash".formatted(policy));
    try (var session = context.workspace(covering)) {
      var found = new AtomicBoolean();
      PolicyRunService.HostOperation work =
          host -> prune(session, host, configuration, policy, found);
      var results =
          located.isPresent()
              ? work.run(located.get().setup())
              : new PolicyRunService(context).forEach(configuration, work);
      if (policy != null && !known.contains(policy) && !found.get()) {
        throw new StorageException.NotFound(
            "policy '%s' does not exist and has no leftover snapshots".formatted(policy));
      }
      return results;
    }
  }

  private static List<TrimSettings> trims(Configuration configuration, @Nullable String name)
      throws StorageException {
    var trims =
        configuration.trim().stream()
            .filter(settings -> name == null || settings.name().equals(name))
            .toList();
    if (trims.isEmpty()) {
      throw new StorageException.NotFound(
          name == null
              ? "no trim schedules are configured"
              : "trim schedule '%s' does not exist".formatted(name),
          RemedyAction.TRIM_VOLUME
              .of(Objects.requireNonNullElse(name, ""))
              .withInstruction("'{command}' trims one volume"));
    }
    return trims;
  }

  private List<OperationResult> trim(
      LocalStateSession session, ManagedHost host, List<TrimSettings> trims) throws IOException {
    var run =
        session.runContext(host, ForecastSource.none(), context.requester().stop()::isRequested);
    var lines = new ArrayList<OperationResult>();
    for (var settings : trims) {
      var volumes = TrimRun.volumes(settings, host.name(), host.system().inventory());
      if (!volumes.isEmpty()) {
        var gain = TrimRun.run(run, settings, volumes.stream().map(Volume::uuid).toList());
        lines.addAll(OperationResult.of(host.name(), gain.report()));
        if (gain.reclaimedBytes().isPresent() && !context.dryRun()) {
          lines.add(
              OperationResult.done(
                  host.name(),
                  settings.name(),
                  HumanFormat.bytes(gain.reclaimedBytes().getAsLong()) + " reclaimed"));
        }
      }
    }
    return lines;
  }

  /// The selected system; empty for all configured hosts.
  private Optional<ConfiguredSystem> located(StorageAddress address) throws IOException {
    if (address.system().isEmpty()
        && context.selector().host().isEmpty()
        && (context.selector().configuration() != null || Files.exists(context.file().path()))) {
      return Optional.empty();
    }
    return Optional.of(context.locator().locate(address.system()).open());
  }

  /// @param found set if a removed policy has left any snapshot
  private static List<OperationResult> prune(
      LocalStateSession session,
      ManagedHost host,
      Configuration configuration,
      @Nullable String policy,
      AtomicBoolean found)
      throws IOException {
    var known = configuration.policyIds();
    var retention = new RetentionRun(session.runContext(host));
    if (policy != null && !known.contains(policy)) {
      var inventory = host.system().basicInventory();
      var left = RetentionRun.orphanedSnapshots(inventory, known).getOrDefault(policy, List.of());
      found.compareAndSet(false, !left.isEmpty());
      return OperationResult.of(host.name(), retention.deleteOrphaned(inventory, left));
    }
    var lines = new ArrayList<OperationResult>();
    for (var settings : configuration.policiesOn(host.name())) {
      if (policy == null ? settings.enabled() : settings.id().equals(policy)) {
        lines.addAll(OperationResult.of(host.name(), retention.run(ResolvedPolicy.of(settings))));
      }
    }
    return lines;
  }
}
