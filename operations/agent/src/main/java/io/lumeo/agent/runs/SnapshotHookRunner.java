package io.lumeo.agent.runs;

import io.lumeo.agent.JobRunContext;
import io.lumeo.audit.AuditEntry;
import io.lumeo.audit.AuditResult;
import io.lumeo.audit.ExecutedCommand;
import io.lumeo.changes.AuditIntent;
import io.lumeo.changes.JobActionResult;
import io.lumeo.changes.PendingAuditedChange;
import io.lumeo.commands.HostCommand;
import io.lumeo.commands.HostCommandException;
import io.lumeo.configuration.settings.CommandHook;
import io.lumeo.storage.plan.PlanOutcome;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// Runs and records the pre- and post-snapshot hooks of one run on the volumes' host, each with its
/// deadline.
public record SnapshotHookRunner(
    JobRunContext context, ResolvedPolicy policy, Instant scheduledAt) {

  /// Runs the pre-snapshot hooks in order, and stops at the first failure.
  Optional<JobActionResult> before() throws IOException, InterruptedException {
    for (var hook : policy.settings().before()) {
      var intent = context.intent(policy.actor(), "hook.before", policy.id());
      var result = run(hook, intent, recordIntent(hook, intent));
      if (!result.isSuccess()) {
        return Optional.of(result);
      }
    }
    return Optional.empty();
  }

  /// Runs all post-snapshot hooks and returns the first failure. What was frozen must be thawed, so
  /// a failure to record is thrown only after all have run.
  Optional<JobActionResult> after() throws IOException, InterruptedException {
    var results = new ArrayList<JobActionResult>();
    var notRecorded = new ArrayList<IOException>();
    for (var hook : policy.settings().after()) {
      var intent = context.intent(policy.actor(), "hook.after", policy.id());
      PendingAuditedChange pending = null;
      try {
        pending = recordIntent(hook, intent);
      } catch (IOException e) {
        notRecorded.add(e);
      }
      try {
        results.add(run(hook, intent, pending));
      } catch (IOException e) {
        notRecorded.add(e);
      }
    }
    if (!notRecorded.isEmpty()) {
      throw notRecorded.getFirst();
    }
    return results.stream().filter(result -> !result.isSuccess()).findFirst();
  }

  /// Runs the hook that stops the writer of a migration's volume.
  public JobActionResult stop(CommandHook hook) throws IOException, InterruptedException {
    var intent = context.intent(policy.actor(), "hook.stop", policy.id());
    return run(hook, intent, recordIntent(hook, intent));
  }

  private PendingAuditedChange recordIntent(CommandHook hook, AuditIntent intent)
      throws IOException {
    return context.state().recorder().recordIntent(intent, "hook " + hook.command().getFirst());
  }

  /// @param pending null if the intent could not be recorded
  private JobActionResult run(
      CommandHook hook, AuditIntent intent, @Nullable PendingAuditedChange pending)
      throws IOException, InterruptedException {
    var command =
        HostCommand.of(hook.command())
            .withTimeout(hook.deadline())
            .with("LUMEO_POLICY", policy.id())
            .with("LUMEO_HOST", context.name())
            .with("LUMEO_SCHEDULED", scheduledAt.toString());
    var program = command.program();
    var executed = new ExecutedCommand(command.arguments(), -1, Duration.ZERO);
    JobActionResult result;
    try {
      var response = context.host().commands().run(command);
      executed = new ExecutedCommand(command.arguments(), response.exitCode(), response.duration());
      result =
          response.succeeded()
              ? new JobActionResult.Done(PlanOutcome.Result.DONE, "%s ran".formatted(program))
              : new JobActionResult.Failed(
                  "hook %s exited with status %d: %s"
                      .formatted(program, response.exitCode(), response.errorLine()),
                  false);
    } catch (HostCommandException failure) {
      result = new JobActionResult.Failed("hook: " + failure.getMessage(), false);
    } catch (InterruptedException stopped) {
      var message = "hook %s was interrupted".formatted(program);
      end(pending, context.state().recorder().line(intent, AuditResult.FAILED, message));
      throw stopped;
    }
    var line = context.state().recorder().line(intent, result.auditResult(), result.message());
    end(pending, line.withCommands(List.of(executed), executed.duration(), Optional.empty()));
    return result;
  }

  private static void end(@Nullable PendingAuditedChange pending, AuditEntry outcome)
      throws IOException {
    if (pending != null) {
      pending.end(List.of(outcome));
    }
  }
}
