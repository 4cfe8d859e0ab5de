package io.lumeo.agent;

import io.lumeo.audit.AuditEntry;
import io.lumeo.audit.AuditLog;
import io.lumeo.audit.AuditPlace;
import io.lumeo.audit.AuditResult;
import io.lumeo.audit.Redaction;
import io.lumeo.audit.Reserve;
import io.lumeo.configuration.AuditSettings;
import io.lumeo.configuration.Configuration;
import io.lumeo.configuration.ConfigurationFolder;
import io.lumeo.configuration.ConfigurationHistory;
import io.lumeo.configuration.ConfigurationReader;
import io.lumeo.configuration.ConfigurationSource;
import io.lumeo.configuration.HostSettings;
import io.lumeo.configuration.Mistake;
import io.lumeo.configuration.ReadResult;
import io.lumeo.configuration.Secrets;
import io.lumeo.state.Database;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.UnaryOperator;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// The agent: one process that looks after all hosts of a configuration until it is told to stop.
///
/// [#run] belongs to one thread; [#reload] and [#stop] may be called from any, as from a signal.
/// There is one agent for a state folder: a second one is refused when it opens the state file.
public final class Agent implements AutoCloseable {
  private static final System.Logger LOG = System.getLogger(Agent.class.getName());

  /// What trouble with the record is about.
  private static final String RECORD = "record";

  /// How long the rounds that are under way have to end when the agent stops.
  private static final Duration GRACE = Duration.ofSeconds(60);

  /// How long runs are remembered.
  private static final Duration RUNS_FOR = Duration.ofDays(400);

  /// How many records the state file knows at most: half a gigabyte.
  private static final long MOST_INDEXED = 500_000;

  /// How long a loop may give no sign of life: it may read a long record, or wait for another.
  private static final Duration PATIENCE = Duration.ofHours(1);

  /// The same where all of a volume may be read by this process itself.
  private static final Duration MORE_PATIENCE = Duration.ofDays(1);

  private static final Duration HOUSEKEEPING_EVERY = Duration.ofHours(6);

  private final Parts parts;
  private final ConfigurationSource source;
  private final Configuration first;
  private final Database database;
  private final AuditLog audit;
  private final KnownSecrets known;
  private final AgentState state;
  private final Monitoring monitoring;
  private final ClockWatch clock;
  private final Installation installation;
  private final TimeSource.Bell bell;
  private final AtomicBoolean reloading = new AtomicBoolean();
  private final AtomicBoolean stopping = new AtomicBoolean();
  private final Queue<Wish> wishes = new ConcurrentLinkedQueue<>();

  /// Changed by the thread that runs; others may look one up.
  private final Map<String, Crew> crews = Collections.synchronizedMap(new LinkedHashMap<>());

  /// Each host is opened once, by the agent or by whoever needs it before the agent runs.
  private final Map<HostSettings, HostSetup> opened = new ConcurrentHashMap<>();

  /// A reload that somebody waits for.
  private record Wish(
      String author, String reason, CompletableFuture<ConfigurationSource.Change> answer) {}

  private volatile Duration grace = GRACE;

  /// What an agent is made of, so that each can be played in a test.
  ///
  /// @param hosts makes hosts; given the state folder of the configuration
  public record Parts(
      TimeSource time,
      RandomGenerator random,
      HostFactory hosts,
      Monitoring.Factory monitoring,
      Secrets secrets) {}

  /// Makes hosts of settings.
  @FunctionalInterface
  public interface HostFactory {
    HostSetup open(HostSettings settings, Path state);
  }

  private Agent(
      Parts parts,
      ConfigurationSource source,
      Configuration first,
      Database database,
      KnownSecrets known)
      throws IOException {
    this.parts = parts;
    this.source = source;
    this.first = first;
    this.database = database;
    this.known = known;
    this.audit =
        AuditLog.open(
            place(first.audit()),
            reserveOf(first),
            database,
            parts.time(),
            parts.random(),
            Redaction.of(known::texts));
    var ledger = Ledger.open(audit, database);
    this.state =
        new AgentState(
            database,
            audit,
            ledger,
            new ChangeService(parts.time()).recordedIn(ledger),
            RunHistory.open(database),
            Troubles.open(database),
            known.secrets(),
            parts.time(),
            () -> source.current().orElse(first));
    this.monitoring = parts.monitoring().create(state);
    this.clock = ClockWatch.open(parts.time(), database);
    this.installation = Installation.open(database, parts.random());
    this.bell = parts.time().newBell();
    state
        .changes()
        .subscribe(
            (plan, isInDoubt) -> work(plan.system()).ifPresent(work -> work.changed(isInDoubt)));
  }

