package io.lumeo.agent;

import io.lumeo.agent.migration.VolumeMigration;
import io.lumeo.agent.process.ClockJumpDetector;
import io.lumeo.audit.AuditEntry;
import io.lumeo.audit.AuditLog;
import io.lumeo.audit.AuditLogLocation;
import io.lumeo.audit.AuditResult;
import io.lumeo.audit.AuditSpaceReserve;
import io.lumeo.audit.SecretRedactor;
import io.lumeo.block.StorageException;
import io.lumeo.changes.ChangeRecorder;
import io.lumeo.changes.ChangeService;
import io.lumeo.common.process.TimeSource;
import io.lumeo.common.supervisor.ComponentSupervisor;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.configuration.ConfigParseResult;
import io.lumeo.configuration.Configuration;
import io.lumeo.configuration.ConfigurationDirectory;
import io.lumeo.configuration.ConfigurationHistory;
import io.lumeo.configuration.ConfigurationLoader;
import io.lumeo.configuration.ConfigurationReader;
import io.lumeo.configuration.SecretReader;
import io.lumeo.configuration.settings.HostSettings;
import io.lumeo.configuration.settings.RepositorySettings;
import io.lumeo.configuration.syntax.ConfigError;
import io.lumeo.problem.Problem;
import io.lumeo.problem.ProblemCode;
import io.lumeo.state.StateDatabase;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The agent: a daemon that manages all hosts of a configuration until it is stopped.
///
/// One thread calls [#run]; any thread or signal handler may call [#reload] and [#stop]. There is
/// one agent per state directory: a second one is refused when it opens the state file.
public final class Agent implements AutoCloseable {
  private static final System.Logger LOG = System.getLogger(Agent.class.getName());

  /// The object name of audit log problems.
  private static final String AUDIT_LOG = "record";

  /// How long running rounds get to finish when the agent stops.
  private static final Duration GRACE = Duration.ofSeconds(60);

  /// How long run history is kept.
  private static final Duration RUN_RETENTION = Duration.ofDays(400);

  /// The most audit records indexed in the state file: half a gigabyte.
  private static final long MAX_INDEXED = 500_000;

  /// A loop's heartbeat timeout: it may read a long audit log, or wait for another loop.
  private static final Duration HEARTBEAT_TIMEOUT = Duration.ofMinutes(20);

  /// The heartbeat timeout where this process may read a whole volume itself.
  private static final Duration LONG_HEARTBEAT_TIMEOUT = Duration.ofDays(1);

  private static final Duration HOUSEKEEPING_INTERVAL = Duration.ofHours(6);
  private static final Duration AUDIT_RETRY_INTERVAL = Duration.ofSeconds(30);

  private final Dependencies dependencies;
  private final ConfigurationLoader source;
  private final Configuration first;
  private final StateDatabase database;
  private final AuditLog audit;
  private final RedactedSecretRegistry known;
  private final AgentState state;
  private final MonitoringListener monitoring;
  private final ClockJumpDetector clock;
  private final InstallationId installation;
  private final TimeSource.Wakeup wakeup;
  private final AtomicBoolean reloading = new AtomicBoolean();
  private final LoopGroup jobs = new LoopGroup();
  private final AtomicBoolean stopping = new AtomicBoolean();
  private final Queue<ReloadRequest> reloadRequests = new ConcurrentLinkedQueue<>();

  /// The descriptions of applied reloads that the audit log has refused. Only the thread that runs
  /// uses it.
  private final Queue<String> unauditedReloads = new ArrayDeque<>();

  /// Changed by the thread that runs; others may look one up.
  private final Map<String, LoopGroup> groups = Collections.synchronizedMap(new LinkedHashMap<>());

  /// Each host is opened once, by the agent or by an earlier caller.
  private final Map<HostSettings, ManagedHost> opened = new ConcurrentHashMap<>();

  /// A reload request with a waiting caller.
  private record ReloadRequest(
      String author, String reason, CompletableFuture<ConfigurationLoader.ReloadResult> result) {}

  private volatile Duration grace = GRACE;

  /// The agent's dependencies, so that tests can replace each.
  ///
  /// @param hosts makes hosts; given the state directory of the configuration
  public record Dependencies(
      TimeSource time,
      RandomGenerator random,
      HostFactory hosts,
      MonitoringListener.Factory monitoring,
      SecretReader secrets) {}

