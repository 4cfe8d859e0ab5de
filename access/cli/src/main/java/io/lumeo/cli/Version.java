package io.lumeo.cli;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Objects;

/// Lumeo's version. It has no dependencies, so a program that asks before each use of `lumeo` makes
/// the JVM load only this class.
public final class Version {
  private Version() {}

  /// `lumeo --version`, where there is nothing else on the command line.
  public static void main(String[] arguments) {
    System.out.println(line());
  }

  /// What `lumeo --version` prints.
  static String line() {
    return "lumeo " + current();
  }

  /// The version of the build, such as `0.1.0`.
  public static String current() {
    try (var text = Version.class.getResourceAsStream("version.txt")) {
      return new String(Objects.requireNonNull(text).readAllBytes(), StandardCharsets.UTF_8)
          .strip();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
