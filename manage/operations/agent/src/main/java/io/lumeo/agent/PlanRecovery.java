package io.lumeo.agent;

import io.lumeo.audit.AuditResult;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Plan;
import io.lumeo.storage.Progress;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.UnfinishedPlan;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/// Crash recovery of one host's unfinished changes, left by a crashed agent, a killed command, or
/// an unknown outcome. Finishes or undoes plans, and writes the missing outcome lines.
public final class PlanRecovery {
  private final HostSetup host;
  private final ChangeService changes;
  private final Ledger ledger;
  private final Troubles troubles;
  private final TimeSource time;

  public PlanRecovery(
      HostSetup host, ChangeService changes, Ledger ledger, Troubles troubles, TimeSource time) {
    this.changes = changes;
    this.host = host;
    this.ledger = ledger;
    this.troubles = troubles;
    this.time = time;
  }

  /// Recovers what it can. The rest is reported as a trouble and retried next time.
  ///
  /// @return whether nothing is left
  /// @throws StorageFailure if the host cannot be looked at
  /// @throws IOException if it cannot be recorded
  public boolean settle() throws StorageFailure, IOException {
    return settle(() -> host.system().unfinished()) != Settled.IN_PART;
  }

  /// The same with a fresh inventory.
  ///
  /// @param seen that inventory
  Settled settle(Inventory seen) throws StorageFailure, IOException {
    return settle(() -> host.system().unfinished(seen));
  }

  /// How much was settled.
  enum Settled {
    /// There was nothing to do.
    NOTHING,
    ALL,
    /// Something is left.
    IN_PART
  }

  /// Finds unfinished plans.
  private interface Search {
    List<UnfinishedPlan> run() throws StorageFailure;
  }

  private Settled settle(Search search) throws StorageFailure, IOException {
    var left = new ArrayList<Trouble>();
    // Checked before and after the search: a plan that began or ended meanwhile is not ours.
    var alive = alive();
    var unfinished = search.run();
    alive.addAll(alive());
    for (var plan : unfinished) {
      if (!alive.contains(plan.plan().id())) {
        finish(plan).ifPresent(left::add);
      }
    }
    troubles.replace(host.name(), Trouble.Kind.PLAN_UNFINISHED, left);
    var open = open(alive);
    if (left.isEmpty() && !open.isEmpty()) {
      close(open);
    }
    if (!left.isEmpty()) {
      return Settled.IN_PART;
    }
    return unfinished.isEmpty() && open.isEmpty() ? Settled.NOTHING : Settled.ALL;
  }

  /// Whether an open change was abandoned by its process.
  boolean isNeeded() {
    return !ledger.open(host.name()).isEmpty() && !open(alive()).isEmpty();
  }

  /// The plans that somebody is applying now: this process, or another.
  private Set<String> alive() {
    return ledger.underWay();
  }

  /// @param before who was alive before
  private List<Ledger.Open> open(Set<String> before) {
    var open = ledger.open(host.name());
    var alive = alive();
    return open.stream()
        .filter(change -> !before.contains(change.plan()) && !alive.contains(change.plan()))
        .toList();
  }

  private Optional<Trouble> finish(UnfinishedPlan unfinished) throws IOException {
    var plan = unfinished.plan();
    var open = openOf(plan);
    var began = time.nanos();
    var transcript = CommandRecorder.Transcript.of(plan);
    ActionResult result;
    try {
      result =
          new ActionResult.Done(
              CommandRecorder.during(
                  transcript, () -> host.system().finish(unfinished, Progress.none())));
    } catch (StorageFailure failure) {
      result = ActionResult.of(failure);
    } catch (RuntimeException bug) {
      result = ActionResult.unexpected(host.name(), bug);
    }
    var took = Duration.ofNanos(time.nanos() - began);
    changes.announce(plan, !(result instanceof ActionResult.Done));
    if (result instanceof ActionResult.Done) {
      ledger.end(
          open,
          result.auditResult(),
          "what was begun at %s was brought to an end: %s"
              .formatted(unfinished.begunAt(), result.words()),
          transcript.lines(),
          took,
          Ledger.Delta.of(result));
      return Optional.empty();
    }
    var reason =
        "the plan %s, begun at %s to %s, could be neither finished nor undone: %s"
            .formatted(plan.id(), unfinished.begunAt(), titles(plan), result.words());
    ledger.note(finishing(plan), AuditResult.FAILED, reason, transcript.lines(), took);
    return Optional.of(
        new Trouble(
            host.name(), Trouble.Kind.PLAN_UNFINISHED, plan.id(), reason, unfinished.begunAt()));
  }

  /// The intent line of a plan; written now if another program began it.
  private Ledger.Open openOf(Plan plan) throws IOException {
    for (var open : ledger.open(host.name())) {
      if (open.plan().equals(plan.id())) {
        return open;
      }
    }
    return ledger.begin(finishing(plan), plan, "it was begun and not ended");
  }

  private Intent finishing(Plan plan) {
    return new Intent("agent", "local", "plan.finish", host.name(), List.of(plan.pool()));
  }

  private static String titles(Plan plan) {
    return String.join(", ", plan.steps().stream().map(Plan.Step::title).toList());
  }

  /// Closes changes that the system finished but the agent died before recording.
  private void close(List<Ledger.Open> open) throws StorageFailure, IOException {
    var inventory = host.system().inventory();
    for (var change : open) {
      if (change.isLook()) {
        ledger.endLook(change, AuditResult.FAILED, "its end was not seen; look again");
        continue;
      }
      var sequence = inventory.pool(change.pool()).map(pool -> pool.sequence()).orElse(-1L);
      var untouched = sequence == change.sequence();
      ledger.end(
          change,
          untouched ? AuditResult.FAILED : AuditResult.PARTIAL,
          untouched
              ? "its end was not seen, and nothing was changed since"
              : "its end was not seen; the system has nothing of it left to finish, and the pool is at sequence %d"
                  .formatted(sequence),
          List.of(),
          Duration.ZERO,
          Ledger.Delta.NONE);
    }
  }
}
