package io.lumeo.cli.storage;

import io.lumeo.cli.CliChangeOptions;
import io.lumeo.cli.CliSession;
import io.lumeo.cli.DestructiveChangeOptions;
import io.lumeo.cli.PlanFormatter;
import io.lumeo.cli.ResultPrinter.Column;
import io.lumeo.cli.StorageSystemOptions;
import io.lumeo.service.change.PlanRecoveryService;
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
              "STARTED",
              plan -> Objects.requireNonNull(plan.begunAt()).truncatedTo(ChronoUnit.SECONDS)),
          Column.number("STEPS", plan -> plan.stepsDone() + "/" + plan.steps().size()),
          Column.text("TO", plan -> plan.expected().isEmpty() ? null : plan.expected().getFirst()),
          Column.system("SYSTEM", PlanView::host).ifWide());

  private final CliSession session;

  PlanCommands(CliSession session) {
    this.session = session;
  }

  @Command(
      name = "list",
      description = {"List interrupted plans.", "Plans that are still running are also listed."})
  void list(@Mixin StorageSystemOptions options) throws IOException {
    session
        .printer(options)
        .list(new PlanRecoveryService(session.context(options)).list(""), COLUMNS);
  }

  @Command(name = "show", description = "Show the steps of an unfinished plan.")
  void show(
      @Mixin StorageSystemOptions options,
      @Parameters(paramLabel = "PLAN", description = "Plan ID, from 'lumeo plan list'.") String id)
      throws IOException {
    var plan = new PlanRecoveryService(session.context(options)).show("", id);
    var printer = session.printer(options);
    printer.document(
        plan,
        () -> {
          PlanFormatter.lines(plan, printer.labels()).forEach(printer::line);
          printer.line(
              "%d of %d steps are known to be done"
                  .formatted(plan.stepsDone(), plan.steps().size()));
        });
  }

  @Command(
      name = "finish",
      description = {
        "Resume an interrupted plan.",
        "A plan that has changed nothing yet is discarded instead."
      })
  int finish(
      @Mixin CliChangeOptions options,
      @Parameters(paramLabel = "PLAN", description = "Plan ID, from 'lumeo plan list'.") String id)
      throws IOException {
    return end(options, id, false);
  }

  @Command(
      name = "undo",
      description = {
        "Roll back an interrupted plan.",
        "A plan that has extended a pool or volume cannot be rolled back; use 'lumeo plan"
            + " finish'."
      })
  int undo(
      @Mixin DestructiveChangeOptions options,
      @Parameters(paramLabel = "PLAN", description = "Plan ID, from 'lumeo plan list'.") String id)
      throws IOException {
    return end(options, id, true);
  }

  private int end(CliChangeOptions options, String id, boolean undo) throws IOException {
    return session.print(
        options, new PlanRecoveryService(session.context(options)).recover("", id, undo));
  }
}