  /// Creates hosts from their settings.
  @FunctionalInterface
  public interface HostFactory {
    ManagedHost open(HostSettings settings, Path state);
  }

  private Agent(
      Dependencies dependencies,
      ConfigurationLoader source,
      Configuration first,
      StateDatabase database,
      RedactedSecretRegistry known)
      throws IOException {
    this.dependencies = dependencies;
    this.source = source;
    this.first = first;
    this.database = database;
    this.known = known;
    this.audit =
        AuditLog.open(
            locationOf(first),
            reserveOf(first),
            database,
            dependencies.time(),
            dependencies.random(),
            SecretRedactor.of(known::texts));
    var recorder = ChangeRecorder.open(audit, database);
    this.state =
        new AgentState(
            database,
            audit,
            recorder,
            new ChangeService(dependencies.time()).recordedIn(recorder),
            JobRunHistory.open(database),
            ProblemStore.open(database),
            known.secrets(),
            dependencies.time(),
            () -> source.current().orElse(first));
    this.monitoring = dependencies.monitoring().create(state);
    this.clock = ClockJumpDetector.open(dependencies.time(), database);
    this.installation = InstallationId.open(database, first.state(), dependencies.random());
    this.wakeup = dependencies.time().newWakeup();
    state
        .changes()
        .subscribe((plan, isInDoubt) ->
            work(plan.system()).ifPresent(work -> work.changed(plan.change(), isInDoubt)));
  }

  /// Opens the agent's resources without contacting any host.
  ///
  /// @param file the main configuration file
  /// @throws AgentStartupException if the configuration is invalid; lists all errors
  /// @throws io.lumeo.state.StateDatabaseException if another agent runs on the same state
  public static Agent open(Path file, Dependencies dependencies) throws IOException {
    var directory = new ConfigurationDirectory(file);
    var reader = new ConfigurationReader();
    var configuration =
        switch (reader.read(directory.read())) {
          case ConfigParseResult.Valid(var valid) -> valid.withFile(file);
          case ConfigParseResult.Invalid(var errors) ->
              throw new AgentStartupException(lines(errors));
        };
    return open(
        file, configuration, dependencies, source -> source.reload("agent", "the agent started"));
  }

  /// Opens the agent with the configuration that was active last. The files are not read before a
  /// reload.
  ///
  /// @param lastValid locates the state database, whose history has that configuration
  /// @throws IOException as for [#open], or if the history is empty
  public static Agent resume(Path file, Configuration lastValid, Dependencies dependencies)
      throws IOException {
    return open(file, lastValid, dependencies, ConfigurationLoader::resume);
  }

  private static Agent open(
      Path file,
      Configuration configuration,
      Dependencies dependencies,
      Function<ConfigurationLoader, ConfigurationLoader.ReloadResult> load)
      throws IOException {
    reserveOf(configuration).release();
    Files.createDirectories(configuration.state());
    var known = new RedactedSecretRegistry(dependencies.secrets());
    var database = StateDatabase.open(configuration.stateLocation(known.secrets()));
    try {
      if (!database.hasComponent("audit") && configuration.audit().file().toFile().length() > 0) {
        LOG.log(
            System.Logger.Level.WARNING,
            "{0} is empty although there is an audit log, so the accounts and the history are lost, and earlier snapshots are no longer pruned; restore it from a backup",
            database);
      }
      var history = ConfigurationHistory.open(database, dependencies.time());
      var source =
          new ConfigurationLoader(
              new ConfigurationDirectory(file), new ConfigurationReader(), history);
      if (load.apply(source) instanceof ConfigurationLoader.ReloadResult.Refused(var errors)) {
        throw new AgentStartupException(lines(errors));
      }
      known.register(source.current().orElseThrow());
      return new Agent(dependencies, source, configuration, database, known);
    } catch (IOException | RuntimeException e) {
      database.close();
      throw e;
    }
  }

  /// The disk reserve for a configuration's audit log and state. On a full disk some of it must be
  /// released before the state can be opened.
  public static AuditSpaceReserve reserveOf(Configuration configuration) {
    return new AuditSpaceReserve(configuration.audit().file(), configuration.state());
  }

