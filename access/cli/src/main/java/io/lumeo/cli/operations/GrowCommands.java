package io.lumeo.cli.operations;

import io.lumeo.agent.HostSetup;
import io.lumeo.agent.runs.GrowthExplanation;
import io.lumeo.agent.runs.GrowthItem;
import io.lumeo.agent.runs.GrowthRun;
import io.lumeo.cli.Printer.Column;
import io.lumeo.storage.StorageFailure;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/// `lumeo grow …`
@Command(name = "grow", synopsisSubcommandLabel = "COMMAND")
final class GrowCommands {
  private static final List<Column<GrowthExplanation>> COLUMNS =
      List.of(
          Column.text("HOST", GrowthExplanation::host),
          Column.text("OBJECT", GrowthExplanation::object),
          Column.text("DECISION", GrowthExplanation::decision),
          Column.text("BECAUSE", GrowthExplanation::reason));

  private final OperationsSession session;

  GrowCommands(OperationsSession session) {
    this.session = session;
  }

  @Command(
      name = "explain",
      description = "Says of everything that a growth rule is for whether it grows now, and why.")
  int explain(@Mixin HostChoice options) throws StorageFailure, IOException {
    var configuration = session.configuration(options);
    var survey = new Looks(session).takeAndWarn(configuration, options);
    var now = session.surroundings().time().instant();
    var lines = new ArrayList<GrowthExplanation>();
    try (var measured = Measurements.open(session.surroundings(), configuration)) {
      for (var seen : survey.seen()) {
        var host = seen.host();
        var inventory = seen.inventory();
        GrowthItem.of(
                host.name(),
                inventory,
                configuration.growth(),
                measured.foresee(host, inventory, now))
            .forEach(item -> lines.add(GrowthExplanation.of(host.name(), item, now)));
      }
    }
    session.printer(options).list(lines, COLUMNS);
    return survey.exitCode();
  }

  @Command(
      name = "run",
      description = {
        "Lets everything grow now that a rule says should, as the agent does at each poll.",
        "With --dry-run the same is decided and nothing is done."
      })
  int run(@Mixin HostWork options) throws IOException, InterruptedException {
    var configuration = session.configuration(options);
    try (var place = LocalOperations.open(session.surroundings(), configuration, options.dryRun);
        var measured = Measurements.open(session.surroundings(), configuration)) {
      return session.forEach(options, configuration, host -> run(place, host, measured));
    }
  }

  private List<RunLine> run(LocalOperations place, HostSetup host, Measurements measured)
      throws StorageFailure, IOException, InterruptedException {
    var inventory = host.system().inventory();
    var now = session.surroundings().time().instant();
    var foresight = measured.foresee(host, inventory, now);
    var growth = new GrowthRun(host, place.changes(), place.record(), place.troubles(), foresight);
    return RunLine.of(host.name(), growth.run(measured.configuration().growth(), inventory, now));
  }
}
