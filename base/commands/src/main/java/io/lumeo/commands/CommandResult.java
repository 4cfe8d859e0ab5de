package io.lumeo.commands;

import java.time.Duration;
import java.util.List;
import java.util.regex.Pattern;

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

  private static final int MAX_ERROR_LINES = 3;
  private static final Pattern NOISE =
      Pattern.compile("(?i)warning:.*|File descriptor \\d+ .*|(Run|Try) .*--help.*");

  /// Whether the exit status is 0.
  public boolean succeeded() {
    return exitCode == 0;
  }

  /// One line for messages: the end of stderr, else of stdout. LVM prints the cause first, so it
  /// has several lines, without warnings and advice to read the help.
  public String errorLine() {
    var lines = significantLines(stderr.isBlank() ? stdout : stderr);
    int count = stderr.isBlank() ? 1 : MAX_ERROR_LINES;
    return String.join("; ", lines.subList(Math.max(0, lines.size() - count), lines.size()));
  }

  private static List<String> significantLines(String text) {
    var all = text.lines().map(String::strip).filter(line -> !line.isEmpty()).distinct().toList();
    var significant = all.stream().filter(NOISE.asMatchPredicate().negate()).toList();
    return significant.isEmpty() ? all : significant;
  }
}
