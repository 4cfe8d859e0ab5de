package io.lumeo.tuning;

/// Asks for permission to use a device or group for scratch volumes.
@FunctionalInterface
public interface Consent {

  /// Whether what the question says may be done.
  boolean isGiven(String question);
}
