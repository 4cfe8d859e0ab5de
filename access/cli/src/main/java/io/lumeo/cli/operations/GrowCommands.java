package io.lumeo.cli.operations;

import io.lumeo.agent.ForecastSource;
import io.lumeo.agent.PollResult;
import io.lumeo.agent.RunContext;
import io.lumeo.agent.runs.GrowthExplanation;
import io.lumeo.agent.runs.GrowthItem;
import io.lumeo.agent.runs.GrowthRun;
import io.lumeo.agent.watch.OnDemandMonitoring;
import io.lumeo.cli.HostOptions;
import io.lumeo.cli.Printer.Column;
import io.lumeo.configuration.Configuration;
import io.lumeo.state.Database;
import io.lumeo.storage.StorageFailure;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/// `lumeo grow …`
@Command(name = "grow", synopsisSubcommandLabel = "COMMAND")
record GrowCommands(OperationsSession session) {
  private static final List<Column<GrowthExplanation>> COLUMNS =
      List.of(
          Column.text("HOST", GrowthExplanation::host),
          Column.text("OBJECT", GrowthExplanation::object),
          Column.text("DECISION", GrowthExplanation::decision),
          Column.text("BECAUSE", GrowthExplanation::reason));

  @Command(
      name = "explain",
      description = "Says of everything that a growth rule is for whether it grows now, and why.")
  int explain(@Mixin HostOptions options) throws StorageFailure, IOException {
    var configuration = session.configuration(options);
    try (var samples = session.environment().stateOf(configuration, "samples").orElse(null)) {
      return session.list(
          options, configuration, COLUMNS, poll -> explanations(configuration, samples, poll));
    }
  }

  private static List<GrowthExplanation> explanations(
      Configuration configuration, @Nullable Database samples, PollResult.Seen poll) {
    var host = poll.host().name();
    var forecasts =
        samples == null
            ? ForecastSource.none()
            : new OnDemandMonitoring(configuration, samples, List.of(poll)).foresight(poll.at());
    return GrowthItem.of(host, poll.inventory(), configuration.growth(), forecasts).stream()
        .map(item -> GrowthExplanation.of(host, item, poll.at()))
        .toList();
  }

  @Command(
      name = "run",
      description = {
        "Lets everything grow now that a rule says should, as the agent does at each poll.",
        "With --dry-run the same is decided and nothing is done."
      })
  int run(@Mixin RunOptions options) throws IOException, InterruptedException {
    var configuration = session.configuration(options);
    try (var place = session.operations(configuration, options)) {
      var state = place.state(place.openProblems());
      return session.forEach(
          options,
          configuration,
          host -> {
            var inventory = host.system().inventory();
            var now = session.now();
            var forecasts = place.forecasts(host, inventory, now);
            var growth = new GrowthRun(new RunContext(host, state, forecasts, () -> false));
            return RunLine.of(host.name(), growth.run(inventory));
          });
    }
  }
}
