package io.lumeo.service.policy;

import io.lumeo.agent.ForecastSource;
import io.lumeo.agent.JobRunContext;
import io.lumeo.agent.ManagedHost;
import io.lumeo.agent.runs.AutoExtendCandidate;
import io.lumeo.agent.runs.AutoExtendExplanation;
import io.lumeo.agent.runs.JobRunReport;
import io.lumeo.agent.runs.ManualPolicyRun;
import io.lumeo.agent.runs.ResolvedPolicy;
import io.lumeo.agent.runs.RetentionExplanation;
import io.lumeo.agent.runs.SnapshotCopyRun;
import io.lumeo.agent.validation.IneffectiveSetting;
import io.lumeo.block.StorageException;
import io.lumeo.changes.JobActionResult;
import io.lumeo.configuration.Configuration;
import io.lumeo.problem.Message;
import io.lumeo.problem.RemedyAction;
import io.lumeo.service.HostResults;
import io.lumeo.service.OperationResult;
import io.lumeo.service.ProgressActivity;
import io.lumeo.service.ServiceContext;
import io.lumeo.service.change.EffectAuthorizer;
import io.lumeo.storage.Inventory;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Runs policies on demand, and explains what retention and growth rules would do, on the hosts
/// that the request selects. An unreachable host does not stop the others.
public record PolicyRunService(ServiceContext context) {
  /// A run of a policy.
  ///
  /// @param selected the number of volumes that it selects
  public record PolicyRunResult(int selected, List<OperationResult> results) {}

  /// An object that a growth rule covers, and the current decision.
  public record GrowthStatus(AutoExtendCandidate item, AutoExtendExplanation explanation) {}

  /// Runs the hooks and snapshots of a policy, its retention, and then its backups. Replication is
  /// left to the agent, but an unusable destination is a failure.
  ///
  /// @throws StorageException if the policy does not exist
  public PolicyRunResult run(String id) throws IOException, InterruptedException {
    var configuration = context.configuration();
    var policy = ResolvedPolicy.of(configuration.policy(id));
    new EffectAuthorizer(context).authorizeRun(policy.settings());
    var selected = new AtomicInteger();
    try (var workspace = context.workspace(Optional.of(configuration))) {
      var results =
          forEach(
              configuration,
              host -> {
                var inventory = host.system().basicInventory();
                var run = workspace.runContext(host, inventory);
                var ended = ManualPolicyRun.run(run, policy, inventory);
                selected.addAndGet(ended.selected());
                var all = new ArrayList<OperationResult>();
                results(host, "snapshot.create", ended.created()).forEach(all::add);
                results(host, "snapshot.delete", ended.deleted()).forEach(all::add);
                if (ended.selected() > 0) {
                  all.addAll(transfer(run, policy, inventory));
                }
                return all;
              });
      return new PolicyRunResult(selected.get(), results);
    }
  }

  private List<OperationResult> transfer(JobRunContext run, ResolvedPolicy policy, Inventory before)
      throws IOException {
    var results = new ArrayList<OperationResult>();
    for (var settings : policy.settings().backups()) {
      if (context.dryRun()) {
        results.add(
            new OperationResult(
                    run.name(),
                    settings.name(),
                    OperationResult.Status.DRY_RUN,
                    Message.of("back up to %s", settings.repository().address()))
                .withVerb("backup.create"));
      } else {
        try (var progress = context.progress(ProgressActivity.TRANSFER)) {
          results(
                  run.host(),
                  "backup.create",
                  ManualPolicyRun.backUp(run, policy, settings, before, progress, context::warn))
              .forEach(results::add);
        }
      }
    }
    for (var copies : policy.settings().copies()) {
      try {
        new PolicyDestinations(context, run.configuration(), policy)
            .check(copies, before)
            .ifPresent(context::warn);
      } catch (StorageException failure) {
        results.add(
            OperationResult.of(run.name(), copies.to(), new JobActionResult.Failed(failure))
                .withVerb(SnapshotCopyRun.VERB));
      }
    }
    return results;
  }

