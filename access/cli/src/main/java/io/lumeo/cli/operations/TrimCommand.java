package io.lumeo.cli.operations;

import io.lumeo.agent.ForecastSource;
import io.lumeo.agent.HostSetup;
import io.lumeo.agent.runs.TrimRun;
import io.lumeo.block.StorageException;
import io.lumeo.cli.Size;
import io.lumeo.configuration.Configuration;
import io.lumeo.configuration.TrimSettings;
import io.lumeo.service.local.LocalOperations;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.Volume;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/// `lumeo trim`: returns now what file systems have freed, by the trims of the configuration.
@Command(name = "trim")
final class TrimCommand implements Callable<Integer> {
  private final OperationsSession session;

  @Mixin private RunOptions options = new RunOptions();

  @Parameters(
      arity = "0..1",
      paramLabel = "TRIM",
      description = "Only this trim of the configuration (default: all).")
  private @Nullable String name;

  TrimCommand(OperationsSession session) {
    this.session = session;
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    var configuration = session.configuration(options);
    var trims = trims(configuration);
    session.stop().arm();
    try (var place = session.operations(configuration, options)) {
      return session.forEach(options, configuration, host -> trim(place, host, trims));
    }
  }

  private List<TrimSettings> trims(Configuration configuration) throws StorageException {
    var trims =
        configuration.trim().stream()
            .filter(settings -> name == null || settings.name().equals(name))
            .toList();
    if (trims.isEmpty()) {
      throw new StorageException.NotFound(
          name == null
              ? "the configuration has no trims; 'lumeo volume trim' trims one volume"
              : "the configuration has no trim '%s'".formatted(name));
    }
    return trims;
  }

  private List<RunLine> trim(LocalOperations place, HostSetup host, List<TrimSettings> trims)
      throws StorageFailure, IOException {
    var context = place.on(host, ForecastSource.none(), session.stop()::isAsked);
    var lines = new ArrayList<RunLine>();
    for (var settings : trims) {
      var volumes = TrimRun.volumes(settings, host.name(), host.system().inventory());
      if (!volumes.isEmpty()) {
        var gain = TrimRun.run(context, settings, volumes.stream().map(Volume::uuid).toList());
        lines.addAll(RunLine.of(host.name(), gain.report()));
        if (gain.reclaimedBytes().isPresent() && !options.dryRun) {
          lines.add(
              RunLine.done(
                  host.name(),
                  settings.name(),
                  Size.human(gain.reclaimedBytes().getAsLong()) + " given back"));
        }
      }
    }
    return lines;
  }
}
