package io.lumeo.cli.operations;

import io.lumeo.agent.runs.AutoExtendExplanation;
import io.lumeo.cli.CliHostOptions;
import io.lumeo.cli.CliSession;
import io.lumeo.cli.ResultPrinter.Column;
import io.lumeo.service.policy.MaintenanceService;
import io.lumeo.service.policy.PolicyRunService;
import java.io.IOException;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/// `lumeo auto-extend`: explains and runs the configured auto-extend rules.
@Command(
    name = "auto-extend",
    synopsisSubcommandLabel = "COMMAND",
    description =
        "Turn auto-extend on with 'lumeo volume set --auto-extend' or 'lumeo pool set --auto-extend'.")
record AutoExtendCommands(CliSession session) {
  private static final List<Column<AutoExtendExplanation>> COLUMNS =
      List.of(
          Column.system("SYSTEM", AutoExtendExplanation::host),
          Column.text("OBJECT", AutoExtendExplanation::object),
          Column.text("DECISION", AutoExtendExplanation::decision),
          Column.text("REASON", AutoExtendExplanation::reason));

  @Command(name = "explain", description = "Show what each auto-extend rule would do now, and why.")
  int explain(@Mixin CliHostOptions options) throws IOException {
    return session.print(
        options, new PolicyRunService(session.context(options)).explainGrowth(), COLUMNS);
  }

  @Command(
      name = "run",
      description = {
        "Apply the auto-extend rules now.",
        "The agent applies the rules automatically after every poll of a system."
      })
  int run(@Mixin ManualJobOptions options) throws IOException, InterruptedException {
    return session.print(options, new MaintenanceService(session.context(options)).grow());
  }
}
