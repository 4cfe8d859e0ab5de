package io.lumeo.cli.storage;

import io.lumeo.agent.ChangeRequest;
import io.lumeo.agent.ChangeResult;
import io.lumeo.cli.Console;
import io.lumeo.cli.ExitCode;
import io.lumeo.cli.Printer;
import io.lumeo.cli.ProgressBar;
import io.lumeo.cli.SystemOptions;
import io.lumeo.cli.storage.StorageSystems.Target;
import io.lumeo.service.StopSignal;
import io.lumeo.storage.Address;
import io.lumeo.storage.Change;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.NameResolver;
import io.lumeo.storage.Outcome;
import io.lumeo.storage.Plan;
import io.lumeo.storage.PlanView;
import io.lumeo.storage.Progress;
import io.lumeo.storage.RetryWindow;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.Volume;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/// Runs storage commands: finds the system, reads it, or takes a [Request] through the
/// [ChangeService] and prints the result.
///
/// Ctrl-C and SIGTERM stop a plan between two of its steps; what was done is then taken back, or
/// left to be finished.
public final class StorageSession {
  /// The address of a command that was given none.
  public static final Address DEFAULT = new Address("", "");

  private static final Duration BETWEEN_TRIES = Duration.ofMillis(200);

  private final StorageSystems systems;
  private final Console console;
  private final StopSignal stop;
  private final String defaultSystem;

  public StorageSession(StorageSystems systems, Console console, StopSignal stop) {
    this(systems, console, stop, "");
  }

  private StorageSession(
      StorageSystems systems, Console console, StopSignal stop, String defaultSystem) {
    this.systems = systems;
    this.console = console;
    this.stop = stop;
    this.defaultSystem = defaultSystem;
  }

  /// The same for commands that mean `system` unless an address or option names another.
  public StorageSession defaultingTo(String system) {
    return new StorageSession(systems, console, stop, system);
  }

  /// Builds something from what a system holds.
  @FunctionalInterface
  public interface Lookup<T> {
    T in(NameResolver names) throws StorageFailure, IOException;
  }

  /// Reads a system while it is kept open.
  @FunctionalInterface
  interface Reading<T> {
    T of(Target target, NameResolver names) throws StorageFailure, IOException;
  }

  /// Long work that reports its progress and can be cancelled.
  @FunctionalInterface
  interface Work<T> {
    T with(Progress progress) throws StorageFailure, IOException;
  }

  Console console() {
    return console;
  }

  Printer printer(SystemOptions options) {
    return options.output().to(console);
  }

  Target locate(SystemOptions options, @Nullable Address address)
      throws StorageFailure, IOException {
    var named = address == null ? "" : address.system();
    boolean isDefault = named.isEmpty() && !options.choosesSystem();
    return systems.locate(options, isDefault ? defaultSystem : named);
  }

  // --- reading

  /// The volume or snapshot of an address that names its system.
  public Volume find(Address address) throws StorageFailure, IOException {
    return read(new SystemOptions(), address, (_, names) -> names.volumeOrSnapshot(address.path()));
  }

  /// The [folder][Target#folder] of the system that an address names.
  public Optional<Path> folderOf(SystemOptions options, Address address)
      throws StorageFailure, IOException {
    return locate(options, address).folder();
  }

  <T> T read(SystemOptions options, @Nullable Address address, Reading<T> reading)
      throws StorageFailure, IOException {
    return read(locate(options, address), reading);
  }

  private <T> T read(Target target, Reading<T> reading) throws StorageFailure, IOException {
    try (var _ = target.reader().keepOpen()) {
      var names = target.names(target.reader().outline());
      if (names.inventory().isStale()) {
        console.warn(names.systemName() + ": " + Inventory.STALE);
      }
      return reading.of(target, names);
    }
  }

