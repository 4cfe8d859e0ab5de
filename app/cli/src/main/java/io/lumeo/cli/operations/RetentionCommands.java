package io.lumeo.cli.operations;

import io.lumeo.agent.runs.RetentionExplanation.Line;
import io.lumeo.block.StorageException;
import io.lumeo.cli.CliSession;
import io.lumeo.cli.HostOptions;
import io.lumeo.cli.Printer.Column;
import io.lumeo.service.policy.PolicyRunService;
import io.lumeo.service.policy.PolicyService;
import io.lumeo.storage.StorageFailure;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/// `lumeo retention …`
@Command(name = "retention", synopsisSubcommandLabel = "COMMAND")
record RetentionCommands(CliSession session) {
  private static final List<Column<Line>> COLUMNS =
      List.of(
          Column.text("HOST", Line::host),
          Column.text("VOLUME", Line::volume),
          Column.text("SNAPSHOT", Line::snapshot),
          Column.text("CREATED", Line::created),
          Column.text("VERDICT", line -> line.keep() ? "keep" : "delete"),
          Column.text("BECAUSE", line -> String.join("; ", line.reasons())));

  @Command(
      name = "explain",
      description = {
        "Says of every snapshot whether it is kept or deleted next, and why.",
        "The agent asks the same function, so it does nothing else; but it spares besides what is"
            + " being verified at that moment, and everything for a day after the clock was set."
      })
  int explain(
      @Mixin HostOptions options,
      @Parameters(arity = "0..1", paramLabel = "POLICY", description = "Only by this one.")
          @Nullable String id)
      throws StorageFailure, IOException {
    var context = session.context(options);
    if (id == null && new PolicyService(context).list().isEmpty()) {
      throw new StorageException.NotFound("the configuration has no policies");
    }
    return session.print(options, new PolicyRunService(context).retention(id), COLUMNS);
  }
}
