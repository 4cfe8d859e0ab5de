package io.lumeo.cli.operations;

import io.lumeo.agent.AgentProcess;
import io.lumeo.agent.Monitoring;
import io.lumeo.block.StorageException;
import io.lumeo.service.config.ConfigurationFile;
import io.lumeo.service.local.ConfiguredHosts;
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
  private final OperationsSession session;
  private final Monitoring.Factory monitoring;

  @Option(
      names = "--config",
      paramLabel = "FILE",
      description = "The configuration (default: $LUMEO_CONFIG, else /etc/lumeo/lumeo.yaml).")
  private @Nullable Path configuration;

  AgentCommand(OperationsSession session, Monitoring.Factory monitoring) {
    this.session = session;
    this.monitoring = monitoring;
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    var environment = session.environment();
    var file = ConfigurationFile.of(configuration, environment);
    var other = environment.agentOf(file.read());
    if (other.isPresent()) {
      throw new StorageException.Busy(
          "an agent looks after this already, process %d; stop that one first"
              .formatted(other.getAsLong()));
    }
    session.console().print("looking after the hosts of %s%n".formatted(file.path()));
    session.stop().arm();
    AgentProcess.run(file.path(), new ConfiguredHosts(environment).agentParts(monitoring));
    return 0;
  }
}
