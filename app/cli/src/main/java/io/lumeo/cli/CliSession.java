package io.lumeo.cli;

import io.lumeo.cli.ResultPrinter.Column;
import io.lumeo.problem.RemedyAction;
import io.lumeo.service.ChangeSetResult;
import io.lumeo.service.HostResults;
import io.lumeo.service.OperationResult;
import io.lumeo.service.StopSignal;
import io.lumeo.service.environment.ProcessEnvironment;
import io.lumeo.service.environment.StorageSystemSelector;
import io.lumeo.service.local.LocalServiceContext;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// The state that all commands share. It turns options into a service context and prints common
/// kinds of results. Each `print` method returns the exit code.
public record CliSession(ProcessEnvironment environment, CliConsole console, StopSignal stop) {
  public LocalServiceContext context(CliConfigurationOptions options) {
    return context(options, false);
  }

  /// The context of a command that asks for confirmation.
  ///
  /// @param yes whether `--yes` was given
  public LocalServiceContext context(CliConfigurationOptions options, boolean yes) {
    return context(options.selector(), options.output(), options.isDryRun(), yes);
  }

  public LocalServiceContext context(
      StorageSystemSelector selector, OutputOption output, boolean dryRun, boolean yes) {
    return new LocalServiceContext(
        environment, selector, new ConsoleInteraction(this, output, dryRun, yes));
  }

  public LocalServiceContext context(CliChangeOptions options) {
    var requester =
        new ConsoleInteraction(this, options.output(), options.dryRun, options.isConfirmed()) {
          @Override
          public Duration busyTimeout() {
            return options.busyTimeout;
          }

          @Override
          public @Nullable Duration timeout() {
            return options.timeout;
          }

          @Override
          public void onPartialCompletion(ChangeSetResult report) {
            print(options, report);
          }
        };
    return new LocalServiceContext(environment, options.selector(), requester);
  }

  public ResultPrinter printer(CliConfigurationOptions options) {
    return options.output().to(console);
  }

  public int print(CliChangeOptions options, ChangeSetResult report) {
    var printer = printer(options);
    if (!options.dryRun) {
      printer.document(
          oneOrAll(report.outcomes()), () -> PlanFormatter.report(report).forEach(printer::line));
      return ExitCode.OK.code();
    }
    var plans = report.plans();
    boolean isEmpty = plans.stream().allMatch(plan -> plan.steps().isEmpty());
    var lines =
        plans.stream()
            .filter(plan -> isEmpty || !plan.steps().isEmpty())
            .flatMap(plan ->
                PlanFormatter.dryRun(plan, options.output().isDetailed(), printer.labels())
                    .stream())
            .toList();
    printer.document(oneOrAll(plans), () -> lines.forEach(printer::line));
    return (isEmpty ? ExitCode.OK : ExitCode.WOULD_CHANGE).code();
  }

  public int print(CliConfigurationOptions options, List<OperationResult> results) {
    var lines =
        results.stream()
            .map(result -> result.withCommandOptions(options.commandOptions()))
            .map(OperationResultRow::of)
            .toList();
    printer(options).list(lines, OperationResultRow.COLUMNS);
    return OperationResultRow.exitCode(lines);
  }

  public <T extends Record> int print(
      CliConfigurationOptions options, HostResults<T> results, List<Column<T>> columns) {
    printer(options).list(results.rows(), columns);
    return ExitCode.overall(results);
  }

  /// Prints `would` in a dry run, otherwise `done` or the result. Returns the exit code.
  public int finish(
      CliConfigurationOptions options, String would, String done, @Nullable Object result) {
    if (options.isDryRun()) {
      return printer(options).dryRun(would);
    }
    printer(options).done(done, Objects.requireNonNull(result));
    return ExitCode.OK.code();
  }

  /// Explains how to create a pool, if the user has selected no system.
  ///
  /// @throws IOException if there is a pool here, and its disk is not mounted
  public void warnIfNoPool(StorageSystemOptions options) throws IOException {
    if (options.output().isHumanReadable() && !options.selector().selectsSystem()) {
      environment().requirePoolDiskMounted();
      console.warn(
          "no pool found; create one with '%s', or specify its directory with --dir"
              .formatted(RemedyAction.SERVE_POOL.of().command()));
    }
  }

  private static Object oneOrAll(List<?> items) {
    return items.size() == 1 ? items.getFirst() : items;
  }
}