  /// The rows of a list: of the system that is named, else of all. Of all, one that cannot be read
  /// is a warning, unless the others have no row: an empty list must mean that there is nothing.
  <T> List<T> list(SystemOptions options, @Nullable Address address, Reading<List<T>> reading)
      throws StorageFailure, IOException {
    if (address != null) {
      return read(options, address, reading);
    }
    var targets = systems.all(options, console::warn);
    var rows = new ArrayList<T>();
    var leftOut = new LinkedHashMap<String, Exception>();
    var hasPool = new AtomicBoolean();
    Reading<List<T>> noting =
        (target, names) -> {
          hasPool.compareAndSet(false, !names.inventory().pools().isEmpty());
          return reading.of(target, names);
        };
    for (var target : targets) {
      try {
        rows.addAll(read(target, noting));
      } catch (StorageFailure | IOException failure) {
        leftOut.put(target.prefix().isEmpty() ? "the default system" : target.prefix(), failure);
      }
    }
    var first = rows.isEmpty() ? leftOut.pollFirstEntry() : null;
    leftOut.forEach((name, failure) ->
        console.warn("%s is left out: %s".formatted(name, failure.getMessage())));
    if (first != null) {
      if (first.getValue() instanceof StorageFailure failure) {
        throw failure;
      }
      throw (IOException) first.getValue();
    }
    if (!hasPool.get()) {
      sayHowToBegin(options, console);
    }
    return rows;
  }

  /// Tells a person whose systems have no pool how to get one.
  public static void sayHowToBegin(SystemOptions options, Console console) {
    if (options.output().isForPeople() && !options.choosesSystem()) {
      console.warn(
          "there is no pool here; make one with 'lumeo up', or name its folder with --dir");
    }
  }

  /// Does long work that changes nothing, under a progress bar.
  <T> T watched(SystemOptions options, Work<T> work) throws StorageFailure, IOException {
    try (var bar = new ProgressBar(console.err(), options.output().isWatched(console))) {
      return work.with(bar);
    }
  }

  // --- changing

  /// Makes one change, or with `--dry-run` prints its plan. Returns the exit code.
  public int change(ChangeOptions options, Address address, Lookup<Change> change)
      throws StorageFailure, IOException {
    return request(options, address, names -> Request.of(change.in(names)));
  }

  /// The same for several changes, or one with its own words. Asks first if data would be lost.
  public int request(ChangeOptions options, @Nullable Address address, Lookup<Request> lookup)
      throws StorageFailure, IOException {
    var target = locate(options, address);
    var run = new Run(options, target.writable());
    run.change(seen -> {
      run.request = lookup.in(target.names(seen));
      return run.request.changes().getFirst();
    });
    var request = Objects.requireNonNull(run.request);
    try {
      for (var next : request.changes().subList(1, request.changes().size())) {
        run.change(_ -> next);
      }
    } catch (StorageFailure | IOException failure) {
      report(options, Request.of(request.changes()), run.results);
      throw failure;
    }
    var hinted = request.hinting(run.idlePolicies(request)).hinting(run.renameWarnings(request));
    return report(options, hinted, run.results);
  }

  /// The changes of one command.
  private final class Run {
    private final ChangeOptions options;
    private final StorageSystems.Writable target;
    private final List<ChangeResult> results = new ArrayList<>();
    private final Set<String> agreed = new HashSet<>();
    private @Nullable Request request;

    Run(ChangeOptions options, StorageSystems.Writable target) {
      this.options = options;
      this.target = target;
    }

    void change(ChangeRequest.Wish wish) throws StorageFailure, IOException {
      results.add(waiting(options, () -> attempt(wish)));
    }

    /// A line for each policy whose last volume the request has deleted.
    String[] idlePolicies(Request done) {
      var before = results.getFirst().inventory().orElseThrow();
      var deleted = new ArrayList<Volume>();
      for (var change : done.changes()) {
        if (change instanceof Change.Trash(var uuid, _)) {
          before.volume(uuid).ifPresent(deleted::add);
        } else if (change instanceof Change.Delete(var uuid, _)) {
          before.volume(uuid).ifPresent(deleted::add);
        }
      }
      var idle = deleted.isEmpty() ? List.<String>of() : target.policies().onlyOf(deleted, before);
      return idle.stream()
          .map(
              "policy '%s' now protects nothing on this system; pause or remove it if that is meant"
                  ::formatted)
          .toArray(String[]::new);
    }

    /// A line for each policy that has lost a volume because the request has renamed it.
    String[] renameWarnings(Request done) {
      var before = results.getFirst().inventory().orElseThrow();
      var lines = new ArrayList<String>();
      for (var change : done.changes()) {
        if (change instanceof Change.Rename(var uuid, var name)) {
          before
              .volume(uuid)
              .map(volume -> target.policies().renameWarnings(volume, name, before))
              .ifPresent(lines::addAll);
        }
      }
      return lines.toArray(String[]::new);
    }

