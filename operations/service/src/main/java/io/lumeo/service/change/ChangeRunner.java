package io.lumeo.service.change;

import io.lumeo.block.StorageException;
import io.lumeo.changes.AdmissionCheck;
import io.lumeo.changes.ChangeRequest;
import io.lumeo.changes.ChangeResult;
import io.lumeo.service.ChangeSetResult;
import io.lumeo.service.ServiceContext;
import io.lumeo.service.StorageSystemHandle;
import io.lumeo.service.UserInteraction;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.InventoryScope;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.Volume;
import io.lumeo.storage.naming.StorageAddress;
import io.lumeo.storage.naming.VolumeNameResolver;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.PlanView;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Runs the changes of one request through the change pipeline, with the options of its
/// [UserInteraction].
public final class ChangeRunner {
  private final ServiceContext context;
  private final UserInteraction requester;
  private final StorageSystemHandle target;
  private final List<ChangeResult> results = new ArrayList<>();
  private final Map<String, Boolean> confirmed = new HashMap<>();
  private @Nullable ChangeSet request;
  private @Nullable Inventory firstInventory;
  private @Nullable Inventory policyInventory;
  private boolean dryRun;
  private boolean checksSequence = true;

  private ChangeRunner(ServiceContext context, StorageSystemHandle target) {
    this.context = context;
    this.requester = context.requester();
    this.target = target;
    this.dryRun = context.dryRun();
  }

  /// Builds a value from the current inventory. Called again if the pool changes concurrently.
  @FunctionalInterface
  public interface InventoryFunction<T> {
    /// Builds the value.
    T apply(VolumeNameResolver names) throws IOException;
  }

  /// Applies one change to the object at an address, or plans it in a dry run.
  public static ChangeSetResult runOne(
      ServiceContext context, StorageAddress address, InventoryFunction<Change> change)
      throws IOException {
    return run(context, address, names -> ChangeSet.of(change.apply(names)));
  }

  /// Applies changes to the object at an address in order until one fails, or plans them in a dry
  /// run.
  public static ChangeSetResult run(
      ServiceContext context, StorageAddress address, InventoryFunction<ChangeSet> changes)
      throws IOException {
    return run(context, context.open(address.system()), InventoryScope.of(address.path()), changes);
  }

  /// Applies changes, or plans them in a dry run, on a system that is already open.
  ///
  /// @param scope what `changes` looks up
  public static ChangeSetResult run(
      ServiceContext context,
      StorageSystemHandle target,
      InventoryScope scope,
      InventoryFunction<ChangeSet> changes)
      throws IOException {
    try {
      return new ChangeRunner(context, target).applyAll(scope, changes);
    } finally {
      context.refresh(target.host().name());
    }
  }

  /// Runs all checks of a change that the caller will make in several steps, and applies nothing.
  public static ChangeSetResult check(
      ServiceContext context, StorageSystemHandle target, ChangeSet changes) throws IOException {
    var runner = new ChangeRunner(context, target);
    runner.dryRun = true;
    return runner.applyAll(changes.scope(), _ -> changes);
  }

  /// Applies the last step after [#check]. The earlier steps have advanced the sequence that the
  /// requester expects.
  public static ChangeSetResult finish(
      ServiceContext context, StorageSystemHandle target, ChangeSet changes) throws IOException {
    var runner = new ChangeRunner(context, target);
    runner.checksSequence = false;
    return runner.applyAll(changes.scope(), _ -> changes);
  }

  private ChangeSetResult applyAll(InventoryScope scope, InventoryFunction<ChangeSet> lookup)
      throws IOException {
    apply(
        scope,
        inventory -> {
          requester.setAudited(false);
          firstInventory = inventory;
          request = lookup.apply(target.resolverFactory().apply(inventory));
          policyInventory = inventoryForPolicies(request, inventory);
          return request.changes().getFirst();
        });
    var all = Objects.requireNonNull(request);
    try {
      for (var next : all.changes().subList(1, all.changes().size())) {
        apply(InventoryScope.existing(next), _ -> next);
      }
    } catch (IOException failure) {
      requester.onPartialCompletion(new ChangeSetResult(results));
      throw failure;
    }
    return report(all);
  }

