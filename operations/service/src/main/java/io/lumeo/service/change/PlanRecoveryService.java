package io.lumeo.service.change;

import io.lumeo.block.StorageException;
import io.lumeo.changes.ChangeResult;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.problem.RemedyAction;
import io.lumeo.service.ChangeSetResult;
import io.lumeo.service.local.LocalServiceContext;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.plan.PlanView;
import io.lumeo.storage.plan.UnfinishedPlan;
import java.io.IOException;
import java.util.List;
import java.util.Optional;

/// Lists, resumes and rolls back interrupted plans.
public record PlanRecoveryService(LocalServiceContext context) {
  /// Lists the interrupted plans, without opening the state database.
  public List<PlanView> list(String system) throws IOException {
    return context
        .locator()
        .locate(system)
        .configured()
        .setup()
        .system()
        .recovery()
        .unfinishedPlans()
        .stream()
        .map(PlanView::of)
        .toList();
  }

  /// Returns an interrupted plan.
  public PlanView show(String system, String id) throws IOException {
    return PlanView.of(find(context.open(system).host().system(), id));
  }

  /// Completes a plan, or with `undo` rolls it back after confirmation.
  public ChangeSetResult recover(String system, String id, boolean undo) throws IOException {
    var target = context.open(system);
    var storage = target.host().system();
    var unfinished = find(storage, id);
    if (context.dryRun()) {
      return new ChangeSetResult(
          List.of(
              new ChangeResult(
                  unfinished.plan(), Optional.of(storage.inventory()), Optional.empty())));
    }
    if (undo) {
      context.confirm("the completed steps of plan %s will be rolled back".formatted(id));
    }
    var changes = context.changes(target.configuration());
    var outcome =
        PlanProgress.runWithRetries(
            context.requester(),
            progress -> {
              progress.start();
              return undo
                  ? changes.undo(storage, context.author(), unfinished, progress)
                  : changes.finish(storage, context.author(), unfinished, progress);
            });
    return new ChangeSetResult(
        List.of(new ChangeResult(unfinished.plan(), Optional.empty(), Optional.of(outcome))));
  }

  private static UnfinishedPlan find(StorageSystem system, String id) throws StorageException {
    return system.recovery().unfinishedPlans().stream()
        .filter(unfinished -> unfinished.plan().id().equals(id))
        .findFirst()
        .orElseThrow(() ->
            new StorageException.NotFound(
                "unfinished plan %s does not exist on %s"
                    .formatted(HumanFormat.sanitize(id), system.name()),
                RemedyAction.LIST_PLANS.of().withInstruction("see '{command}'")));
  }
}
