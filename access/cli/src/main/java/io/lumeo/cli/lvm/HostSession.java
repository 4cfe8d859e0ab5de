package io.lumeo.cli.lvm;

import io.lumeo.cli.Console;
import io.lumeo.cli.ExitCode;
import io.lumeo.cli.Printer;
import io.lumeo.cli.StopSignal;
import io.lumeo.storage.Change;
import io.lumeo.storage.DataLoss;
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
import java.util.Set;
import java.util.function.BooleanSupplier;

/// What the commands about hosts have in common: the host, the console, and the way from a wish
/// through a plan to its outcome.
///
/// Ctrl-C and SIGTERM stop a plan between two of its steps; what was done is then taken back, or
/// left to be finished.
final class HostSession {
  /// How often a change is planned when somebody else changes the same in between.
  private static final int ATTEMPTS = 3;

  private static final Duration BETWEEN_TRIES = Duration.ofMillis(200);

  private final HostSystems systems;
  private final Console console;
  private final StopSignal stop;

  HostSession(HostSystems systems, Console console, StopSignal stop) {
    this.systems = systems;
    this.console = console;
    this.stop = stop;
  }

  /// What is wanted, once it is known what the host has.
  @FunctionalInterface
  interface Wish {
    Change of(NameResolver found) throws StorageFailure, IOException;
  }

  StorageSystem open(HostOptions options) throws StorageFailure, IOException {
    return systems.open(options);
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
    return waiting(options, () -> changeNow(options, wish));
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

  private int changeNow(HostChange options, Wish wish) throws StorageFailure, IOException {
    var system = open(options);
    for (var attempt = 1; ; attempt++) {
      var found = new NameResolver(system.outline());
      var plan = system.planFromLastLook(wish.of(found));
      if (options.dryRun) {
        return print(options, PlanView.of(plan, found.inventory()));
      }
      try {
        return apply(options, system, plan);
      } catch (StorageFailure.Moved moved) {
        if (attempt == ATTEMPTS) {
          throw moved;
        }
      }
    }
  }

  /// The same after asking whether what it takes away may go: once, however often it is tried.
  int destroy(HostDestroy options, Wish wish) throws StorageFailure, IOException {
    var asked = new HashSet<String>();
    return waiting(options, () -> destroyNow(options, wish, asked));
  }

  private int destroyNow(HostDestroy options, Wish wish, Set<String> asked)
      throws StorageFailure, IOException {
    var system = open(options);
    var found = new NameResolver(system.outline());
    var plan = system.planFromLastLook(wish.of(found));
    if (options.dryRun) {
      return print(options, PlanView.of(plan, found.inventory()));
    }
    var loss = DataLoss.of(plan.change(), found.inventory()).orElse(plan.change().kind());
    if (!plan.isEmpty() && asked.add(loss)) {
      console.requireConsent(options.yes, loss);
    }
    return apply(options, system, plan);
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
  int settle(HostChange options, Plan plan, Work work) throws StorageFailure, IOException {
    return waiting(options, () -> report(options, plan, underWay(options, work)));
  }

  private int apply(HostChange options, StorageSystem system, Plan plan) throws StorageFailure {
    return report(options, plan, underWay(options, progress -> system.apply(plan, progress)));
  }

  /// Long work under a line that says how far it is, which can be stopped.
  @FunctionalInterface
  interface Work {
    Outcome with(io.lumeo.storage.Progress progress) throws StorageFailure;
  }

  private Outcome underWay(HostChange options, Work work) throws StorageFailure {
    stop.arm();
    boolean watched = options.output().isWatched(console);
    long began = System.nanoTime();
    BooleanSupplier isOver =
        () -> options.timeout != null && System.nanoTime() - began >= options.timeout.toNanos();
    try (var line =
        new ProgressLine(console.err(), watched, () -> stop.isAsked() || isOver.getAsBoolean())) {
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