  private static String lines(List<ConfigError> errors) {
    return errors.stream().map(ConfigError::toString).collect(Collectors.joining("\n"));
  }

  /// Returns the location of a configuration's audit log.
  public static AuditLogLocation locationOf(Configuration configuration) {
    var settings = configuration.audit();
    return new AuditLogLocation(settings.file(), settings.anchor(), settings.rotateAtBytes());
  }

  /// Sets how long running rounds get to finish.
  void grace(Duration other) {
    grace = other;
  }

  /// The state shared by the agent's parts.
  public AgentState state() {
    return state;
  }

  /// Manages the hosts until stopped or interrupted. When it returns, only threads that hang are
  /// left.
  ///
  /// @throws IOException if the start or stop cannot be recorded
  public void run() throws IOException, InterruptedException {
    try (var supervisor = new ComponentSupervisor(ComponentSupervisor.Timing.DEFAULT)) {
      run(supervisor, () -> {});
    }
  }

  /// Runs the agent as part of a supervised process. It reports its loops, systems, repositories
  /// and channels to the supervisor, and raises alerts for all components.
  ///
  /// @param onStart called when the loops have started
  /// @throws IOException if the start or stop cannot be recorded
  public void run(ComponentSupervisor supervisor, Runnable onStart)
      throws IOException, InterruptedException {
    recordEvent(
        "agent.start",
        AuditResult.DONE,
        "%s".formatted(HumanFormat.count(configuration().hosts().size(), "system")));
    // Before any work, so that the disk may fill up as soon as the agent is ready.
    audit.reserve().refill();
    monitoring.alertOn(supervisor::faults);
    // One loop per job, so that alerts wait neither for a broken forecast nor for an audit check.
    for (var job : monitoring.jobs()) {
      jobs.add(job.name(), "", HEARTBEAT_TIMEOUT, () -> job.perform(dependencies.time().instant()));
    }
    var probes = new DependencyProbes(supervisor, known.secrets());
    try (var _ = supervisor.watch(this::faults)) {
      probes.update(configuration());
      openHosts(configuration());
      jobs.start("jobs");
      onStart.run();
      while (!stopping.get()) {
        housekeep();
        wakeup.await(unauditedReloads.isEmpty() ? HOUSEKEEPING_INTERVAL : AUDIT_RETRY_INTERVAL);
        auditEarlierReloads();
        if (reloading.getAndSet(false) && !stopping.get()) {
          reloadNow("agent", "reload requested", supervisor);
        }
        for (ReloadRequest request; (request = reloadRequests.poll()) != null; ) {
          request.result.complete(reloadNow(request.author, request.reason, supervisor));
        }
        probes.update(configuration());
      }
    } finally {
      stopping.set(true);
      for (var request = reloadRequests.poll(); request != null; request = reloadRequests.poll()) {
        request.result().completeExceptionally(new IOException("the agent is stopping"));
      }
      var all = new ArrayList<>(groups.values());
      all.add(jobs);
      stop(all, supervisor);
      probes.close();
      groups.clear();
      recordEvent("agent.stop", AuditResult.DONE, "all work has finished");
    }
  }

  private List<Problem> faults() {
    var faults = new ArrayList<>(monitoring.faults());
    faults.addAll(jobs.faults());
    new ArrayList<>(groups.values()).forEach(group -> faults.addAll(group.faults()));
    var configuration = configuration();
    for (var host : configuration.hosts()) {
      for (var policy : configuration.policies()) {
        for (var backups : policy.backups()) {
          state
              .problems()
              .reasonOf(host.name(), ProblemCode.BACKUP_FAILED, backups.id())
              .ifPresent(reason ->
                  faults.add(
                      Problem.of(
                              ProblemCode.BACKUP_FAILED,
                              RepositorySettings.componentOf(backups.repository().address()),
                              reason)
                          .withArguments(
                              Map.of(
                                  "host",
                                  host.name(),
                                  "policy",
                                  policy.id(),
                                  "target",
                                  backups.name()))));
        }
      }
    }
    return faults;
  }

