package io.lumeo.cli;

import io.lumeo.problem.SystemLabels;
import picocli.CommandLine.Option;

/// The output format option of commands that print results.
public final class OutputOption {
  @Option(
      names = {"-o", "--output"},
      paramLabel = "FORMAT",
      description = "Output format: ${COMPLETION-CANDIDATES} (default: table).",
      defaultValue = "table")
  private OutputFormat format = OutputFormat.TABLE;

  private SystemLabels labels = SystemLabels.NONE;

  /// Called by picocli.
  public OutputOption() {}

  /// Returns a printer for this format.
  public ResultPrinter to(CliConsole console) {
    return new ResultPrinter(console.out(), format, () -> labels);
  }

  /// Makes tables and plans show these systems by their labels.
  public void addLabels(SystemLabels more) {
    labels = labels.plus(more);
  }

  /// Whether the details that `table` leaves out are wanted too.
  public boolean isDetailed() {
    return format != OutputFormat.TABLE;
  }

  public boolean isHumanReadable() {
    return format.isHumanReadable();
  }

  /// Whether progress can be shown to a person.
  public boolean showsProgress(CliConsole console) {
    return format.isHumanReadable() && console.interactive();
  }
}
