package io.lumeo.cli.storage;

import io.lumeo.cli.ChangeOptions;
import io.lumeo.cli.CliSession;
import io.lumeo.cli.DestroyOptions;
import io.lumeo.cli.PlanText;
import io.lumeo.cli.Printer.Column;
import io.lumeo.cli.SystemOptions;
import io.lumeo.service.change.PlanService;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.plan.PlanView;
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

  private final CliSession session;

  PlanCommands(CliSession session) {
    this.session = session;
  }

  @Command(
      name = "list",
      description = {
        "Lists the plans whose end nobody saw: the power failed, or a command did not answer.",
        "A running command's plan is among them while it runs."
      })
  void list(@Mixin SystemOptions options) throws StorageFailure, IOException {
    session.printer(options).list(new PlanService(session.context(options)).list(""), COLUMNS);
  }

  @Command(name = "show", description = "Shows a plan that has not ended, step by step.")
  void show(
      @Mixin SystemOptions options,
      @Parameters(paramLabel = "PLAN", description = "As 'lumeo plan list' names it.") String id)
      throws StorageFailure, IOException {
    var plan = new PlanService(session.context(options)).show("", id);
    var printer = session.printer(options);
    printer.document(
        plan,
        () -> {
          PlanText.lines(plan).forEach(printer::line);
          printer.line(
              "%d of %d steps are known to be done"
                  .formatted(plan.stepsDone(), plan.steps().size()));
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
    return session.print(options, new PlanService(session.context(options)).settle("", id, undo));
  }
}
