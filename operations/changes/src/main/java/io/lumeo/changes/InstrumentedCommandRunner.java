package io.lumeo.changes;

import io.lumeo.audit.ExecutedCommand;
import io.lumeo.commands.CommandResult;
import io.lumeo.commands.CommandRunner;
import io.lumeo.commands.HostCommand;
import io.lumeo.commands.HostCommandException;
import io.lumeo.common.process.ThreadLivenessTracker;
import io.lumeo.common.process.TimeSource;
import io.lumeo.storage.plan.Plan;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The commands of a host as a driver gets them: with a default deadline, reported to the thread's
/// [ThreadLivenessTracker], captured for the audit log, and batched with a poll's [Prefetch].
///
/// Safe for use by several threads: each captures and prefetches only its own commands.
public final class InstrumentedCommandRunner implements CommandRunner {
  private static final ScopedValue<Transcript> TRANSCRIPT = ScopedValue.newInstance();
  private static final ScopedValue<Prefetch> PREFETCH = ScopedValue.newInstance();

  private final CommandRunner commands;
  private final Duration deadline;
  private final TimeSource time;

  /// Captures the commands of a plan and of its undo steps, so that the audit log holds what was
  /// executed and not what was planned.
  public record Transcript(Plan plan, List<ExecutedCommand> lines) {
    public Transcript(Plan plan) {
      this(plan, new CopyOnWriteArrayList<>());
    }

    /// Runs `work` and captures its commands.
    ///
    /// @throws X if `work` throws it
    public <T, X extends Throwable> T during(ScopedValue.CallableOp<T, X> work) throws X {
      return ScopedValue.where(TRANSCRIPT, this).call(work);
    }

    private void add(ExecutedCommand line) {
      if (plan.steps().stream()
          .anyMatch(
              step -> line.argv().equals(step.arguments()) || line.argv().equals(step.undo()))) {
        lines.add(line);
      }
    }
  }

  /// Commands sent together with a poll because their results are needed right after it. On a
  /// remote host each would otherwise cost a session and a round trip. Not thread-safe.
  public static final class Prefetch {
    private final List<HostCommand> wanted;

    /// Has the results; null until the poll has run.
    private @Nullable CommandRunner results;

    /// @param wanted must be independent of each other
    public Prefetch(List<HostCommand> wanted) {
      this.wanted = List.copyOf(wanted);
    }

    /// Polls a host and sends the commands along.
    public <T, X extends Throwable> T during(ScopedValue.CallableOp<T, X> poll) throws X {
      return ScopedValue.where(PREFETCH, this).call(poll);
    }

    /// Runs the code that uses the results.
    public void then(Runnable work) {
      ScopedValue.where(PREFETCH, this).run(work);
    }
  }

  /// Wraps the commands of a host that has no timeout of its own.
  public InstrumentedCommandRunner(CommandRunner commands, TimeSource time) {
    this(commands, HostCommand.DEFAULT_TIMEOUT, time);
  }

  /// @param deadline for commands that ask for no other
  public InstrumentedCommandRunner(CommandRunner commands, Duration deadline, TimeSource time) {
    this.commands = commands;
    this.deadline = deadline;
    this.time = time;
  }

  @Override
  public String host() {
    return commands.host();
  }

  @Override
  public CommandRunner prefetch(List<HostCommand> queries)
      throws HostCommandException, InterruptedException {
    var prefetch = PREFETCH.orElse(new Prefetch(List.of()));
    var all = Stream.concat(queries.stream(), prefetch.wanted.stream()).map(this::timed).toList();
    ThreadLivenessTracker.beginCommand(
        all.stream().map(HostCommand::timeout).reduce(Duration.ZERO, Duration::plus));
    try {
      var results = commands.prefetch(all);
      prefetch.results = results;
      return new InstrumentedCommandRunner(results, deadline, time);
    } finally {
      ThreadLivenessTracker.progress();
    }
  }

  @Override
  public CommandResult run(HostCommand command) throws HostCommandException, InterruptedException {
    var isPrefetched = PREFETCH.isBound() && PREFETCH.get().wanted.contains(command);
    var results = isPrefetched ? PREFETCH.get().results : null;
    var timed = timed(command);
    var began = time.nanos();
    var exit = -1;
    ThreadLivenessTracker.beginCommand(timed.timeout());
    try {
      var result = (results == null ? commands : results).run(timed);
      exit = result.exitCode();
      return result;
    } finally {
      ThreadLivenessTracker.progress();
      if (TRANSCRIPT.isBound()) {
        var took = Duration.ofNanos(time.nanos() - began);
        TRANSCRIPT.get().add(new ExecutedCommand(command.arguments(), exit, took));
      }
    }
  }

  private HostCommand timed(HostCommand command) {
    return command.timeout().equals(HostCommand.DEFAULT_TIMEOUT)
        ? command.withTimeout(deadline)
        : command;
  }
}
