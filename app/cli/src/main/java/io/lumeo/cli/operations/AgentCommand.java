package io.lumeo.cli.operations;

import io.lumeo.agent.Monitoring;
import io.lumeo.cli.CliSession;
import io.lumeo.cli.Output;
import io.lumeo.service.local.DaemonService;
import io.lumeo.service.local.SystemSelector;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/// `lumeo agent`: manages the hosts of a configuration until it is stopped.
@Command(
    name = "agent",
    footer = {
      "",
      "SIGHUP has it read its configuration again; a bad one is refused and the old one goes on."
          + " SIGTERM and Ctrl-C stop it after what is under way. A second agent on the same state"
          + " refuses to start."
    })
final class AgentCommand implements Callable<Integer> {
  private final CliSession session;
  private final Monitoring.Factory monitoring;

  @Option(
      names = "--config",
      paramLabel = "FILE",
      description = "The configuration (default: $LUMEO_CONFIG, else /etc/lumeo/lumeo.yaml).")
  private @Nullable Path configuration;

  AgentCommand(CliSession session, Monitoring.Factory monitoring) {
    this.session = session;
    this.monitoring = monitoring;
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    new DaemonService(
            session.context(SystemSelector.of(null, configuration), new Output(), false, false))
        .runAgent(
            monitoring,
            file -> session.console().print("looking after the hosts of %s%n".formatted(file)));
    return 0;
  }
}
