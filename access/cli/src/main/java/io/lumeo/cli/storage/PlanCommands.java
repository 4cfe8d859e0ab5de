package io.lumeo.cli.storage;

import io.lumeo.cli.Printer;
import io.lumeo.cli.Printer.Column;
import io.lumeo.cli.SystemOptions;
import io.lumeo.storage.PlanView;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.UnfinishedPlan;
import java.io.IOException;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Objects;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/// `lumeo plan …`: unfinished plans.
@Command(name = "plan", synopsisSubcommandLabel = "COMMAND")
final class PlanCommands {
  private static final List<Column<PlanView>> COLUMNS =
      List.of(
          Column.text("PLAN", PlanView::id),
          Column.text("CHANGE", PlanView::change),
          Column.text(
              "BEGUN",
              plan -> Objects.requireNonNull(plan.begunAt()).truncatedTo(ChronoUnit.SECONDS)),
          Column.number("STEPS", plan -> plan.stepsDone() + "/" + plan.steps().size()),
          Column.text("TO", plan -> plan.expected().isEmpty() ? null : plan.expected().getFirst()),
          Column.text("HOST", PlanView::host).ifWide());

  private final StorageSession session;

  PlanCommands(StorageSession session) {
    this.session = session;
  }

  @Command(
      name = "list",
      description = {
        "Lists the plans whose end nobody saw: the power failed, or a command did not answer.",
        "A running command's plan is among them while it runs."
      })
  void list(@Mixin SystemOptions options) throws StorageFailure, IOException {
    var plans = session.locate(options, null).unfinished().stream().map(PlanView::of).toList();
    session.printer(options).list(plans, COLUMNS);
  }

  @Command(name = "show", description = "Shows a plan that has not ended, step by step.")
  void show(
      @Mixin SystemOptions options,
      @Parameters(paramLabel = "PLAN", description = "As 'lumeo plan list' names it.") String id)
      throws StorageFailure, IOException {
    var half = find(session.locate(options, null).writable().system(), id);
    var printer = session.printer(options);
    printer.document(
        PlanView.of(half),
        () -> {
          PlanText.lines(PlanView.of(half)).forEach(printer::line);
          printer.line(
              "%d of %d steps are known to be done"
                  .formatted(half.stepsDone(), half.plan().steps().size()));
        });
  }

  @Command(
      name = "finish",
      description = {
        "Looks at the host and does what is left of a plan.",
        "If nothing of it was done, nothing is: what it asked for may no longer be wanted."
      })
  int finish(
      @Mixin ChangeOptions options,
      @Parameters(paramLabel = "PLAN", description = "As 'lumeo plan list' names it.") String id)
      throws StorageFailure, IOException {
    return end(options, id, false);
  }

  @Command(
      name = "undo",
      description = {
        "Takes back what was done of a plan, where all of it can be taken back.",
        "An extension cannot: a volume is never made smaller again. Finish it."
      })
  int undo(
      @Mixin DestroyOptions options,
      @Parameters(paramLabel = "PLAN", description = "As 'lumeo plan list' names it.") String id)
      throws StorageFailure, IOException {
    return end(options, id, true);
  }

  private int end(ChangeOptions options, String id, boolean undo)
      throws StorageFailure, IOException {
    var host = session.locate(options, null).writable();
    var system = host.system();
    var half = find(system, id);
    if (options.dryRun) {
      return session.printPlans(options, List.of(PlanView.of(half.plan(), system.inventory())));
    }
    if (undo) {
      session
          .console()
          .requireConsent(
              options.isConfirmed(), "what plan %s has done so far is taken back".formatted(id));
    }
    var changes = host.changes();
    return session.settle(
        options,
        half.plan(),
        progress ->
            undo
                ? changes.undo(system, host.author(), half, progress)
                : changes.finish(system, host.author(), half, progress));
  }

  private static UnfinishedPlan find(StorageSystem system, String id) throws StorageFailure {
    return system.unfinished().stream()
        .filter(half -> half.plan().id().equals(id))
        .findFirst()
        .orElseThrow(() ->
            new StorageFailure.NotFound(
                "there is no unfinished plan %s on %s; see 'lumeo plan list'"
                    .formatted(Printer.oneLine(id), system.name())));
  }
}
