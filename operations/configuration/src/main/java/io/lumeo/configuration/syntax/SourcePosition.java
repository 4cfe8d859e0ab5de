package io.lumeo.configuration.syntax;

/// A line and column in a file, counted from 1:1.
public record SourcePosition(String file, int line, int column) {

  public static SourcePosition start(String file) {
    return new SourcePosition(file, 1, 1);
  }

  public ConfigError error(String path, String message) {
    return new ConfigError(file, line, column, path, message);
  }

  SourcePosition shiftedBy(int columns) {
    return new SourcePosition(file, line, column + columns);
  }

  @Override
  public String toString() {
    return "%s:%d:%d".formatted(file, line, column);
  }
}
