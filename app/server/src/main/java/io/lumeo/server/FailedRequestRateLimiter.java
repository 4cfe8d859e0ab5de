package io.lumeo.server;

import io.lumeo.audit.AuditLog;
import io.lumeo.rest.RequestAuditEvent;
import java.time.Instant;
import java.time.temporal.ChronoUnit;

/// Rate-limits each caller's rejected and failed requests. Thread-safe.
final class FailedRequestRateLimiter {
  private static final int MAX_PER_MINUTE = 100;
  private static final int MAX_CONSECUTIVE = 3;

  private Instant minute = Instant.EPOCH;
  private long inMinute;
  private long intentsInMinute;
  private long consecutive;
  private long omitted;

  /// Only actions that may use the reserve count for [#keepsFailing]. A full disk rejects all
  /// others, and that must not stop the caller from freeing space.
  synchronized void count(RequestAuditEvent event, Instant now) {
    if (event.outcome() == RequestAuditEvent.Outcome.DONE) {
      consecutive = 0;
    } else {
      if (AuditLog.mayUseReserve(event.verb())) {
        consecutive++;
      }
      advanceTo(now);
      inMinute++;
    }
  }

  /// Counts a request whose intent was logged, and which therefore used two audit records.
  synchronized void countAfterIntent(RequestAuditEvent event, Instant now) {
    count(event, now);
    if (event.outcome() != RequestAuditEvent.Outcome.DONE) {
      intentsInMinute++;
    }
  }

  synchronized boolean isOverRate(Instant now) {
    advanceTo(now);
    return inMinute >= MAX_PER_MINUTE;
  }

  synchronized boolean isOverRateAfterIntent(Instant now) {
    advanceTo(now);
    return intentsInMinute >= MAX_PER_MINUTE;
  }

  private void advanceTo(Instant now) {
    var current = now.truncatedTo(ChronoUnit.MINUTES);
    if (!current.equals(minute)) {
      minute = current;
      inMinute = 0;
      intentsInMinute = 0;
    }
  }

  synchronized boolean keepsFailing() {
    return consecutive >= MAX_CONSECUTIVE;
  }

  /// Counts a request that was omitted from the audit log.
  synchronized void omit() {
    omitted++;
  }

  /// Returns the number of requests omitted since the last call.
  synchronized long takeOmitted() {
    var taken = omitted;
    omitted = 0;
    return taken;
  }
}