  private void apply(InventoryScope scope, ChangeRequest.ChangeFactory factory) throws IOException {
    results.add(
        PlanProgress.runWithRetries(requester, progress -> attempt(scope, factory, progress)));
  }

  private ChangeResult attempt(
      InventoryScope scope, ChangeRequest.ChangeFactory factory, PlanProgress progress)
      throws IOException {
    var system = target.host().system();
    var change =
        new ChangeRequest(system, context.author(), factory)
            .within(scope)
            .reportingTo(progress)
            .confirmedBy(plan -> {
              boolean isBinding = confirm(plan);
              requester.onApply(plan.id());
              requester.setAudited(true);
              progress.start();
              return isBinding;
            });
    if (checksSequence) {
      requester.expectedSequence().ifPresent(change::atSequence);
    }
    var changes = context.changes(target.configuration()).guardedBy(this::admit);
    try (var _ = system.keepOpen()) {
      return changes.dryRun(dryRun).change(change);
    }
  }

  private AdmissionCheck.Verdict admit(StorageSystem system, Change change)
      throws StorageException {
    var verdict =
        ManualChangeChecks.of(context, target.host().name(), target.configuration())
            .check(system, change);
    requester.setAudited(verdict instanceof AdmissionCheck.Rejected);
    return verdict;
  }

  /// Prompts once per loss, even across retries. Moving to the trash needs no confirmation.
  private boolean confirm(PlanView plan) throws IOException {
    var wanted = Objects.requireNonNull(request);
    var loss = wanted.loss() == null ? plan.loss() : wanted.loss();
    if (loss == null
        || plan.steps().isEmpty()
        || (wanted.changes().getFirst() instanceof Change.Trash(_, var time)
            && time.isPositive())) {
      return false;
    }
    if (!confirmed.containsKey(loss)) {
      var clauses = new ArrayList<>(List.of(loss));
      clauses.addAll(plan.warnings());
      if (results.isEmpty() && requester.prompts()) {
        FreedSpaceEstimator.describeSnapshots(
                context,
                target.host().system(),
                Objects.requireNonNull(firstInventory),
                wanted.changes())
            .ifPresent(clauses::add);
      }
      confirmed.put(loss, requester.confirm(String.join("; ", clauses)));
    }
    return confirmed.get(loss);
  }

  /// Deleting or renaming a volume can leave a policy without volumes, which only the other volumes
  /// show.
  private Inventory inventoryForPolicies(ChangeSet wanted, Inventory seen) throws StorageException {
    boolean isNeeded =
        !seen.isComplete()
            && target.configuration().filter(all -> !all.policies().isEmpty()).isPresent()
            && wanted.changes().stream()
                .filter(it ->
                    it instanceof Change.Trash
                        || it instanceof Change.Delete
                        || it instanceof Change.Rename)
                .flatMap(it -> seen.volume(it.subject()).stream())
                .anyMatch(volume -> !volume.isSnapshot());
    if (!isNeeded) {
      return seen;
    }
    var names = Stream.concat(Stream.of(""), wanted.scope().names().stream()).toList();
    return target
        .host()
        .system()
        .inventory(InventoryScope.of(names).to(InventoryScope.Depth.VOLUMES));
  }

  private ChangeSetResult report(ChangeSet done) {
    var before = Objects.requireNonNull(policyInventory);
    var policies = new PolicyImpactAnalyzer(target.host().name(), target.configuration());
    var deleted = new ArrayList<Volume>();
    var deselections = new ArrayList<ChangeSetResult.Deselection>();
    for (var change : done.changes()) {
      if (change instanceof Change.Trash(var uuid, _)) {
        before.volume(uuid).ifPresent(deleted::add);
      } else if (change instanceof Change.Delete(var uuid, _)) {
        before.volume(uuid).ifPresent(deleted::add);
      } else if (change instanceof Change.Rename(var uuid, var name)) {
        deselections.addAll(policies.deselections(before.volume(uuid).orElseThrow(), name, before));
      }
    }
    var idle =
        deleted.isEmpty() ? List.<String>of() : policies.policiesSelectingOnly(deleted, before);
    return new ChangeSetResult(results, done.summary(), done.hints(), idle, deselections);
  }
}