  /// Opens everything an agent needs. Nothing is asked of any host yet.
  ///
  /// @param file the configuration's main file
  /// @throws AgentRefused if the configuration is not right, with all its mistakes
  /// @throws io.lumeo.state.StateException if another agent runs on the same state
  /// @throws IOException if a file cannot be read or written
  public static Agent open(Path file, Parts parts) throws IOException {
    var folder = new ConfigurationFolder(file);
    var reader = new ConfigurationReader();
    var configuration =
        switch (reader.read(folder.read())) {
          case ReadResult.Valid(var valid) -> valid;
          case ReadResult.Refused(var mistakes) -> throw new AgentRefused(lines(mistakes));
        };
    reserveOf(configuration).release();
    Files.createDirectories(configuration.state());
    var known = new KnownSecrets(parts.secrets());
    var database = Database.open(configuration.statePlace(known.secrets()));
    try {
      var history = ConfigurationHistory.open(database, parts.time());
      var source = new ConfigurationSource(folder, reader, history);
      if (source.reload("agent", "the agent started")
          instanceof ConfigurationSource.Change.Refused(var mistakes)) {
        throw new AgentRefused(lines(mistakes));
      }
      known.learn(configuration);
      return new Agent(parts, source, configuration, database, known);
    } catch (IOException | RuntimeException e) {
      database.close();
      throw e;
    }
  }

  /// The room that is set aside for the record and the state of a configuration. On a full disk
  /// some of it must be released before the state can be opened.
  public static Reserve reserveOf(Configuration configuration) {
    return new Reserve(configuration.audit().file(), configuration.state());
  }

  private static String lines(List<Mistake> mistakes) {
    return mistakes.stream().map(Mistake::toString).collect(Collectors.joining("\n"));
  }

  private static AuditPlace place(AuditSettings settings) {
    return new AuditPlace(settings.file(), settings.anchor(), settings.rotateAtBytes());
  }

  /// Gives rounds that are under way another time to end.
  void grace(Duration other) {
    grace = other;
  }

  /// What the agent's parts have in common.
  public AgentState state() {
    return state;
  }

  /// Looks after the hosts until it is told to stop, or interrupted. When it returns, no thread of
  /// its own is left.
  ///
  /// @throws IOException if its beginning or end cannot be recorded
  public void run() throws IOException, InterruptedException {
    run(Supervisor.none());
  }

  /// The same, telling the supervisor that it is ready, well, and about to end. It is well as long
  /// as this thread goes on, nobody keeps the state file from it, and every loop comes round.
  void run(Supervisor supervisor) throws IOException, InterruptedException {
    note("agent.start", AuditResult.DONE, "%d hosts".formatted(configuration().hosts().size()));
    var duties = new Crew(monitoring.duties().stream().map(this::loop).toList());
    try {
      openHosts(configuration());
      duties.start("duties");
      supervisor.ready("looking after %d hosts".formatted(crews.size()));
      while (!stopping.get()) {
        keepHouse();
        tellWhetherWell(supervisor, duties);
        bell.await(supervisor.within(HOUSEKEEPING_EVERY));
        if (reloading.getAndSet(false) && !stopping.get()) {
          reloadNow("agent", "it was told to reload", supervisor, duties);
          duties.ring();
        }
        for (var wish = wishes.poll(); wish != null; wish = wishes.poll()) {
          wish.answer().complete(reloadNow(wish.author(), wish.reason(), supervisor, duties));
          duties.ring();
        }
      }
      supervisor.stopping();
    } finally {
      stopping.set(true);
      for (var wish = wishes.poll(); wish != null; wish = wishes.poll()) {
        wish.answer().completeExceptionally(new IOException("the agent is stopping"));
      }
      var all = new ArrayList<>(crews.values());
      all.add(duties);
      stop(all);
      crews.clear();
      note("agent.stop", AuditResult.DONE, "all rounds have ended");
    }
  }

  /// A loop that hangs is a host that nobody looks after, or alerts that nobody sends: only a new
  /// start helps.
  private void tellWhetherWell(Supervisor supervisor, Crew duties) throws InterruptedException {
    var hanging =
        Stream.concat(crews.entrySet().stream(), Stream.of(Map.entry("duties", duties)))
            .filter(crew -> !crew.getValue().isWell())
            .map(Map.Entry::getKey)
            .toList();
    if (hanging.isEmpty()) {
      supervisor.alive();
    } else {
      LOG.log(
          System.Logger.Level.ERROR,
          () -> "nothing is heard of %s; the agent must be started anew".formatted(hanging));
    }
  }

