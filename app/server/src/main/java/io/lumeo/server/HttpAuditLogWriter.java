package io.lumeo.server;

import io.lumeo.audit.AuditEntry;
import io.lumeo.audit.AuditLog;
import io.lumeo.audit.AuditResult;
import io.lumeo.block.StorageException;
import io.lumeo.changes.PendingAuditedChange;
import io.lumeo.http.CallerIdentity;
import io.lumeo.rest.AuditActors;
import io.lumeo.rest.RequestAuditEvent;
import io.lumeo.rest.RequestAuditor;
import java.io.IOException;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;

/// Writes HTTP requests to the audit log: the caller, source address, action and previous values.
///
/// Rejected requests cannot crowd out changes. On a full disk, and above a rate limit, they are
/// only counted. A caller whose changes fail too often must wait, and cannot use the second half of
/// the reserve. The owner is never limited.
///
/// Thread-safe.
final class HttpAuditLogWriter implements RequestAuditor {
  /// Configuration text is omitted: it has its own history, with secrets masked.
  private static final String TEXT = "text";

  /// Limits a path or name that the caller supplies.
  private static final int MAX_TARGET_LENGTH = 300;

  private static final int MAX_MESSAGE_LENGTH = 2000;

  private final AuditLog audit;
  private final InstantSource clock;

  /// By actor. All unauthenticated clients share one entry, so the map is bounded.
  private final Map<String, FailedRequestRateLimiter> refusals = new ConcurrentHashMap<>();

  /// An auditor that writes to the record of the agent in the same process.
  HttpAuditLogWriter(AuditLog audit, InstantSource clock) {
    this.audit = audit;
    this.clock = clock;
  }

  @Override
  public void admit(CallerIdentity caller, String verb) throws IOException {
    var reserve = audit.reserve();
    if (verb.equals(RequestAuditEvent.LOGIN) || verb.equals(RequestAuditEvent.LOGOUT)) {
      if (!reserve.isHalfSpent()) {
        reserve.release(); // a user must be able to log in to free space
      }
      return;
    }
    if (isLimited(caller) && refusalsOf(caller).keepsFailing() && reserve.isHalfSpent()) {
      throw new StorageException.OutOfSpace(
          ("%s, and %s cannot use the reserved disk space after repeated failures; free"
                  + " some space on that disk, or run 'lumeo' on that machine as the owner")
              .formatted(reserve.shortage().orElse("the disk was full"), caller.name()));
    }
    requireUnderRate(caller);
    if (verb.equals("plan.apply")) {
      return; // it may delete or extend: ChangeService admits it by the verb of its change
    }
    try {
      audit.admit(verb);
    } catch (IOException e) {
      throw auditFailure(e);
    }
  }

  /// The owner could write to the disk anyway, and must always be able to delete and extend.
  private static boolean isLimited(CallerIdentity caller) {
    return caller.via() != CallerIdentity.AuthMethod.OWNER;
  }

  /// An intent cannot be omitted from the audit log, so the change is rejected instead.
  private void requireUnderRate(CallerIdentity caller) throws StorageException {
    if (isLimited(caller) && refusalsOf(caller).isOverRateAfterIntent(clock.instant())) {
      throw new StorageException.Busy(
          "too many changes by %s have failed; try again in a minute".formatted(caller.name()));
    }
  }

  @Override
  public RequestAuditor.OutcomeRecorder begin(
      CallerIdentity caller, String verb, List<String> targets) throws IOException {
    requireUnderRate(caller); // again: many may have been admitted before the first one failed
    var intent =
        AuditEntry.of(AuditActors.of(caller), caller.from(), verb, AuditResult.DONE, "")
            .withTargets(bounded(targets), "");
    try {
      var pending = PendingAuditedChange.begin(audit, intent);
      return events -> {
        events.forEach(event -> refusalsOf(caller).countAfterIntent(event, clock.instant()));
        pending.end(events.stream().map(event -> entry(event, "")).toList());
      };
    } catch (IOException e) {
      throw auditFailure(e);
    }
  }

  @Override
  public void count(RequestAuditEvent event) {
    refusalsOf(event.caller()).countAfterIntent(event, clock.instant());
  }

  private StorageException auditFailure(IOException e) {
    var message = "nothing was done: " + e.getMessage();
    return audit.reserve().shortage().isPresent()
        ? new StorageException.OutOfSpace(message)
        : new StorageException.Unavailable(message);
  }

  @Override
  public void record(RequestAuditEvent event) throws IOException {
    if (event.outcome() == RequestAuditEvent.Outcome.DONE) {
      audit.append(entry(event, ""));
      return;
    }
    var count = refusalsOf(event.caller());
    var isOverRate = isLimited(event.caller()) && count.isOverRate(clock.instant());
    count.count(event, clock.instant());
    if (isOverRate || audit.reserve().shortage().isPresent()) {
      count.omit();
      return;
    }
    var omitted = count.takeOmitted();
    audit.append(
        entry(
            event,
            omitted == 0 ? "" : " (%d earlier refusals were not recorded)".formatted(omitted)));
  }

  private FailedRequestRateLimiter refusalsOf(CallerIdentity caller) {
    return refusals.computeIfAbsent(AuditActors.of(caller), _ -> new FailedRequestRateLimiter());
  }

  private static AuditEntry entry(RequestAuditEvent event, String remark) {
    return AuditEntry.of(
            AuditActors.of(event.caller()),
            event.caller().from(),
            event.verb(),
            result(event.outcome()),
            truncate(event.problem(), MAX_MESSAGE_LENGTH) + remark)
        .withTargets(bounded(List.of(event.object(), event.uuid())), "")
        .withCommands(List.of(), event.duration(), Optional.empty())
        .withChanges(withoutText(event.before()), withoutText(event.after()));
  }

  private static List<String> bounded(List<String> targets) {
    return targets.stream()
        .filter(target -> !target.isEmpty())
        .map(target -> truncate(target, MAX_TARGET_LENGTH))
        .toList();
  }

  /// Truncates at a space, because a partial secret would not be masked.
  private static String truncate(String text, int maxLength) {
    if (text.length() <= maxLength) {
      return text;
    }
    return text.substring(0, text.lastIndexOf(' ', maxLength) + 1) + "…";
  }

  private static SortedMap<String, String> withoutText(Map<String, String> fields) {
    var sorted = new TreeMap<>(fields);
    sorted.remove(TEXT);
    return sorted;
  }

  private static AuditResult result(RequestAuditEvent.Outcome outcome) {
    return switch (outcome) {
      case DONE -> AuditResult.DONE;
      case REFUSED -> AuditResult.REFUSED;
      case FAILED -> AuditResult.FAILED;
    };
  }
}
