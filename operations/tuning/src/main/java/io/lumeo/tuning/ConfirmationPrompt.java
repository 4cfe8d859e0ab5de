package io.lumeo.tuning;

/// Asks for permission to use a device or group for scratch volumes.
@FunctionalInterface
public interface ConfirmationPrompt {

  /// Returns whether the user approves the described action.
  boolean confirm(String action);
}