    private ChangeResult attempt(ChangeRequest.Wish wish) throws StorageFailure, IOException {
      var timer = new Timer(options.timeout);
      var change =
          new ChangeRequest(target.system(), target.author(), wish)
              .confirmedBy(plan -> {
                var isAgreed = confirm(plan);
                timer.start();
                return isAgreed;
              });
      var changes = target.changes().dryRun(options.dryRun);
      try (var _ = target.system().keepOpen()) {
        return underWay(options, timer, bar -> changes.change(change.reportingTo(bar)));
      }
    }

    /// Asks once, however often the change is tried. What goes to the trash for some time is not
    /// lost.
    private boolean confirm(PlanView plan) throws IOException {
      var wanted = Objects.requireNonNull(request);
      var loss = wanted.loss() == null ? plan.loss() : wanted.loss();
      if (loss == null
          || plan.steps().isEmpty()
          || (wanted.changes().getFirst() instanceof Change.Trash(_, var time)
              && time.isPositive())) {
        return false;
      }
      if (agreed.add(loss)) {
        console.requireConsent(options.isConfirmed(), loss);
      }
      return true;
    }
  }

  /// Ends a plan that was begun, the one way or the other. Returns the exit code.
  int settle(ChangeOptions options, Plan plan, Work<Outcome> work)
      throws StorageFailure, IOException {
    var outcome =
        waiting(
            options,
            () -> {
              var timer = new Timer(options.timeout);
              timer.start();
              return underWay(options, timer, work);
            });
    return print(options, outcome, PlanText.outcome(plan, outcome), ExitCode.OK);
  }

  @FunctionalInterface
  private interface Attempt<T> {
    T run() throws StorageFailure, IOException;
  }

  /// An attempt that found something in use has done nothing, so it is repeated.
  private <T> T waiting(ChangeOptions options, Attempt<T> attempt)
      throws StorageFailure, IOException {
    var retries = new RetryWindow(options.patience, BETWEEN_TRIES);
    while (true) {
      try {
        return attempt.run();
      } catch (StorageFailure.Busy busy) {
        if (stop.isAsked() || !retries.goesOn()) {
          throw busy;
        }
      }
    }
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

  private <T> T underWay(ChangeOptions options, Timer timer, Work<T> work)
      throws StorageFailure, IOException {
    boolean watched = options.output().isWatched(console);
    try (var bar = new ProgressBar(console.err(), watched, timer::isOver)) {
      return work.with(bar);
    } catch (StorageFailure.Cancelled cancelled) {
      if (stop.isAsked()) {
        throw cancelled;
      }
      throw new StorageFailure.TimedOut("its time was over: %s".formatted(cancelled.getMessage()));
    }
  }

  // --- printing

  private int report(ChangeOptions options, Request request, List<ChangeResult> results) {
    if (options.dryRun) {
      return printPlans(options, results.stream().map(ChangeResult::view).toList());
    }
    var outcomes = results.stream().map(result -> result.outcome().orElseThrow()).toList();
    return print(options, oneOrAll(outcomes), PlanText.report(request, results), ExitCode.OK);
  }

  /// Prints the plans of a dry run. Returns the exit code.
  int printPlans(SystemOptions options, List<PlanView> plans) {
    boolean isEmpty = plans.stream().allMatch(plan -> plan.steps().isEmpty());
    var lines =
        plans.stream()
            .filter(plan -> isEmpty || !plan.steps().isEmpty())
            .flatMap(plan -> PlanText.dryRun(plan, options.output().isDetailed()).stream())
            .toList();
    return print(options, oneOrAll(plans), lines, isEmpty ? ExitCode.OK : ExitCode.WOULD_CHANGE);
  }

  private static Object oneOrAll(List<?> items) {
    return items.size() == 1 ? items.getFirst() : items;
  }

  private int print(SystemOptions options, Object document, List<String> lines, ExitCode code) {
    var printer = printer(options);
    printer.document(document, () -> lines.forEach(printer::line));
    return code.code();
  }
}