  /// That the state file takes no changes now is no reason to leave the hosts alone.
  private void keepHouse() {
    audit.reserve().refill();
    try {
      var now = parts.time().instant();
      state.runs().forget(now.minus(RUNS_FOR));
      audit.forget(now.minus(configuration().audit().indexed()), MOST_INDEXED);
    } catch (RuntimeException stateIsFull) {
      tell("agent", RECORD, stateIsFull);
    }
  }

  private Configuration configuration() {
    return state.configuration().get();
  }

  private void note(String verb, AuditResult result, String reason) throws IOException {
    var entry = AuditEntry.of("agent", "local", verb, result, reason);
    if (result == AuditResult.DONE) {
      audit.end(List.of(entry)); // from the reserve: an agent starts and stops on a full disk too
    } else {
      audit.append(entry);
    }
  }

  // --- hosts

  /// The threads that work for one host, or for all.
  private static final class Crew {
    private final List<WorkLoop> loops;
    private final List<Thread> threads = new ArrayList<>();
    private final AtomicBoolean dismissed;
    private final Optional<HostWork> work;

    Crew(List<WorkLoop> loops) {
      this(loops, new AtomicBoolean(), Optional.empty());
    }

    Crew(List<WorkLoop> loops, AtomicBoolean dismissed, Optional<HostWork> work) {
      this.loops = loops;
      this.dismissed = dismissed;
      this.work = work;
    }

    void start(String name) {
      for (var loop : loops) {
        threads.add(Thread.ofVirtual().name("agent " + name).start(loop));
      }
    }

    void ring() {
      loops.forEach(WorkLoop::ring);
    }

    /// Loops of one host may wait for one another: while one runs a long command, the others may
    /// have nothing to say.
    boolean isWell() {
      return loops.stream().allMatch(WorkLoop::isWell)
          || loops.stream().anyMatch(WorkLoop::isRunningCommand);
    }

    void dismiss() {
      dismissed.set(true);
      ring();
    }
  }

