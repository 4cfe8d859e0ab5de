package io.lumeo.commands;

import java.time.Duration;

/// A command's result.
///
/// @param exit its status, 0 to 255; 128 + n when signal n ended it
/// @param stdout what it wrote, as UTF-8; malformed bytes are U+FFFD. Of a binary command a
///   character for each byte
/// @param stderr the same of its errors
/// @param duration from before it was started until its end was seen
/// @param truncated whether one of the outputs is cut: it was longer than allowed or could not be
///   read, or its sink had not taken it all a deadline after the exit
public record CommandResult(
    int exit, String stdout, String stderr, Duration duration, boolean truncated) {

  /// Whether it ended with status 0.
  public boolean succeeded() {
    return exit == 0;
  }

  /// One line for messages: the last non-blank line of stderr, else of stdout.
  public String complaint() {
    var line = lastLine(stderr);
    return line.isEmpty() ? lastLine(stdout) : line;
  }

  private static String lastLine(String text) {
    return text.lines().map(String::strip).filter(l -> !l.isEmpty()).reduce("", (a, b) -> b);
  }
}
