package io.lumeo.policies;

/// Thrown for a cron expression that is invalid or never fires.
public final class CronSyntaxException extends IllegalArgumentException {
  private static final long serialVersionUID = 1;

  private final String problem;
  private final int column;

  CronSyntaxException(String expression, int column, String problem) {
    super("invalid schedule \"%s\" at column %d: %s".formatted(expression, column, problem));
    this.problem = problem;
    this.column = column;
  }

  /// The error and its fix, without the position.
  public String problem() {
    return problem;
  }

  /// The 1-based column in the expression.
  public int column() {
    return column;
  }
}
