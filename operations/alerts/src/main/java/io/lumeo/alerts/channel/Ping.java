package io.lumeo.alerts.channel;

import java.time.Instant;
import java.util.Locale;

/// A policy's heartbeat to a dead man's switch: a service that raises an alarm when none comes.
///
/// @param detail a line for whoever looks there, without secrets
public record Ping(String policy, Kind kind, Instant at, String detail) {

  /// What is signalled.
  public enum Kind {
    START,
    SUCCESS,
    FAIL;

    /// What is added to the address: nothing for success, else `/start` or `/fail`.
    String path() {
      return this == SUCCESS ? "" : "/" + name().toLowerCase(Locale.ROOT);
    }
  }
}
