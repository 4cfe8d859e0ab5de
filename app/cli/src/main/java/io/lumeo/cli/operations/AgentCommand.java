package io.lumeo.cli.operations;

import io.lumeo.agent.MonitoringListener;
import io.lumeo.cli.CliSession;
import io.lumeo.cli.OutputOption;
import io.lumeo.service.environment.StorageSystemSelector;
import io.lumeo.service.local.DaemonRunnerService;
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
      "SIGHUP reloads the configuration; an invalid configuration is rejected. SIGTERM and"
          + " Ctrl-C stop the agent after its running operations. Only one agent can use a state"
          + " database."
    })
final class AgentCommand implements Callable<Integer> {
  private final CliSession session;
  private final MonitoringListener.Factory monitoring;

  @Option(
      names = "--config",
      paramLabel = "FILE",
      description = "The configuration (default: $LUMEO_CONFIG, else /etc/lumeo/lumeo.yaml).")
  private @Nullable Path configuration;

  AgentCommand(CliSession session, MonitoringListener.Factory monitoring) {
    this.session = session;
    this.monitoring = monitoring;
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    new DaemonRunnerService(
            session.context(
                StorageSystemSelector.of(null, configuration), new OutputOption(), false, false))
        .runAgent(
            monitoring,
            file -> session.console().print("managing the hosts of %s%n".formatted(file)));
    return 0;
  }
}
