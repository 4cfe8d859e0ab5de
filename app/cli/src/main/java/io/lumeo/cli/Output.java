package io.lumeo.cli;

import picocli.CommandLine.Option;

/// The output format option of commands that print results.
public final class Output {
  @Option(
      names = {"-o", "--output"},
      paramLabel = "FORMAT",
      description = "Output format: ${COMPLETION-CANDIDATES} (default: table).",
      defaultValue = "table")
  private OutputFormat format = OutputFormat.TABLE;

  /// Called by picocli.
  public Output() {}

  /// Returns a printer for this format.
  public Printer to(Console console) {
    return new Printer(console.out(), format);
  }

  /// Whether the details that `table` leaves out are wanted too.
  public boolean isDetailed() {
    return format != OutputFormat.TABLE;
  }

  public boolean isForPeople() {
    return format.isForPeople();
  }

  /// Whether progress can be shown to a person.
  public boolean isWatched(Console console) {
    return format.isForPeople() && console.interactive();
  }
}
