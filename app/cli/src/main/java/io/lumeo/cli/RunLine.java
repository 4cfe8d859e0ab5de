package io.lumeo.cli;

import io.lumeo.cli.Printer.Column;
import io.lumeo.service.OperationResult;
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

  public static final List<Column<RunLine>> COLUMNS =
      List.of(
          Column.text("HOST", RunLine::host),
          Column.text("OBJECT", RunLine::object),
          Column.text("RESULT", RunLine::result),
          Column.text("MESSAGE", RunLine::what),
          Column.number("CODE", (RunLine line) -> line.exitCode()).ifWide(),
          Column.text("COMMANDS", RunLine::commandLines).ifWide());

  private String commandLines() {
    return commands.stream()
        .map(words -> String.join(" ", words))
        .collect(Collectors.joining("; "));
  }

  public static int exitCode(List<RunLine> lines) {
    return ExitCode.overall(lines.stream().map(RunLine::exitCode).toList());
  }

  public static RunLine of(OperationResult result) {
    var message = result.message();
    return switch (result.status()) {
      case DONE -> of(result, "done", message, ExitCode.OK);
      case PLANNED ->
          of(
              result,
              "would",
              message,
              result.commands().isEmpty() ? ExitCode.OK : ExitCode.WOULD_CHANGE);
      case DRY_RUN -> of(result, "would", "would " + message, ExitCode.WOULD_CHANGE);
      case UP_TO_DATE ->
          of(result, "done", "already up to date", ExitCode.OK);
      case REFUSED -> of(result, "refused", message, ExitCode.REFUSED);
      case SKIPPED -> of(result, "skipped", message, ExitCode.UNSUPPORTED);
      case FAILED ->
          of(
              result,
              "failed",
              message,
              result.cause() == null ? ExitCode.FAILED : ExitCode.of(result.cause()));
    };
  }

  private static RunLine of(OperationResult result, String word, String what, ExitCode code) {
    return new RunLine(result.host(), result.object(), word, what, result.commands(), code.code());
  }
}
