package io.lumeo.cli.operations;

import io.lumeo.agent.runs.ResolvedPolicy;
import io.lumeo.agent.runs.RetentionExplanation;
import io.lumeo.agent.runs.RetentionExplanation.Line;
import io.lumeo.block.StorageException;
import io.lumeo.cli.HostOptions;
import io.lumeo.cli.Printer.Column;
import io.lumeo.configuration.Configuration;
import io.lumeo.storage.StorageFailure;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/// `lumeo retention …`
@Command(name = "retention", synopsisSubcommandLabel = "COMMAND")
record RetentionCommands(OperationsSession session) {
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
    var configuration = session.configuration(options);
    var policies = policies(configuration, id);
    var warnings = new ArrayList<String>();
    int exitCode =
        session.list(
            options,
            configuration,
            COLUMNS,
            poll -> {
              var explained = RetentionExplanation.of(policies, poll.inventory(), poll.at());
              warnings.addAll(explained.warnings());
              return explained.lines();
            });
    warnings.forEach(session.console()::warn);
    return exitCode;
  }

  private static List<ResolvedPolicy> policies(Configuration configuration, @Nullable String id)
      throws StorageException {
    var policies =
        configuration.policiesAndCopies().stream()
            .filter(policy -> id == null || policy.id().equals(id))
            .map(ResolvedPolicy::of)
            .toList();
    if (policies.isEmpty()) {
      throw new StorageException.NotFound(
          id == null
              ? "the configuration has no policies"
              : "there is no policy '%1$s'; see 'lumeo policy list', or what one of that name has left: 'lumeo snapshot prune %1$s --dry-run'"
                  .formatted(id));
    }
    return policies;
  }
}
