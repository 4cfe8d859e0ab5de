package io.lumeo.agent.watch;

import io.lumeo.agent.PeriodicJob;
import io.lumeo.audit.Verification;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;

/// Verifies the audit log's hash chain at startup and then daily. Safe for use by several threads,
/// of which one at a time performs.
final class AuditLogCheck implements PeriodicJob {
  private static final Duration EVERY = Duration.ofDays(1);

  private final Verifier verifier;
  private volatile boolean isBroken;
  private Instant next = Instant.MIN;

  /// Checks the whole record.
  @FunctionalInterface
  interface Verifier {
    Verification verify() throws IOException;
  }

  AuditLogCheck(Verifier verifier) {
    this.verifier = verifier;
  }

  @Override
  public String name() {
    return "record check";
  }

  @Override
  public Instant perform(Instant now) throws IOException {
    if (!next.isAfter(now) || next.isAfter(now.plus(EVERY))) {
      isBroken =
          switch (verifier.verify()) {
            case Verification.Intact _ -> false;
            case Verification.Broken _ -> true;
          };
      next = now.plus(EVERY);
    }
    return next;
  }

  /// Whether the last check found the audit log altered.
  boolean isBroken() {
    return isBroken;
  }
}