  /// A state file that refuses writes must not stop the work on the hosts.
  private void housekeep() {
    audit.reserve().refill();
    try {
      var now = dependencies.time().instant();
      state.runs().prune(now.minus(RUN_RETENTION));
      audit.pruneIndex(now.minus(configuration().audit().indexed()), MAX_INDEXED);
    } catch (RuntimeException stateIsFull) {
      reportFailure("agent", AUDIT_LOG, stateIsFull);
    }
  }

  private Configuration configuration() {
    return state.configuration().get();
  }

  private void recordEvent(String verb, AuditResult result, String reason) throws IOException {
    var entry = AuditEntry.of("agent", "local", verb, result, reason);
    if (result == AuditResult.DONE) {
      audit.end(List.of(entry)); // from the reserve: an agent starts and stops on a full disk too
    } else {
      audit.append(entry);
    }
  }

  // --- hosts

  /// The loops of one host, or the periodic jobs of all.
  private final class LoopGroup {
    /// The first loop of a host polls it.
    private final List<HostJobLoop> loops = new CopyOnWriteArrayList<>();

    private final Map<String, HostJobLoop> transfers = new ConcurrentHashMap<>();
    private final Map<String, HostJobLoop> byComponent = new ConcurrentHashMap<>();
    private final List<Thread> threads = new ArrayList<>();
    private final AtomicBoolean stopRequested = new AtomicBoolean();
    private volatile @Nullable HostWorker work;

    boolean isStopping() {
      return stopRequested.get() || stopping.get();
    }

    /// @param name of the host or periodic job
    /// @param purpose distinguishes the further loops of a host; otherwise empty
    HostJobLoop add(
        String name, String purpose, Duration heartbeatTimeout, HostJobLoop.Round round) {
      // A loop must not clear another's audit log problem.
      var record = purpose.isEmpty() ? AUDIT_LOG : AUDIT_LOG + " of " + purpose;
      var listener =
          new HostJobLoop.Listener() {
            @Override
            public void failed(Throwable problem) {
              if (work == null) {
                LOG.log(System.Logger.Level.WARNING, "job %s has failed".formatted(name), problem);
              } else {
                reportFailure(name, record, problem);
              }
            }

            @Override
            public void succeeded() {
              state.problems().clear(name, ProblemCode.AUDIT_LOG_BROKEN, record);
            }
          };
      loops.add(
          new HostJobLoop(
              dependencies.time(), round, this::isStopping, listener, heartbeatTimeout));
      byComponent.put(
          (work == null ? "job " : "system ") + name + (purpose.isEmpty() ? "" : ", " + purpose),
          loops.getLast());
      return loops.getLast();
    }

    /// Starts the loops that have no thread yet.
    void start(String name) {
      for (var loop : loops.subList(threads.size(), loops.size())) {
        threads.add(Thread.ofPlatform().daemon().name("agent " + name).start(loop));
      }
    }

    void wake() {
      loops.forEach(HostJobLoop::wake);
    }

    /// Loops of one host may wait for each other: while one runs a long command, the others may
    /// miss heartbeats.
    List<Problem> faults() {
      boolean mayBeWaiting = work != null && loops.stream().anyMatch(HostJobLoop::isRunningCommand);
      var faults = new ArrayList<Problem>();
      byComponent.forEach((component, loop) -> {
        if (!loop.isAlive() && !mayBeWaiting) {
          faults.add(
              ComponentSupervisor.fault(
                  component,
                  "it makes no progress; check the disks, mounts and servers that it uses"));
        }
        // The polls report an unreachable system.
        loop.failure()
            .filter(failure -> !(failure instanceof StorageException))
            .ifPresent(failure ->
                faults.add(
                    ComponentSupervisor.fault(component, ComponentSupervisor.reasonOf(failure))));
      });
      return faults;
    }

    void requestStop() {
      stopRequested.set(true);
      wake();
    }
  }

