package io.lumeo.configuration.syntax;

/// Thrown for an invalid scalar; the message is printed after the text itself.
public final class InvalidConfigValueException extends Exception {
  private static final long serialVersionUID = 1;

  /// The 0-based character offset of the error.
  final int offset;

  public InvalidConfigValueException(String message) {
    this(message, 0);
  }

  public InvalidConfigValueException(String message, int offset) {
    super(message);
    this.offset = offset;
  }

  public String message() {
    return String.valueOf(getMessage());
  }
}
