package io.lumeo.benchmarks;

/// Prints progress while benchmarks run.
public final class Console {
  private Console() {}

  public static void say(String line) {
    System.out.println(line);
  }

  /// Says a figure that has just been measured, and hands it on.
  public static Figure told(Figure figure) {
    say("%-64s %s: %s".formatted(figure.what(), figure.measured(), figure.quantity()));
    return figure;
  }
}
