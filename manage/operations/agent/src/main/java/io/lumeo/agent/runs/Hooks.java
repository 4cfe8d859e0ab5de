package io.lumeo.agent.runs;

import io.lumeo.agent.ActionResult;
import io.lumeo.agent.HostSetup;
import io.lumeo.agent.Intent;
import io.lumeo.agent.Ledger;
import io.lumeo.audit.AuditEntry;
import io.lumeo.audit.AuditResult;
import io.lumeo.audit.Executed;
import io.lumeo.commands.Command;
import io.lumeo.commands.CommandFailure;
import io.lumeo.configuration.Hook;
import io.lumeo.policies.RunKey;
import io.lumeo.storage.Outcome;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// Runs and records a policy's pre- and post-snapshot hooks on the volumes' host, each with its
/// deadline.
final class Hooks {
  private final Ledger ledger;

  Hooks(Ledger ledger) {
    this.ledger = ledger;
  }

  /// Runs the pre-snapshot hooks in order, stopping at the first failure.
  ///
  /// @return the result of the last one
  ActionResult before(HostSetup host, ResolvedPolicy terms, RunKey key)
      throws IOException, InterruptedException {
    for (var hook : terms.settings().before()) {
      var intent = Intent.scheduled(terms.actor(), "hook.before", host.name(), key.policy());
      var pending = ledger.announce(intent, "hook " + hook.command().getFirst());
      var result = run(host, key, hook, intent, outcome -> pending.end(List.of(outcome)));
      if (!result.isGood()) {
        return result;
      }
    }
    return good("all hooks ran");
  }

  /// Runs all post-snapshot hooks, even if one fails.
  ///
  /// @return the first failure, or the overall result
  ActionResult after(HostSetup host, ResolvedPolicy terms, RunKey key)
      throws IOException, InterruptedException {
    var first = good("all hooks ran");
    @Nullable IOException notRecorded = null;
    for (var hook : terms.settings().after()) {
      try {
        var intent = Intent.scheduled(terms.actor(), "hook.after", host.name(), key.policy());
        var result = run(host, key, hook, intent, announcedIfPossible(intent, hook));
        first = first.isGood() ? result : first;
      } catch (IOException e) {
        // The others must run all the same: somebody may be waiting for them.
        notRecorded = notRecorded == null ? e : notRecorded;
      }
    }
    if (notRecorded != null) {
      throw notRecorded;
    }
    return first;
  }

  /// Records a hook's outcome.
  @FunctionalInterface
  private interface Ending {
    void record(AuditEntry outcome) throws IOException;
  }

  /// What was frozen must be thawed, recorded or not: the failure is thrown after the hook has run.
  private Ending announcedIfPossible(Intent intent, Hook hook) {
    try {
      var pending = ledger.announce(intent, "hook " + hook.command().getFirst());
      return outcome -> pending.end(List.of(outcome));
    } catch (IOException notRecorded) {
      return _ -> {
        throw notRecorded;
      };
    }
  }

  private ActionResult run(HostSetup host, RunKey key, Hook hook, Intent intent, Ending ending)
      throws IOException, InterruptedException {
    var command =
        Command.of(hook.command())
            .within(hook.deadline())
            .with("LUMEO_POLICY", key.policy())
            .with("LUMEO_HOST", host.name())
            .with("LUMEO_SCHEDULED", key.scheduledAt().toString());
    var exit = -1;
    var took = Duration.ZERO;
    ActionResult result;
    try {
      var answer = host.commands().run(command);
      exit = answer.exit();
      took = answer.duration();
      result =
          answer.succeeded()
              ? good("%s ran".formatted(command.program()))
              : new ActionResult.Failed(
                  "hook %s ended with status %d: %s"
                      .formatted(command.program(), exit, answer.complaint()),
                  false);
    } catch (CommandFailure failure) {
      result = new ActionResult.Failed("hook: " + failure.getMessage(), false);
    } catch (InterruptedException stopped) {
      ending.record(
          ledger.line(
              intent, AuditResult.FAILED, "hook %s was interrupted".formatted(command.program())));
      throw stopped;
    }
    ending.record(
        ledger
            .line(intent, result.isGood() ? AuditResult.DONE : AuditResult.FAILED, result.words())
            .ran(List.of(new Executed(command.arguments(), exit, took)), took, Optional.empty()));
    return result;
  }

  private static ActionResult good(String words) {
    return new ActionResult.Done(
        new Outcome("", Outcome.Result.DONE, List.of(), List.of(words), List.of()));
  }
}
