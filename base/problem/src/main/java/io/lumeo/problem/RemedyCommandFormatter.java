package io.lumeo.problem;

/// Formats a remedy as a command line. The CLI module provides this service; no other module knows
/// the syntax of Lumeo's commands. Implementations must be thread-safe.
public interface RemedyCommandFormatter {
  /// The command line, quoted for a shell.
  ///
  /// @param remedy one whose action is [built in][RemedyAction#isBuiltIn]
  String format(Remedy remedy);
}
