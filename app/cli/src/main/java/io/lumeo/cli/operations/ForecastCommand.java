package io.lumeo.cli.operations;

import io.lumeo.agent.forecast.Scenario;
import io.lumeo.cli.CliSession;
import io.lumeo.cli.ExitCode;
import io.lumeo.cli.Printer;
import io.lumeo.cli.SystemOptions;
import io.lumeo.service.monitoring.ForecastLine;
import io.lumeo.service.monitoring.ForecastService;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.naming.Address;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// `lumeo forecast`: what will be full first, when, and what to do about it.
@Command(
    name = "forecast",
    footer = {
      "",
      "EARLY comes true in one of ten cases, LIKELY in half of them, LATE in nine of ten. It rests"
          + " on what the agent has measured; without that, what is fullest comes first."
    })
final class ForecastCommand implements Callable<Integer> {

  private final CliSession session;

  @Mixin private SystemOptions options = new SystemOptions();

  @Parameters(
      arity = "0..1",
      paramLabel = "ADDRESS",
      description =
          "All about one pool, group or volume, or SYSTEM: for one system (default: a line for each"
              + " thing that fills, on every system).")
  private @Nullable Address address;

  @Option(
      names = "--what-if",
      paramLabel = "CHANGE",
      converter = ScenarioOption.class,
      description = {
        "Say what a change would do to the day on which a pool is full; may be repeated.",
        "volume=200G: a new volume of that size, once it is full.",
        "delete=14: the 14 oldest snapshots are deleted.",
        "monthly=6: policies keep 6 monthly snapshots; also hourly to yearly, and of one policy"
            + " POLICY.monthly=6."
      })
  private List<Scenario> suppositions = new ArrayList<>();

  @Option(
      names = "--load",
      description =
          "Say instead how near the load of volumes comes to what such volumes could do when"
              + " 'lumeo tune layout' measured them on the same machine.")
  private boolean load;

  @Option(
      names = "--months",
      paramLabel = "N",
      description =
          "Say instead how large each group must be in N months, so that it suffices in nine of ten"
              + " cases with a fifth free, and what is missing.")
  private @Nullable Integer months;

  ForecastCommand(CliSession session) {
    this.session = session;
  }

  @Override
  public Integer call() throws StorageFailure, IOException {
    try (var forecasts = new ForecastService(session.context(options), address)) {
      var systems = forecasts.poll();
      var printer = session.printer(options);
      if (months != null) {
        printer.list(forecasts.purchases(months), ForecastText.PURCHASES);
      } else if (load) {
        printer.list(forecasts.loads(), ForecastText.LOADS);
      } else if (!suppositions.isEmpty()) {
        printer.list(forecasts.whatIf(suppositions), ForecastText.SCENARIOS);
      } else {
        var lines = forecasts.fillings();
        printer.document(lines, () -> print(printer, forecasts, lines));
        if (address == null
            && systems.failures().isEmpty()
            && systems.rows().stream().allMatch(system -> system.pools().isEmpty())) {
          session.sayHowToBegin(options);
        }
      }
      return ExitCode.overall(systems);
    }
  }

  private void print(Printer printer, ForecastService forecasts, List<ForecastLine> lines) {
    if (address == null || address.path().isEmpty()) {
      ForecastText.printOverview(printer, lines);
      forecasts.loadWarnings().forEach(printer::line);
      return;
    }
    for (int i = 0; i < lines.size(); i++) {
      if (i > 0) {
        printer.line("");
      }
      ForecastText.printDetails(printer, lines.get(i));
    }
  }
}
