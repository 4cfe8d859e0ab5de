package io.lumeo.server;

import java.io.FileNotFoundException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;

/// Loads hand-written test tables.
final class TestTables {
  private TestTables() {}

  /// Returns the lines of a table, without comments.
  static List<String> lines(String name) throws IOException {
    try (var in = TestTables.class.getResourceAsStream(name)) {
      if (in == null) {
        throw new FileNotFoundException(name);
      }
      return new String(in.readAllBytes(), StandardCharsets.UTF_8)
          .lines()
          .filter(line -> !line.isBlank() && !line.startsWith("#"))
          .toList();
    }
  }
}
