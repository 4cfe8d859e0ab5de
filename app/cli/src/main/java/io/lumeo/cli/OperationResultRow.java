package io.lumeo.cli;

import io.lumeo.cli.ResultPrinter.Column;
import io.lumeo.service.OperationResult;
import java.util.List;
import java.util.stream.Collectors;

/// The result of one operation on a host.
///
/// @param result `done`, `dry-run`, `refused`, `skipped` or `failed`
/// @param commands the commands that would run, as argument vectors; empty for a completed
///   operation
/// @param exitCode the exit code for this operation alone
public record OperationResultRow(
    String host,
    String object,
    String result,
    String message,
    List<List<String>> commands,
    int exitCode) {

  public static final List<Column<OperationResultRow>> COLUMNS =
      List.of(
          Column.system("SYSTEM", OperationResultRow::host),
          Column.text("OBJECT", OperationResultRow::object),
          Column.text("RESULT", OperationResultRow::result),
          Column.text("MESSAGE", OperationResultRow::message),
          Column.number("CODE", (OperationResultRow line) -> line.exitCode()).ifWide(),
          Column.text("COMMANDS", OperationResultRow::commandLines).ifWide());

  private String commandLines() {
    return commands.stream()
        .map(arguments -> String.join(" ", arguments))
        .collect(Collectors.joining("; "));
  }

  public static int exitCode(List<OperationResultRow> lines) {
    return ExitCode.overall(lines.stream().map(OperationResultRow::exitCode).toList());
  }

  public static OperationResultRow of(OperationResult result) {
    var message = result.message();
    return switch (result.status()) {
      case DONE -> of(result, "done", message, ExitCode.OK);
      case PLANNED ->
          of(
              result,
              "dry-run",
              message,
              result.commands().isEmpty() ? ExitCode.OK : ExitCode.WOULD_CHANGE);
      case DRY_RUN -> of(result, "dry-run", "would " + message, ExitCode.WOULD_CHANGE);
      case UP_TO_DATE -> of(result, "done", "already up to date", ExitCode.OK);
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

  private static OperationResultRow of(
      OperationResult result, String word, String message, ExitCode code) {
    return new OperationResultRow(
        result.host(), result.object(), word, message, result.commands(), code.code());
  }
}