  /// Lets the rounds that are under way end, and interrupts those that do not in time: all at once,
  /// as a hundred hosts that do not answer would else take a hundred times as long, and whoever
  /// stops the agent kills it in the middle of something.
  private void stop(Collection<Crew> crews) {
    crews.forEach(Crew::dismiss);
    var threads = crews.stream().flatMap(crew -> crew.threads.stream()).toList();
    var end = System.nanoTime() + grace.toNanos();
    var interrupted = false;
    for (var thread : threads) {
      try {
        thread.join(interrupted ? Duration.ZERO : Duration.ofNanos(end - System.nanoTime()));
      } catch (InterruptedException e) {
        interrupted = true;
      }
    }
    threads.forEach(Thread::interrupt);
    for (var thread : threads) {
      while (thread.isAlive()) {
        try {
          thread.join();
        } catch (InterruptedException e) {
          interrupted = true;
        }
      }
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
  }

  private void openHosts(Configuration configuration) {
    for (var settings : configuration.hosts()) {
      if (!crews.containsKey(settings.name())) {
        var crew = crew(setup(settings));
        crews.put(settings.name(), crew);
        crew.start(settings.name());
      }
    }
  }

  /// A configured host, also before its first poll. Nothing is asked of it.
  HostSetup setup(HostSettings settings) {
    return opened.computeIfAbsent(
        settings, _ -> installation.own(parts.hosts().open(settings, configuration().state())));
  }

  private Crew crew(HostSetup host) {
    var dismissed = new AtomicBoolean();
    var work =
        new HostWork(
            host, state, monitoring, clock, this::host, () -> dismissed.get() || stopping.get());
    var poll = loop(host.name(), RECORD, dismissed, work::watch, PATIENCE);
    // After a round, not after each change: one round may make a thousand snapshots.
    UnaryOperator<WorkLoop.Round> thenPoll =
        round ->
            () -> {
              var before = work.changeCount();
              var next = round.perform();
              if (work.changeCount() != before) {
                poll.ring();
              }
              return next;
            };
    return new Crew(
        List.of(
            poll,
            loop(
                host.name(),
                RECORD + " of snapshots",
                dismissed,
                thenPoll.apply(work::protect),
                PATIENCE),
            loop(
                host.name(),
                RECORD + " of upkeep",
                dismissed,
                thenPoll.apply(work::upkeep),
                MORE_PATIENCE),
            loop(
                host.name(),
                RECORD + " of copies",
                dismissed,
                thenPoll.apply(work::copy),
                MORE_PATIENCE)),
        dismissed,
        Optional.of(work));
  }

  /// A host that is looked after now.
  private Optional<HostSetup> host(String name) {
    return work(name).map(HostWork::host);
  }

  private Optional<HostWork> work(String host) {
    return Optional.ofNullable(crews.get(host)).flatMap(crew -> crew.work);
  }

  /// Each duty has its own: alerts wait neither for a forecast that breaks nor for a check of the
  /// whole record.
  private WorkLoop loop(PeriodicJob duty) {
    return loop(
        duty.name(),
        RECORD,
        new AtomicBoolean(),
        () -> duty.perform(parts.time().instant()),
        PATIENCE);
  }

  /// @param record what its trouble with the record is about: that of another loop it cannot mend
  private WorkLoop loop(
      String name,
      String record,
      AtomicBoolean dismissed,
      WorkLoop.Round round,
      Duration patience) {
    return new WorkLoop(
        parts.time(),
        round,
        () -> dismissed.get() || stopping.get(),
        new WorkLoop.Listener() {
          @Override
          public void failed(Throwable problem) {
            tell(name, record, problem);
          }

          @Override
          public void succeeded() {
            state.troubles().clear(name, Trouble.Kind.RECORD_FAILED, record);
          }
        },
        patience);
  }

  /// A round has failed: the log says so always, and the state if it can still be written.
  private void tell(String name, String record, Throwable problem) {
    LOG.log(
        System.Logger.Level.WARNING, () -> "%s: %s".formatted(name, problem.getMessage()), problem);
    if (problem instanceof IOException) {
      try {
        state
            .troubles()
            .report(
                name,
                Trouble.Kind.RECORD_FAILED,
                record,
                String.valueOf(problem.getMessage()),
                parts.time().instant());
      } catch (RuntimeException stateIsFull) {
        LOG.log(System.Logger.Level.ERROR, "the state file takes no changes", stateIsFull);
      }
    }
  }

  // --- reload and stop

  /// Reads the configuration again soon, as SIGHUP wants it. A bad file is refused, and the old
  /// configuration goes on.
  public void reload() {
    reloading.set(true);
    bell.ring();
  }

  /// The same for somebody who waits for what comes of it, and whose change it is.
  ///
  /// @param author who has changed the files
  /// @param reason why
  public CompletableFuture<ConfigurationSource.Change> reload(String author, String reason) {
    var wish = new Wish(author, reason, new CompletableFuture<>());
    wishes.add(wish);
    bell.ring();
    return wish.answer();
  }

  /// Polls a host on the caller's thread if it was changed since its last poll, so that whoever
  /// made the change sees it in the next list.
  public void refresh(String host) {
    var crew = crews.get(host);
    if (crew != null && crew.work.filter(HostWork::refresh).isPresent()) {
      crew.ring();
    }
  }

  private ConfigurationSource.Change reloadNow(
      String author, String reason, Supervisor supervisor, Crew duties)
      throws InterruptedException {
    var change = source.reload(author, reason);
    switch (change) {
      case ConfigurationSource.Change.Refused(var mistakes) ->
          noteReload(
              AuditResult.REFUSED,
              "the old configuration goes on: " + lines(mistakes).replace("\n", "; "));
      case ConfigurationSource.Change.Applied(var version, var configuration) -> {
        known.learn(configuration);
        noteReload(
            AuditResult.DONE, "version %d%s".formatted(version.number(), stale(configuration)));
        closeHosts(configuration);
        tellWhetherWell(supervisor, duties); // that may take its time
        openHosts(configuration);
        crews.values().forEach(Crew::ring);
      }
    }
    return change;
  }

  /// A full disk is a reason to hear of a new configuration, not to end.
  private void noteReload(AuditResult result, String reason) {
    try {
      note("config.reload", result, reason);
    } catch (IOException notRecorded) {
      LOG.log(System.Logger.Level.WARNING, "it was told to reload: " + reason, notRecorded);
    }
  }

  /// What of a new configuration only the next start can bring.
  private String stale(Configuration configuration) {
    return configuration.state().equals(first.state())
            && configuration.audit().equals(first.audit())
        ? ""
        : "; where the state and the record are changes at the next start only";
  }

  private void closeHosts(Configuration configuration) {
    var gone = new LinkedHashMap<>(crews);
    gone.values()
        .removeIf(crew ->
            configuration.hosts().stream()
                .anyMatch(settings ->
                    Optional.of(settings).equals(crew.work.map(work -> work.host().settings()))));
    stop(gone.values());
    crews.keySet().removeAll(gone.keySet());
    opened.keySet().retainAll(configuration.hosts());
  }

  /// Lets the agent end soon, as SIGTERM wants it: what is under way is ended first.
  public void stop() {
    stopping.set(true);
    bell.ring();
  }

  @Override
  public void close() throws IOException {
    try (database;
        audit) {
      monitoring.close();
    }
  }
}
