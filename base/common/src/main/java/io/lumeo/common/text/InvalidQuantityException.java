package io.lumeo.common.text;

/// A size, rate or duration that cannot be read. The message is the quoted text and the [#problem].
public final class InvalidQuantityException extends IllegalArgumentException {
  private static final long serialVersionUID = 1;

  private final String problem;

  InvalidQuantityException(String text, String problem) {
    super("'%s' %s".formatted(HumanFormat.sanitize(text), problem));
    this.problem = problem;
  }

  /// What is wrong, worded to follow the text: `is not a size`.
  public String problem() {
    return problem;
  }
}
