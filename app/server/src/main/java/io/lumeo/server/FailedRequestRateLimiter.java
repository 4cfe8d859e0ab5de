package io.lumeo.server;

import io.lumeo.audit.AuditLog;
import io.lumeo.rest.RequestAuditEvent;
import java.time.Instant;
import java.time.temporal.ChronoUnit;

/// Rate-limits each caller's refused and failed requests. Safe for use by several threads.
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

  /// Counts one that had an intent, and so took two records.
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

  /// Counts one that was left out of the record.
  synchronized void omit() {
    omitted++;
  }

  /// How many were left out since this was last asked.
  synchronized long takeOmitted() {
    var taken = omitted;
    omitted = 0;
    return taken;
  }
}