  /// Lets running rounds finish and interrupts the late ones. All at once: else a hundred
  /// unreachable hosts take a hundred times as long, and the agent is killed mid-change.
  private void stop(Collection<LoopGroup> groups, ComponentSupervisor supervisor) {
    groups.forEach(LoopGroup::requestStop);
    var threads = groups.stream().flatMap(group -> group.threads.stream()).toList();
    var graceIfStuck = supervisor.timing().interval();
    if (supervisor.join(threads, grace, graceIfStuck)) {
      return;
    }
    // An interrupt closes the channel that its target reads, and so hangs on the same dead mount.
    threads.stream()
        .filter(Thread::isAlive)
        .forEach(thread -> Thread.ofPlatform().daemon().start(thread::interrupt));
    boolean interrupted = Thread.interrupted();
    if (!supervisor.join(threads, GRACE, graceIfStuck)) {
      LOG.log(System.Logger.Level.WARNING, "abandoning jobs that hang; their work stays due");
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
  }

  private void openHosts(Configuration configuration) {
    for (var settings : configuration.hosts()) {
      if (!groups.containsKey(settings.name())) {
        groups.put(settings.name(), group(setup(settings)));
      }
      var group = Objects.requireNonNull(groups.get(settings.name()));
      var work = Objects.requireNonNull(group.work);
      work.transfers()
          .forEach((destination, round) ->
              group.transfers.computeIfAbsent(
                  destination,
                  _ ->
                      group.add(
                          settings.name(),
                          destination,
                          LONG_HEARTBEAT_TIMEOUT,
                          thenWake(work, round, List.of(group.loops.getFirst())))));
      group.start(settings.name());
    }
  }

  /// Returns a configured host without contacting it, even before its first poll.
  ManagedHost setup(HostSettings settings) {
    return opened.computeIfAbsent(
        settings,
        _ -> installation.scope(dependencies.hosts().open(settings, configuration().state())));
  }

  private LoopGroup group(ManagedHost host) {
    var group = new LoopGroup();
    var work = new HostWorker(host, state, monitoring, clock, new OtherHosts(), group::isStopping);
    group.work = work;
    var name = host.name();
    HostJobLoop.Round monitor =
        () -> {
          var next = work.monitor();
          var scrubs = group.transfers.get(HostWorker.SCRUBS);
          if (scrubs != null && work.needsScrubs()) {
            scrubs.wake();
          }
          return next;
        };
    var poll = group.add(name, "", HEARTBEAT_TIMEOUT, monitor);
    UnaryOperator<HostJobLoop.Round> thenPoll = round -> thenWake(work, round, List.of(poll));
    group.add(
        name,
        "snapshots",
        HEARTBEAT_TIMEOUT,
        thenWake(work, thenPoll.apply(work::snapshot), group.transfers.values()));

    group.add(name, "maintenance", LONG_HEARTBEAT_TIMEOUT, thenPoll.apply(work::maintain));
    group.add(name, "copies", LONG_HEARTBEAT_TIMEOUT, thenPoll.apply(work::cleanUpTransfers));
    return group;
  }

  /// Wakes loops after a round that has changed the host, not after each change: one round may make
  /// a thousand snapshots.
  private static HostJobLoop.Round thenWake(
      HostWorker work, HostJobLoop.Round round, Collection<HostJobLoop> loops) {
    return () -> {
      var before = work.changeCount();
      var next = round.perform();
      if (work.changeCount() != before) {
        loops.forEach(HostJobLoop::wake);
      }
      return next;
    };
  }

  private final class OtherHosts implements HostDirectory {
    @Override
    public Optional<ManagedHost> find(String name) {
      return destination(name);
    }

    @Override
    public ManagedHost open(HostSettings settings) {
      return setup(settings);
    }
  }

  /// A host that copies can go to, by name: a managed one, or a migration's own.
  private Optional<ManagedHost> destination(String name) {
    return host(name)
        .or(() ->
            hostsOfMigrations(configuration())
                .filter(own -> own.name().equals(name))
                .findFirst()
                .map(this::setup));
  }

  private static Stream<HostSettings> hostsOfMigrations(Configuration configuration) {
    return VolumeMigration.allOf(configuration).stream()
        .flatMap(migration -> migration.settings().host().stream());
  }

  /// A currently managed host, by name.
  private Optional<ManagedHost> host(String name) {
    return work(name).map(HostWorker::host);
  }

  private Optional<HostWorker> work(String host) {
    return Optional.ofNullable(groups.get(host)).map(group -> group.work);
  }

  /// Reports a failed round: always to the log, and to the state if that is writable.
  private void reportFailure(String name, String record, Throwable problem) {
    LOG.log(
        System.Logger.Level.WARNING, () -> "%s: %s".formatted(name, problem.getMessage()), problem);
    if (problem instanceof IOException && !(problem instanceof StorageException)) {
      try {
        state
            .problems()
            .report(
                name,
                ProblemCode.AUDIT_LOG_BROKEN,
                record,
                String.valueOf(problem.getMessage()),
                dependencies.time().instant());
      } catch (RuntimeException stateIsFull) {
        LOG.log(System.Logger.Level.ERROR, "cannot write to the state file", stateIsFull);
      }
    }
  }

  // --- reload and stop

  /// Requests a reload, as on SIGHUP. A bad file is refused and the old configuration stays.
  public void reload() {
    reloading.set(true);
    wakeup.wake();
  }

  /// Requests a reload and returns its future result.
  ///
  /// @param author the user who changed the files
  /// @param reason the reason for the change
  public CompletableFuture<ConfigurationLoader.ReloadResult> reload(String author, String reason) {
    var request = new ReloadRequest(author, reason, new CompletableFuture<>());
    reloadRequests.add(request);
    wakeup.wake();
    return request.result();
  }

  /// Polls a host on the caller's thread if it changed since its last poll, so that the next
  /// listing shows the change.
  public void refresh(String host) {
    var group = groups.get(host);
    if (group != null && group.work != null && group.work.refresh()) {
      group.loops.forEach(HostJobLoop::wakeWhenRested);
    }
  }

  /// Requests an immediate poll of a host without waiting for it.
  public void requestPoll(String host) {
    var group = groups.get(host);
    if (group != null) {
      group.wake();
    }
  }

  private ConfigurationLoader.ReloadResult reloadNow(
      String author, String reason, ComponentSupervisor supervisor) {
    var change = source.reload(author, reason);
    switch (change) {
      case ConfigurationLoader.ReloadResult.Refused(var errors) ->
          recordReload(
              AuditResult.REFUSED,
              "keeping the previous configuration: " + lines(errors).replace("\n", "; "));
      case ConfigurationLoader.ReloadResult.Applied(var version, var configuration) -> {
        known.register(configuration);
        recordReload(
            AuditResult.DONE,
            "version %d%s".formatted(version.number(), restartNote(configuration)));
        closeHosts(configuration, supervisor);
        openHosts(configuration);
        groups.values().forEach(LoopGroup::wake);
      }
    }
    jobs.wake();
    return change;
  }

  /// A full disk must neither block a new configuration, which may be what frees it, nor end the
  /// agent. The configuration's history has the version meanwhile.
  private void recordReload(AuditResult result, String reason) {
    try {
      recordEvent("config.reload", result, reason);
    } catch (IOException notRecorded) {
      LOG.log(System.Logger.Level.WARNING, "reload requested: " + reason, notRecorded);
      if (result == AuditResult.DONE) {
        unauditedReloads.add("%s (at %s)".formatted(reason, dependencies.time().instant()));
      }
    }
  }

  private void auditEarlierReloads() {
    try {
      while (!unauditedReloads.isEmpty()) {
        recordEvent("config.reload", AuditResult.DONE, unauditedReloads.element());
        unauditedReloads.remove();
      }
    } catch (IOException e) {
      LOG.log(
          System.Logger.Level.DEBUG, "a reload is still not audited", e); // warned at the reload
    }
  }

  /// The settings of a new configuration that need a restart.
  private String restartNote(Configuration configuration) {
    return configuration.state().equals(first.state())
            && configuration.audit().equals(first.audit())
        ? ""
        : "; new state and audit log locations take effect after a restart";
  }

  private void closeHosts(Configuration configuration, ComponentSupervisor supervisor) {
    var gone = new LinkedHashMap<>(groups);
    gone.keySet()
        .removeIf(name ->
            host(name).filter(host -> configuration.hosts().contains(host.settings())).isPresent());
    stop(gone.values(), supervisor);
    groups.keySet().removeAll(gone.keySet());
    opened
        .keySet()
        .retainAll(
            Stream.concat(configuration.hosts().stream(), hostsOfMigrations(configuration))
                .toList());
  }

  /// Requests shutdown, as on SIGTERM; running work finishes first.
  public void stop() {
    stopping.set(true);
    wakeup.wake();
  }

  @Override
  public void close() throws IOException {
    try (database;
        audit) {
      monitoring.close();
    }
  }
}
