package io.lumeo.cli.operations;

import io.lumeo.agent.runs.AutoExtendExplanation;
import io.lumeo.block.StorageException;
import io.lumeo.cli.ByteSize;
import io.lumeo.cli.CliHostOptions;
import io.lumeo.cli.CliSession;
import io.lumeo.cli.ExitCode;
import io.lumeo.cli.ResultPrinter.Column;
import io.lumeo.service.policy.GrowthRuleService;
import io.lumeo.service.policy.MaintenanceService;
import io.lumeo.service.policy.PolicyRunService;
import io.lumeo.storage.StorageSystemException;
import io.lumeo.storage.naming.StorageAddress;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// `lumeo grow`: sets, explains and runs the auto-extend rules.
@Command(name = "grow", synopsisSubcommandLabel = "COMMAND")
record AutoExtendCommands(CliSession session) {
  private static final List<Column<AutoExtendExplanation>> COLUMNS =
      List.of(
          Column.text("HOST", AutoExtendExplanation::host),
          Column.text("OBJECT", AutoExtendExplanation::object),
          Column.text("DECISION", AutoExtendExplanation::decision),
          Column.text("REASON", AutoExtendExplanation::reason));

  @Command(
      name = "set",
      description = {
        "Grow a mounted volume and its file system automatically.",
        "A new rule is written to conf.d/growth.yaml. For a pool, see 'lumeo pool set'."
      })
  int set(
      @Mixin ConfigEditOptions options,
      @Parameters(paramLabel = "VOLUME", description = "[SYSTEM:][POOL/]VOLUME.")
          StorageAddress volume,
      @Option(
              names = "--threshold",
              paramLabel = "PERCENT",
              description = "Grow when the file system is this full (initially 80).")
          @Nullable String threshold,
      @Option(
              names = "--step",
              paramLabel = "AMOUNT",
              description = "Grow by this size or percentage (initially 20%%).")
          @Nullable String step,
      @Option(
              names = "--maximum",
              paramLabel = "SIZE",
              description = "Never grow beyond this size (initially unlimited).")
          @Nullable ByteSize maximum)
      throws StorageSystemException, IOException {
    if (threshold != null && !threshold.matches("[1-9][0-9]?%?")) {
      throw new StorageException.InvalidArgument("--threshold must be a percentage from 1 to 99");
    }
    var rule =
        new GrowthRuleService(session.context(options))
            .set(
                volume,
                threshold == null ? null : Integer.valueOf(threshold.replace("%", "")),
                step,
                maximum == null ? null : maximum.bytes(),
                options.reason);
    var limit = rule.maximumBytes();
    return session.finish(
        options,
        "set growth rule '%s'".formatted(rule.name()),
        "'%s' grows by %s when its file system is %d %% full, %s"
            .formatted(
                rule.volume(),
                rule.step(),
                rule.threshold(),
                limit == null ? "without a limit" : "up to " + ByteSize.format(limit)),
        rule);
  }

  @Command(name = "remove", description = "Remove the growth rule of a volume.")
  int remove(
      @Mixin ConfigEditOptions options,
      @Parameters(paramLabel = "NAME", description = "Name of the rule or of its volume.")
          StorageAddress name)
      throws StorageSystemException, IOException {
    var rule = new GrowthRuleService(session.context(options)).remove(name, options.reason);
    var what = "growth rule '%s' of '%s'".formatted(rule.name(), rule.volume());
    return session.finish(options, "remove " + what, what + " removed", rule);
  }

  @Command(name = "explain", description = "Show what each auto-extend rule would do now, and why.")
  int explain(@Mixin CliHostOptions options) throws StorageSystemException, IOException {
    var growth = new PolicyRunService(session.context(options)).growth();
    session
        .printer(options)
        .list(
            growth.rows().stream().map(PolicyRunService.GrowthStatus::explanation).toList(),
            COLUMNS);
    return ExitCode.overall(growth);
  }

  @Command(
      name = "run",
      description = {
        "Apply the auto-extend rules now.",
        "The agent applies the rules automatically after every poll of a host."
      })
  int run(@Mixin ManualJobOptions options) throws IOException, InterruptedException {
    return session.print(options, new MaintenanceService(session.context(options)).grow());
  }
}
