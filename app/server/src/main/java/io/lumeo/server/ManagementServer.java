package io.lumeo.server;

import io.lumeo.agent.monitoring.StatelessAlertSender;
import io.lumeo.block.StorageException;
import io.lumeo.common.supervisor.ComponentSupervisor;
import io.lumeo.common.supervisor.IsolatedTaskRunner;
import io.lumeo.common.supervisor.SupervisedComponent;
import io.lumeo.problem.Problem;
import io.lumeo.problem.ProblemCode;
import java.io.Closeable;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;

/// The components of a [LumeoServer] that use its directory and its state: the API, the console and
/// the agent. It is replaced when the pool moves.
///
/// The agent is open only while its state works. Without it the API serves only the owner, and
/// [rejects changes][UnauditedChangeRejector]. Thread-safe.
final class ManagementServer {
  private static final System.Logger LOG = System.getLogger(ManagementServer.class.getName());

  /// Closing the agent ends its backups and tasks, which a restart of PostgreSQL should not.
  private static final int FAILED_CHECKS_BEFORE_REOPEN = 3;

  /// Requests and the agent's rounds get a minute each. systemd kills the server after five.
  private static final Duration STOP_TIMEOUT = Duration.ofMinutes(4);

  private final ManagementApi api;
  private final Optional<ServedPool> pool;
  private final ServerAgentRuntime.Factory factory;
  private final ComponentSupervisor supervisor;
  private final PendingAuditEvents events;
  private final UnauditedChangeRejector rejector;
  private final ComponentSupervisor.Registration shortageReport;
  private final Map<String, SupervisedComponent> components = new ConcurrentHashMap<>();

  private volatile Optional<ServerAgentRuntime> runtime = Optional.empty();
  private volatile Optional<String> shortage = Optional.empty();
  private volatile Throwable stateFailure =
      new IOException("the state database or the audit log does not respond");
  private volatile boolean isAgentEnabled;

  private volatile boolean isUnmanaged;
  private int failedChecks; // only the state's thread uses it

  ManagementServer(
      ManagementApi api,
      Optional<ServedPool> pool,
      ServerAgentRuntime.Factory factory,
      ComponentSupervisor supervisor,
      PendingAuditEvents events) {
    this.api = api;
    this.pool = pool;
    this.factory = factory;
    this.supervisor = supervisor;
    this.events = events;
    this.rejector = new UnauditedChangeRejector(() -> stateFailure, events);
    this.shortageReport =
        supervisor.watch(() ->
            shortage.stream()
                .map(reason ->
                    Problem.of(
                        ProblemCode.AUDIT_LOG_BROKEN, StatelessAlertSender.AUDIT_LOG, reason))
                .toList());
  }

  /// Starts the components in order. Each gets one attempt before the next one starts.
  ///
  /// @throws IOException only at a first start, if a component fails
  void start(boolean isFirstStart) throws IOException {
    start("token", api::checkToken, isFirstStart);
    start(StatelessAlertSender.STATE, this::checkState, isFirstStart);
    start("API listener", () -> api.checkListener(rejector), isFirstStart);
    start(StatelessAlertSender.AUDIT_LOG, this::checkAuditLog, isFirstStart);
    start("server.json", api::checkServerInfo, isFirstStart);
    start("TLS listener", api::checkTlsListener, isFirstStart);
  }

  /// Lets the agent run, now or once it can be opened.
  void enableAgent() {
    isAgentEnabled = true;
    runtime.ifPresent(open -> open.start(supervisor));
  }

  /// Has the pending events audited soon. Never blocks.
  void wakeAuditLog() {
    Optional.ofNullable(components.get(StatelessAlertSender.AUDIT_LOG))
        .ifPresent(SupervisedComponent::wake);
  }

  /// Keeps the events that are not audited yet for the next server.
  void savePendingEvents() throws IOException {
    if (pool.isPresent() && !isUnmanaged) {
      events.save(pool.get().directory());
    }
  }

  ManagementApi api() {
    return api;
  }

