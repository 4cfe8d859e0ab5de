package io.lumeo.alerts.channel;

import java.time.Instant;
import java.util.Locale;

/// A policy's heartbeat to a dead man's switch, a service that raises an alarm when heartbeats
/// stop.
///
/// @param detail a one-line description, without secrets
public record DeadMansSwitchPing(String policy, Kind kind, Instant at, String detail) {

  /// The reported event.
  public enum Kind {
    START,
    SUCCESS,
    FAIL;

    /// The URL suffix: empty for success, otherwise `/start` or `/fail`.
    String path() {
      return this == SUCCESS ? "" : "/" + name().toLowerCase(Locale.ROOT);
    }
  }
}