  /// What a policy has taken over at one destination.
  ///
  /// @param count of backups or replicated snapshots
  public record Adoption(String destination, int count) {}

  /// Puts the backups and replicated snapshots of an installation with the same identity under a
  /// policy's retention, after confirmation.
  ///
  /// @throws StorageException if the policy does not exist or a destination is inaccessible
  public List<Adoption> adopt(String id) throws IOException {
    var configuration = context.configuration();
    return new PolicyDestinations(
            context, configuration, ResolvedPolicy.of(configuration.policy(id)))
        .adopt();
  }

  /// Whether each snapshot is kept and why, by one policy or by all.
  ///
  /// @throws IOException if the policy does not exist or the configuration cannot be read
  public HostResults<RetentionExplanation.Line> retention(@Nullable String id) throws IOException {
    var configuration = context.configuration();
    var policies =
        configuration.policiesAndCopies().stream()
            .filter(policy -> id == null || policy.id().equals(id))
            .map(ResolvedPolicy::of)
            .toList();
    if (id != null && policies.isEmpty()) {
      throw new StorageException.NotFound(
          "policy '%s' does not exist".formatted(id),
          RemedyAction.PREVIEW_PRUNE
              .of(id)
              .withInstruction(
                  ("list the policies with '%s', or the snapshots of a removed policy with"
                          + " '{command}'")
                      .formatted(context.command(RemedyAction.LIST_POLICIES.of()))));
    }
    return context.collectFromHosts(
        configuration,
        (inventory, _) -> {
          var explained = RetentionExplanation.of(policies, inventory, context.now());
          explained.warnings().forEach(context::warn);
          return explained.lines();
        });
  }

  /// Explains the current decision of each growth rule.
  public HostResults<GrowthStatus> growth() throws IOException {
    var configuration = context.configuration();
    return context.collectFromHosts(
        configuration, (inventory, forecasts) -> growth(configuration, inventory, forecasts.get()));
  }

  /// Explains the growth rules, and the pools that no rule covers but that extend themselves.
  public HostResults<AutoExtendExplanation> explainGrowth() throws IOException {
    var configuration = context.configuration();
    return context.collectFromHosts(
        configuration,
        (inventory, forecasts) -> {
          var ruled = growth(configuration, inventory, forecasts.get());
          var others =
              inventory.pools().stream()
                  .filter(
                      pool -> ruled.stream().noneMatch(it -> it.item().uuid().equals(pool.uuid())))
                  .flatMap(pool -> AutoExtendExplanation.ofOwnRule(inventory, pool).stream());
          return Stream.concat(ruled.stream().map(GrowthStatus::explanation), others).toList();
        });
  }

  private List<GrowthStatus> growth(
      Configuration configuration, Inventory inventory, ForecastSource forecasts) {
    IneffectiveSetting.in(configuration, List.of(inventory))
        .forEach(it -> context.warn(it.message()));
    return AutoExtendCandidate.of(inventory, configuration, forecasts).stream()
        .map(item ->
            new GrowthStatus(
                item, AutoExtendExplanation.of(inventory.system(), item, context.now())))
        .toList();
  }

  /// Work on one host.
  @FunctionalInterface
  interface HostOperation {
    List<OperationResult> run(ManagedHost host) throws IOException, InterruptedException;
  }

  List<OperationResult> forEach(Configuration configuration, HostOperation work)
      throws IOException, InterruptedException {
    var results = new ArrayList<OperationResult>();
    for (var host : context.hosts(configuration)) {
      try {
        results.addAll(work.run(context.open(configuration, host)));
      } catch (StorageException failure) {
        results.add(OperationResult.of(host.name(), "", new JobActionResult.Failed(failure)));
      }
      context.refresh(host.name());
    }
    return results;
  }

  private static Stream<OperationResult> results(
      ManagedHost host, String verb, JobRunReport report) {
    return OperationResult.of(host.name(), report).stream().map(result -> result.withVerb(verb));
  }
}
