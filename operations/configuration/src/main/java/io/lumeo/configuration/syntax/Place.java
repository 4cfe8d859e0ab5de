package io.lumeo.configuration.syntax;

/// A line and column in a file, counted from 1:1.
public record Place(String file, int line, int column) {

  public static Place start(String file) {
    return new Place(file, 1, 1);
  }

  public Mistake mistake(String path, String message) {
    return new Mistake(file, line, column, path, message);
  }

  Place shiftedBy(int columns) {
    return new Place(file, line, column + columns);
  }

  @Override
  public String toString() {
    return "%s:%d:%d".formatted(file, line, column);
  }
}
