package io.lumeo.commands;

import java.time.Duration;

/// The exit status and output of a command.
///
/// @param exitCode 0 to 255; 128 + n if it was killed by signal n
/// @param stdout decoded as UTF-8, with U+FFFD for malformed bytes; one character per byte for a
///   binary command
/// @param stderr decoded as UTF-8
/// @param duration the elapsed time, including process startup
/// @param truncated whether an output is incomplete: it exceeded the limit, could not be read, or
///   was not consumed by its sink within one timeout after the exit
public record CommandResult(
    int exitCode, String stdout, String stderr, Duration duration, boolean truncated) {

  /// Whether the exit status is 0.
  public boolean succeeded() {
    return exitCode == 0;
  }

  /// One line for messages: the last non-blank line of stderr, else of stdout.
  public String errorLine() {
    var line = lastLine(stderr);
    return line.isEmpty() ? lastLine(stdout) : line;
  }

  private static String lastLine(String text) {
    return text.lines().map(String::strip).filter(l -> !l.isEmpty()).reduce("", (a, b) -> b);
  }
}
