package io.lumeo.cli.operations;

import io.lumeo.agent.ActionResult;
import io.lumeo.agent.runs.RunReport;
import io.lumeo.cli.ExitCode;
import io.lumeo.cli.Printer.Column;
import io.lumeo.storage.Plan;
import io.lumeo.storage.StorageFailure;
import java.util.List;
import java.util.stream.Collectors;

/// The result of one operation on a host.
///
/// @param result `done`, `would`, `refused`, `skipped` or `failed`
/// @param commands what would be run, each as an argument vector; empty for what was done
/// @param exitCode what the process would say of this alone
public record RunLine(
    String host,
    String object,
    String result,
    String what,
    List<List<String>> commands,
    int exitCode) {

  static final List<Column<RunLine>> COLUMNS =
      List.of(
          Column.text("HOST", RunLine::host),
          Column.text("OBJECT", RunLine::object),
          Column.text("RESULT", RunLine::result),
          Column.text("WHAT", RunLine::what),
          Column.number("CODE", (RunLine line) -> line.exitCode()).ifWide(),
          Column.text("COMMANDS", RunLine::commandLines).ifWide());

  static List<RunLine> of(String host, RunReport report) {
    return report.lines().stream().map(line -> of(host, line.object(), line.result())).toList();
  }

  static RunLine of(String host, String object, ActionResult result) {
    return switch (result) {
      case ActionResult.Done _ -> done(host, object, result.words());
      case ActionResult.Would(var plan) ->
          new RunLine(
              host,
              object,
              "would",
              result.words(),
              plan.steps().stream().map(Plan.Step::arguments).toList(),
              (plan.isEmpty() ? ExitCode.OK : ExitCode.WOULD_CHANGE).code());
      case ActionResult.Refused _ -> not(host, object, "refused", result.words(), ExitCode.REFUSED);
      case ActionResult.Unsupported _ ->
          not(host, object, "skipped", result.words(), ExitCode.UNSUPPORTED);
      case ActionResult.Failed(var words, _, var cause) ->
          not(host, object, "failed", words, cause == null ? ExitCode.FAILED : ExitCode.of(cause));
    };
  }

  /// A dry run of work that has no plan.
  static RunLine would(String host, String object, String what) {
    return new RunLine(
        host, object, "would", "would " + what, List.of(), ExitCode.WOULD_CHANGE.code());
  }

  static RunLine done(String host, String object, String what) {
    return new RunLine(host, object, "done", what, List.of(), ExitCode.OK.code());
  }

  /// For a host that could not be read.
  static RunLine of(String host, StorageFailure failure) {
    return not(host, "", "failed", String.valueOf(failure.getMessage()), ExitCode.of(failure));
  }

  private static RunLine not(
      String host, String object, String result, String what, ExitCode code) {
    return new RunLine(host, object, result, what, List.of(), code.code());
  }

  private String commandLines() {
    return commands.stream()
        .map(words -> String.join(" ", words))
        .collect(Collectors.joining("; "));
  }

  static int exitCode(List<RunLine> lines) {
    return ExitCode.overall(lines.stream().map(RunLine::exitCode).toList());
  }
}
