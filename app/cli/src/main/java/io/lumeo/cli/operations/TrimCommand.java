package io.lumeo.cli.operations;

import io.lumeo.cli.CliSession;
import io.lumeo.service.policy.MaintenanceService;
import java.io.IOException;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/// `lumeo trim`: runs the configured trims.
@Command(name = "trim")
final class TrimCommand implements Callable<Integer> {
  private final CliSession session;

  @Mixin private ManualJobOptions options = new ManualJobOptions();

  @Parameters(
      arity = "0..1",
      paramLabel = "TRIM",
      description = "Name of a trim job in the configuration (default: all).")
  private @Nullable String name;

  TrimCommand(CliSession session) {
    this.session = session;
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    return session.print(options, new MaintenanceService(session.context(options)).trim(name));
  }
}
