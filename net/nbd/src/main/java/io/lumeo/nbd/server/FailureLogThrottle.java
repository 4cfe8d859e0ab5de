package io.lumeo.nbd.server;

import io.lumeo.nbd.protocol.NbdError;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.EnumMap;
import java.util.Map;

/// Rate-limits the warnings about an export's failed requests.
///
/// Most clients show only the error number, so the log must give the cause: a full file system, a
/// quota or a bad disk. Clients retry thousands of times, so each error is logged as a warning once
/// a minute. Thread-safe.
final class FailureLogThrottle {
  private static final long WARN_INTERVAL_NANOS = Duration.ofMinutes(1).toNanos();

  private final Map<NbdError, Long> warnedAtNanos = new EnumMap<>(NbdError.class);

  /// Returns the log level for a request that has just failed.
  Level level(NbdError error, long nowNanos) {
    return switch (error) {
      case ENOSPC, EIO, EPERM, ENOMEM -> isDue(error, nowNanos) ? Level.WARNING : Level.DEBUG;
      case EINVAL, EOVERFLOW, ENOTSUP, ESHUTDOWN -> Level.DEBUG; // not a storage fault
    };
  }

  private synchronized boolean isDue(NbdError error, long nowNanos) {
    var last = warnedAtNanos.get(error);
    if (last != null && nowNanos - last < WARN_INTERVAL_NANOS) {
      return false;
    }
    warnedAtNanos.put(error, nowNanos);
    return true;
  }
}
