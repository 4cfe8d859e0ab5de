package io.lumeo.agent;

import io.lumeo.audit.AuditResult;
import io.lumeo.storage.Outcome;
import io.lumeo.storage.Plan;
import io.lumeo.storage.Progress;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.StorageSystem;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// Does what was decided. No change is made before its first line is durable, and whatever becomes
/// of it, its second line is written or it stays open in the [Ledger].
public final class RealHand implements Hand {
  /// How often a plan is made anew when somebody else changes the pool in between.
  private static final int ATTEMPTS = 3;

  private final Ledger ledger;
  private final TimeSource time;

  private volatile boolean inDoubt = true;

  public RealHand(Ledger ledger, TimeSource time) {
    this.ledger = ledger;
    this.time = time;
  }

  @Override
  public boolean isDry() {
    return false;
  }

  /// Whether something was begun whose end nobody knows: what was there before this hand, and every
  /// change that ended in doubt.
  boolean isInDoubt() {
    return inDoubt;
  }

  void inDoubt(boolean doubt) {
    inDoubt = doubt;
  }

  @Override
  public ActionResult carryOut(StorageSystem system, Decision decision, Progress progress)
      throws IOException {
    return switch (decision) {
      case Decision.Refuse(var intent, var reason) -> {
        ledger.note(intent, AuditResult.REFUSED, reason);
        yield new ActionResult.Refused(reason);
      }
      case Decision.Leave(var intent, var reason) -> {
        ledger.note(intent, AuditResult.DONE, reason);
        yield ActionResult.Done.unchanged(reason);
      }
      case Decision.Act act -> act(system, act, progress);
    };
  }

  private ActionResult act(StorageSystem system, Decision.Act act, Progress progress)
      throws IOException {
    for (var attempt = 1; ; attempt++) {
      Plan plan;
      try {
        // What was decided was decided by a look of this moment; if that is not so, it will say so.
        plan = attempt == 1 ? system.planFromLastLook(act.change()) : system.plan(act.change());
      } catch (StorageFailure failure) {
        return notBegun(act, Failures.beforeTheChange(failure));
      } catch (RuntimeException bug) {
        return notBegun(
            act,
            new ActionResult.Failed("%s cannot plan: %s".formatted(system.name(), bug), false));
      }
      if (plan.isEmpty()) {
        return unchanged(act, plan);
      }
      var applied = apply(system, act, plan, progress);
      var upshot = applied.upshot();
      if (upshot != null) {
        return upshot;
      }
      if (attempt == ATTEMPTS) {
        return new ActionResult.Failed(applied.moved(), false);
      }
    }
  }

  private ActionResult notBegun(Decision.Act act, ActionResult upshot) throws IOException {
    ledger.note(
        act.intent(), Failures.result(upshot), "%s; %s".formatted(act.reason(), upshot.words()));
    return upshot;
  }

  private ActionResult unchanged(Decision.Act act, Plan plan) throws IOException {
    var outcome =
        new Outcome(plan.id(), Outcome.Result.UNCHANGED, List.of(), plan.notes(), List.of());
    return notBegun(act, new ActionResult.Done(outcome));
  }

  /// What came of applying: an upshot, or that the pool had moved.
  private record Applied(@Nullable ActionResult upshot, String moved) {}

  private Applied apply(StorageSystem system, Decision.Act act, Plan plan, Progress progress)
      throws IOException {
    var isKnown = false;
    try (var _ = ledger.applying(plan)) {
      var open = ledger.begin(act.intent(), plan, act.reason());
      var page = CommandRecorder.Page.of(arguments -> isOf(plan, arguments));
      var began = time.nanos();
      var applied = applied(system, plan, page, progress);
      var upshot = applied.upshot();
      ledger.end(
          open,
          upshot == null ? AuditResult.FAILED : Failures.result(upshot),
          "%s; %s".formatted(act.reason(), upshot == null ? applied.moved() : upshot.words()),
          page.lines(),
          Duration.ofNanos(time.nanos() - began),
          traces(upshot));
      isKnown = !(upshot instanceof ActionResult.Failed(_, var uncertain) && uncertain);
      return applied;
    } finally {
      if (!isKnown) {
        inDoubt = true;
      }
    }
  }

  private static Applied applied(
      StorageSystem system, Plan plan, CommandRecorder.Page page, Progress progress) {
    var gain = TrimGain.before(system, plan);
    try {
      var outcome =
          CommandRecorder.<Outcome, StorageFailure>during(page, () -> system.apply(plan, progress));
      return new Applied(gain.of(outcome), "");
    } catch (StorageFailure.Moved moved) {
      return new Applied(null, Failures.words(moved));
    } catch (StorageFailure failure) {
      return new Applied(Failures.duringTheChange(failure), "");
    } catch (RuntimeException bug) {
      // Whatever a driver throws, what it did is recorded; the next look shows what that was.
      return new Applied(
          new ActionResult.Failed("%s ended unexpectedly: %s".formatted(system.name(), bug), true),
          "");
    }
  }

  /// Whether a command is one of a plan's, or takes one of its steps back.
  static boolean isOf(Plan plan, List<String> arguments) {
    return plan.steps().stream()
        .anyMatch(step -> arguments.equals(step.arguments()) || arguments.equals(step.undo()));
  }

  /// What the record says of the time before and after it.
  static Ledger.Traces traces(@Nullable ActionResult upshot) {
    if (!(upshot instanceof ActionResult.Done(var outcome, var reclaimedBytes))) {
      return Ledger.Traces.NONE;
    }
    var after = words(outcome.difference().after());
    after.put("volumes", String.join(" ", outcome.volumes()));
    after.put("result", outcome.result().name());
    TrimGain.record(reclaimedBytes, after);
    return new Ledger.Traces(
        words(outcome.difference().before()), after, Optional.ofNullable(outcome.backup()));
  }

  private static SortedMap<String, String> words(SortedMap<String, Long> figures) {
    var words = new TreeMap<String, String>();
    figures.forEach((name, figure) -> words.put(name, String.valueOf(figure)));
    return words;
  }
}
