package io.lumeo.nbd.server;

import io.lumeo.nbd.protocol.NbdError;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.EnumMap;
import java.util.Map;

/// Decides how loudly the failed requests of one export are logged.
///
/// Most clients show only the error's number, so the log must say why storage failed them: a full
/// file system, a quota, a bad disk. They retry thousands of times, so it says so once a minute for
/// each error. Safe for use by many threads.
final class FailureLog {
  private static final long QUIET_NANOS = Duration.ofMinutes(1).toNanos();

  private final Map<NbdError, Long> warnedAtNanos = new EnumMap<>(NbdError.class);

  /// The level for a request that the device has just failed.
  Level level(NbdError error, long nowNanos) {
    return switch (error) {
      case ENOSPC, EIO, EPERM, ENOMEM -> isDue(error, nowNanos) ? Level.WARNING : Level.DEBUG;
      case EINVAL, EOVERFLOW, ENOTSUP, ESHUTDOWN -> Level.DEBUG; // nothing is wrong with storage
    };
  }

  private synchronized boolean isDue(NbdError error, long nowNanos) {
    var last = warnedAtNanos.get(error);
    if (last != null && nowNanos - last < QUIET_NANOS) {
      return false;
    }
    warnedAtNanos.put(error, nowNanos);
    return true;
  }
}
