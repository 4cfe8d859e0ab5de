package io.lumeo.cli.lvm;

import io.lumeo.agent.ChangeRequest;
import io.lumeo.cli.Console;
import io.lumeo.cli.ExitCode;
import io.lumeo.cli.Printer;
import io.lumeo.cli.StopSignal;
import io.lumeo.storage.Change;
import io.lumeo.storage.NameResolver;
import io.lumeo.storage.Outcome;
import io.lumeo.storage.Plan;
import io.lumeo.storage.PlanView;
import io.lumeo.storage.RetryWindow;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.StorageSystem;
import java.io.IOException;
import java.time.Duration;
import java.util.HashSet;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// What the commands about hosts have in common: the host, the console, and the way from a wish
/// through a plan to its outcome.
///
/// Ctrl-C and SIGTERM stop a plan between two of its steps; what was done is then taken back, or
/// left to be finished.
final class HostSession {
  private static final Duration BETWEEN_TRIES = Duration.ofMillis(200);

  private final HostSystems systems;
  private final Console console;
  private final StopSignal stop;

  HostSession(HostSystems systems, Console console, StopSignal stop) {
    this.systems = systems;
    this.console = console;
    this.stop = stop;
  }

  /// Builds a change from what the host has.
  @FunctionalInterface
  interface Wish {
    Change of(NameResolver found) throws StorageFailure, IOException;
  }

  StorageSystem open(HostOptions options) throws StorageFailure, IOException {
    return systems.open(options);
  }

  HostSystems.Writable openToChange(HostOptions options) throws StorageFailure, IOException {
    return systems.openToChange(options);
  }

  Printer printer(HostOptions options) {
    return options.output().to(console);
  }

  /// Looks at a host and changes nothing.
  NameResolver look(HostOptions options) throws StorageFailure, IOException {
    return new NameResolver(open(options).inventory());
  }

  /// Changes a host, or with `--dry-run` prints the plan. Whoever asks for a change has seen no
  /// plan of it: when an agent was faster, it is planned anew.
  ///
  /// @return the exit code
  int change(HostChange options, Wish wish) throws StorageFailure, IOException {
    return waiting(options, () -> changeNow(options, wish, _ -> false));
  }

  /// Something that may find what it is about in use.
  private interface Attempt {
    int run() throws StorageFailure, IOException;
  }

  /// What found something in use has done nothing, and is begun anew.
  private int waiting(HostChange options, Attempt attempt) throws StorageFailure, IOException {
    var patience = new RetryWindow(options.patience, BETWEEN_TRIES);
    while (true) {
      try {
        return attempt.run();
      } catch (StorageFailure.Busy busy) {
        if (stop.isAsked() || !patience.goesOn()) {
          throw busy;
        }
      }
    }
  }

  private int changeNow(HostChange options, Wish wish, ChangeRequest.Confirmation confirmation)
      throws StorageFailure, IOException {
    var host = openToChange(options);
    var timer = new Timer(options.timeout);
    var request =
        new ChangeRequest(host.system(), host.author(), seen -> wish.of(new NameResolver(seen)))
            .confirmedBy(plan -> {
              var isAgreed = confirmation.confirm(plan);
              timer.start();
              return isAgreed;
            });
    var changes = host.changes().dryRun(options.dryRun);
    var result = underWay(options, timer, line -> changes.change(request.reportingTo(line)));
    return result.outcome().isPresent()
        ? report(options, result.plan(), result.outcome().get())
        : print(options, result.view());
  }

  /// The same after asking whether what it takes away may go: once, however often it is tried.
  int destroy(HostDestroy options, Wish wish) throws StorageFailure, IOException {
    var asked = new HashSet<String>();
    ChangeRequest.Confirmation consent =
        plan -> {
          var loss = Objects.requireNonNullElse(plan.loss(), plan.change());
          if (!plan.steps().isEmpty() && asked.add(loss)) {
            requireConsent(options, loss);
          }
          return true;
        };
    return waiting(options, () -> changeNow(options, wish, consent));
  }

  void requireConsent(HostDestroy options, String loss) throws IOException {
    console.requireConsent(options.yes, loss);
  }

  /// Prints a plan and does nothing.
  ///
  /// @return the exit code
  int print(HostOptions options, PlanView plan) {
    var printer = printer(options);
    printer.document(plan, () -> PlanText.lines(plan).forEach(line -> printer.line(line)));
    return (plan.steps().isEmpty() ? ExitCode.OK : ExitCode.WOULD_CHANGE).code();
  }

  /// Ends what was begun of a plan, the one way or the other.
  ///
  /// @return the exit code
  int settle(HostChange options, Plan plan, Work<Outcome> work) throws StorageFailure, IOException {
    return waiting(
        options,
        () -> {
          var timer = new Timer(options.timeout);
          timer.start();
          return report(options, plan, underWay(options, timer, work));
        });
  }

  /// Long work under a progress line, which can be stopped.
  @FunctionalInterface
  interface Work<T> {
    T with(io.lumeo.storage.Progress progress) throws StorageFailure, IOException;
  }

  /// Ends work at its timeout or on a signal. It starts when a plan is applied: at a question,
  /// Ctrl-C must end the process at once, and the time to answer does not count.
  private final class Timer {
    private final @Nullable Duration timeout;
    private volatile @Nullable Long beganNanos;

    Timer(@Nullable Duration timeout) {
      this.timeout = timeout;
    }

    void start() {
      stop.arm();
      beganNanos = System.nanoTime();
    }

    boolean isOver() {
      var began = beganNanos;
      return stop.isAsked()
          || (timeout != null && began != null && System.nanoTime() - began >= timeout.toNanos());
    }
  }

  private <T> T underWay(HostChange options, Timer timer, Work<T> work)
      throws StorageFailure, IOException {
    boolean watched = options.output().isWatched(console);
    try (var line = new ProgressLine(console.err(), watched, timer::isOver)) {
      return work.with(line);
    } catch (StorageFailure.Cancelled cancelled) {
      if (stop.isAsked()) {
        throw cancelled;
      }
      throw new StorageFailure.TimedOut("its time was over: %s".formatted(cancelled.getMessage()));
    }
  }

  /// Tells what came of a plan.
  ///
  /// @return the exit code
  private int report(HostOptions options, Plan plan, Outcome outcome) {
    var printer = printer(options);
    printer.document(
        outcome, () -> PlanText.outcome(plan, outcome).forEach(line -> printer.line(line)));
    return ExitCode.OK.code();
  }
}
