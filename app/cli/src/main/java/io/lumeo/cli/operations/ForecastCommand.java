package io.lumeo.cli.operations;

import io.lumeo.agent.forecast.WhatIfScenario;
import io.lumeo.cli.CliSession;
import io.lumeo.cli.ExitCode;
import io.lumeo.cli.ResultPrinter;
import io.lumeo.cli.StorageSystemOptions;
import io.lumeo.service.monitoring.ForecastRow;
import io.lumeo.service.monitoring.ForecastService;
import io.lumeo.storage.naming.StorageAddress;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// `lumeo forecast`: predicts when pools and volumes will be full.
@Command(
    name = "forecast",
    footer = {
      "",
      "The columns EARLY, LIKELY and LATE show the dates by which an object is full with a"
          + " probability of 10, 50 and 90 percent, respectively. Forecasts need the agent's"
          + " usage history; without it, the fullest objects are listed first."
    })
final class ForecastCommand implements Callable<Integer> {

  private final CliSession session;

  @Mixin private StorageSystemOptions options = new StorageSystemOptions();

  @Parameters(
      arity = "0..1",
      paramLabel = "ADDRESS",
      description =
          "Pool, volume group or volume to show in detail, or 'SYSTEM:' for one system"
              + " (default: a summary of all).")
  private @Nullable StorageAddress address;

  @Option(
      names = "--what-if",
      paramLabel = "CHANGE",
      converter = WhatIfScenarioConverter.class,
      description = {
        "Show how a change would affect the forecast; repeatable.",
        "volume=200G: add and fill a volume of this size.",
        "delete=14: delete the 14 oldest snapshots.",
        "monthly=6 or POLICY.monthly=6: keep 6 monthly snapshots. Also hourly, daily,"
            + " weekly and yearly."
      })
  private List<WhatIfScenario> scenarios = new ArrayList<>();

  @Option(
      names = "--load",
      description = "Compare I/O load with the limits that 'lumeo tune layout' measured.")
  private boolean load;

  @Option(
      names = "--months",
      paramLabel = "N",
      description =
          "Estimate the capacity that each volume group needs in N months to stay 20"
              + " percent free (90th percentile of the forecast).")
  private @Nullable Integer months;

  ForecastCommand(CliSession session) {
    this.session = session;
  }

  @Override
  public Integer call() throws IOException {
    try (var forecasts = new ForecastService(session.context(options), address)) {
      var systems = forecasts.poll();
      var printer = session.printer(options);
      if (months != null) {
        printer.list(forecasts.purchases(months), ForecastFormatter.PURCHASES);
      } else if (load) {
        printer.list(forecasts.loads(), ForecastFormatter.LOADS);
      } else if (!scenarios.isEmpty()) {
        printer.list(forecasts.whatIf(scenarios), ForecastFormatter.SCENARIOS);
      } else {
        var lines = forecasts.forecasts();
        printer.document(lines, () -> print(printer, forecasts, lines));
        if (address == null
            && systems.failures().isEmpty()
            && systems.rows().stream().allMatch(system -> system.pools().isEmpty())) {
          session.warnIfNoPool(options);
        }
      }
      return ExitCode.overall(systems);
    }
  }

  private void print(ResultPrinter printer, ForecastService forecasts, List<ForecastRow> lines) {
    if (address == null || address.path().isEmpty()) {
      ForecastFormatter.printOverview(printer, lines);
      forecasts.highLoads().stream().map(ForecastFormatter::highLoad).forEach(printer::line);
      return;
    }
    for (int i = 0; i < lines.size(); i++) {
      if (i > 0) {
        printer.line("");
      }
      ForecastFormatter.printDetails(printer, lines.get(i));
    }
  }
}
