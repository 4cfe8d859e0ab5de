package io.lumeo.cli.operations;

import io.lumeo.agent.runs.RetentionExplanation.Line;
import io.lumeo.block.StorageException;
import io.lumeo.cli.CliHostOptions;
import io.lumeo.cli.CliSession;
import io.lumeo.cli.ResultPrinter.Column;
import io.lumeo.service.policy.PolicyRunService;
import io.lumeo.service.policy.PolicyService;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/// `lumeo policy explain`: explains retention decisions.
@Command(
    name = "explain",
    description =
        "The agent additionally keeps snapshots that are being verified, and deletes nothing for a day after a clock change.")
final class PolicyExplainCommand implements Callable<Integer> {
  private static final List<Column<Line>> COLUMNS =
      List.of(
          Column.system("SYSTEM", Line::host),
          Column.text("VOLUME", Line::volume),
          Column.text("SNAPSHOT", Line::snapshot),
          Column.text("CREATED", Line::created),
          Column.text("VERDICT", line -> line.keep() ? "keep" : "delete"),
          Column.text("REASON", line -> String.join("; ", line.reasons())));

  private final CliSession session;

  @Mixin private CliHostOptions options = new CliHostOptions();

  @Parameters(arity = "0..1", paramLabel = "POLICY", description = "Policy ID (default: all).")
  private @Nullable String id;

  PolicyExplainCommand(CliSession session) {
    this.session = session;
  }

  @Override
  public Integer call() throws IOException {
    var context = session.context(options);
    if (id == null && new PolicyService(context).list().isEmpty()) {
      throw new StorageException.NotFound("the configuration has no policies");
    }
    return session.print(options, new PolicyRunService(context).retention(id), COLUMNS);
  }
}
