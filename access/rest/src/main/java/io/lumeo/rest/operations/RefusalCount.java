package io.lumeo.rest.operations;

import io.lumeo.audit.AuditLog;
import io.lumeo.rest.Deed;
import java.time.Instant;
import java.time.temporal.ChronoUnit;

/// How many requests of one caller were refused or failed. Safe for use by several threads.
final class RefusalCount {
  private static final int MOST_PER_MINUTE = 100;
  private static final int MOST_IN_A_ROW = 3;

  private Instant minute = Instant.EPOCH;
  private long inMinute;
  private long inARow;
  private long omitted;

  /// Only what may use the reserve counts for [#keepsFailing]: a full disk refuses all else, and
  /// that must not keep the caller from making room.
  synchronized void count(Deed deed, Instant now) {
    if (deed.outcome() == Deed.Outcome.DONE) {
      inARow = 0;
    } else {
      if (AuditLog.mayUseReserve(deed.verb())) {
        inARow++;
      }
      inMinute = inMinuteOf(now) + 1;
      minute = now.truncatedTo(ChronoUnit.MINUTES);
    }
  }

  synchronized boolean isOverRate(Instant now) {
    return inMinuteOf(now) >= MOST_PER_MINUTE;
  }

  private long inMinuteOf(Instant now) {
    return minute.equals(now.truncatedTo(ChronoUnit.MINUTES)) ? inMinute : 0;
  }

  synchronized boolean keepsFailing() {
    return inARow >= MOST_IN_A_ROW;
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