  /// The owner's one-time sign-in link, valid for ten minutes, if there is no other account yet.
  Optional<String> initialLoginLink() {
    // It is stored in the state database, which must not fail or block the start.
    var link = new AtomicReference<>(Optional.<String>empty());
    new IsolatedTaskRunner<ServerAgentRuntime>("login link", supervisor.timing().timeout())
        .run(runtime.stream().toList(), open -> link.set(open.initialLoginLink()));
    return Objects.requireNonNull(link.get());
  }

  /// Finishes running operations and closes everything. What hangs is abandoned, which is as safe
  /// as a crash.
  ///
  /// @return whether everything is closed
  boolean stop() {
    boolean interrupted = Thread.interrupted();
    var closer = Thread.ofPlatform().daemon().name("management stop").start(this::close);
    // The agent abandons its own jobs after two intervals.
    boolean isClosed =
        supervisor.join(
            List.of(closer), STOP_TIMEOUT, supervisor.timing().interval().multipliedBy(3));
    if (!isClosed) {
      LOG.log(Level.WARNING, "abandoning the API and the agent, which hang");
    }
    components.values().forEach(SupervisedComponent::close);
    shortageReport.close();
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
    return isClosed;
  }

  private void start(String name, ComponentSupervisor.Action action, boolean isFirstStart)
      throws IOException {
    var component = supervisor.supervise(name, action);
    components.put(name, component);
    if (isFirstStart) {
      try {
        component.requireFirstRun();
      } catch (StorageException.OutOfSpace _) {
        return; // no option is wrong, and the supervisor reports it
      }
    } else {
      component.awaitFirstRun();
    }
  }

  private void checkState() throws IOException, InterruptedException {
    var open = runtime;
    try {
      if (open.isEmpty() && !isUnmanaged) {
        openAgent();
      } else if (open.isPresent()) {
        checkAgent(open.get());
      }
      failedChecks = 0;
    } catch (IOException | RuntimeException e) {
      stateFailure = e;
      if (open.isPresent() && ++failedChecks >= FAILED_CHECKS_BEFORE_REOPEN) {
        runtime = Optional.empty();
        try (var _ = open.get()) {
          api.serveWithoutState(rejector);
        }
      }
      throw e;
    }
  }

  private void openAgent() throws IOException, InterruptedException {
    var opened = factory.open(pool);
    if (opened.isEmpty()) {
      api.serveWithoutAgent();
      isUnmanaged = true;
      return;
    }
    try {
      checkAgent(opened.get());
      api.serve(opened.get());
    } catch (IOException | InterruptedException | RuntimeException | Error e) {
      opened.get().close();
      throw e;
    }
    runtime = opened;
    components.values().forEach(SupervisedComponent::wake);
  }

  private void checkAgent(ServerAgentRuntime open) throws IOException, InterruptedException {
    if (isAgentEnabled) {
      open.start(supervisor);
      open.check();
    }
  }

  private void checkAuditLog() throws IOException {
    var open = runtime;
    try (Closeable _ = this::savePendingEvents) {
      shortage = open.flatMap(ServerAgentRuntime::warning);
      if (open.isPresent()) {
        open.get().checkAuditLog();
        events.flush(open.get());
      }
    }
  }

  /// The audit log's component goes on meanwhile, and so notices a disk that hangs.
  private void close() {
    isAgentEnabled = false;
    components.forEach((name, component) -> {
      if (!name.equals(StatelessAlertSender.AUDIT_LOG)) {
        component.close();
      }
    });
    try (var _ = (AutoCloseable) this::closeAgent) {
      api.close();
    } catch (Exception e) {
      LOG.log(Level.WARNING, "the API or the agent did not stop cleanly", e);
    }
  }

  private void closeAgent() throws IOException, InterruptedException {
    terminate("token");
    terminate(StatelessAlertSender.STATE);
    try (var open = runtime.orElse(null)) {
      if (open != null) {
        open.stop();
        terminate(StatelessAlertSender.AUDIT_LOG);
        events.flush(open);
      }
    }
  }

  private void terminate(String name) throws InterruptedException {
    var component = components.get(name);
    if (component != null) {
      component.close();
      component.awaitTermination();
    }
  }
}
