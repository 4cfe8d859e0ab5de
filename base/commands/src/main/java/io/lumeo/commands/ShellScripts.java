package io.lumeo.commands;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Reads the scripts that are run with `sh -c`, because their host need not have Lumeo. They are
/// resources, so that ShellCheck sees them.
public final class ShellScripts {
  private ShellScripts() {}

  /// Returns a script without its comment lines and indentation, and closes the stream.
  ///
  /// @throws UncheckedIOException if the installation is unreadable
  public static String read(@Nullable InputStream resource) {
    try (var in = Objects.requireNonNull(resource, "a script is missing from the installation")) {
      return new String(in.readAllBytes(), StandardCharsets.UTF_8)
          .lines()
          .map(String::strip)
          .filter(line -> !line.isEmpty() && !line.startsWith("#"))
          .collect(Collectors.joining("\n"));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
