package io.lumeo.rest;

import io.lumeo.block.StorageException;
import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.http.CallerIdentity;
import io.lumeo.http.ErrorResponse;
import io.lumeo.http.ProgressListener;
import io.lumeo.problem.ProblemCode;
import io.lumeo.state.StateDatabase;
import io.lumeo.state.StateDatabaseException;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.MDC;

/// Runs background tasks. Callers can monitor a task, cancel it, and read its result later.
///
/// Tasks are stored in the state database. One that was running at a crash is marked failed on
/// restart; its work is kept but not resumed. Only plans are resumed or rolled back, and such a
/// task runs until its plan [ends][#resolveInterrupted]. Thread-safe.
public final class TaskManager implements AutoCloseable {
  private static final int MAX_RUNNING = 100;

  /// How long tasks get at shutdown to reach a safe point, and how much longer to roll back once
  /// interrupted.
  private static final Duration GRACE = Duration.ofSeconds(5);

  private static final Duration INTERRUPT_GRACE = Duration.ofSeconds(60);

  private static final Logger LOG = System.getLogger(TaskManager.class.getName());

  private final TaskStore store;
  private final ServerEventBus events;
  private final InstantSource clock;
  private final Map<String, RunningTask> running = new ConcurrentHashMap<>();

  /// Tasks interrupted by a crash whose plans have not ended.
  private final Map<String, TaskView> unfinished = new ConcurrentHashMap<>();

  private final AtomicLong lastNumber = new AtomicLong();

  private TaskManager(TaskStore store, ServerEventBus events, InstantSource clock) {
    this.store = store;
    this.events = events;
    this.clock = clock;
  }

  /// Opens the tasks in a writable state database and recovers interrupted ones.
  ///
  /// @param events receives their progress
  /// @throws StateDatabaseException if the table cannot be created
  public static TaskManager open(StateDatabase database, ServerEventBus events, InstantSource clock)
      throws StateDatabaseException {
    var tasks = new TaskManager(new TaskStore(database), events, clock);
    tasks.recover();
    return tasks;
  }

  private void recover() {
    var reason =
        "the server stopped during this task; completed work is kept, so check the result"
            + " and start again";
    for (var task : store.running()) {
      if (task.plan() == null) {
        store.save(failed(task, reason));
      } else {
        unfinished.put(task.id(), task);
      }
    }
  }

  private TaskView failed(TaskView task, String reason) {
    return task.withOutcome(
        TaskView.State.FAILED, now(), ErrorResponse.of(ProblemCode.FAILED, reason), null);
  }

  /// The outcome of a plan.
  ///
  /// @param isDone whether it succeeded
  /// @param message the result or error message
  public record TaskOutcome(boolean isDone, String message) {}

  /// Ends the tasks of an earlier process whose plans have ended meanwhile.
  ///
  /// @param outcomes gives the outcome of a plan by its id; empty while it has not ended
  public void resolveInterrupted(Function<String, Optional<TaskOutcome>> outcomes) {
    for (var task : unfinished.values()) {
      outcomes.apply(Objects.requireNonNull(task.plan())).ifPresent(end -> end(task, end));
    }
  }

  private void end(TaskView task, TaskOutcome ending) {
    var ended =
        ending.isDone()
            ? task.withOutcome(TaskView.State.DONE, now(), null, ending.message())
            : failed(task, "the server stopped during this task: " + ending.message());
    store.save(ended);
    unfinished.remove(task.id());
    events.publish(ServerEventBus.Type.TASK, ended);
  }

  /// The work of a task.
  @FunctionalInterface
  public interface TaskBody {
    /// Runs the task and returns a record, a JSON tree, or null.
    ///
    /// @throws IOException if it fails or is canceled
    @Nullable Object run(ProgressListener progress) throws IOException;
  }

  /// Starts a task.
  ///
  /// @param title the action and its target
  /// @param verb the audit verb
  /// @param object the target
  /// @throws StorageException.Busy if too many tasks are running
  public TaskView start(CallerIdentity by, String title, String verb, String object, TaskBody work)
      throws StorageException {
    if (running.size() >= MAX_RUNNING) {
      throw new StorageException.Busy(
          "%d tasks are already running; wait for some to finish".formatted(MAX_RUNNING));
    }
    var view =
        new TaskView(
            nextId(),
            title,
            verb,
            object,
            TaskView.State.RUNNING,
            0,
            0,
            now(),
            null,
            by.name(),
            AuditActors.of(by),
            null,
            null,
            null,
            null);
    store.save(view);
    var task = new RunningTask(view);
    running.put(view.id(), task);
    events.publish(ServerEventBus.Type.TASK, view);
    task.begin(work);
    return view;
  }

  /// IDs increase monotonically.
  private String nextId() {
    var number = lastNumber.updateAndGet(last -> Math.max(last + 1, clock.millis()));
    return Long.toString(number, Character.MAX_RADIX);
  }

  private Instant now() {
    return Instant.ofEpochMilli(clock.millis());
  }

  /// All stored tasks, newest first.
  public List<TaskView> list() {
    return store.list().stream().map(this::withLiveState).toList();
  }

  /// The task of that id.
  ///
  /// @throws StorageException.NotFound if there is none, or none any more
  public TaskView task(String id) throws StorageException {
    return store
        .find(id)
        .map(this::withLiveState)
        .orElseThrow(() -> new StorageException.NotFound("task '%s' does not exist".formatted(id)));
  }

  private TaskView withLiveState(TaskView stored) {
    var task = running.get(stored.id());
    return task == null ? stored : task.view;
  }

  /// Asks a task to stop, which it does at its next safe point.
  ///
  /// @throws StorageException.Unsupported if it has ended
  public void cancel(String id) throws StorageException {
    var task = running.get(id);
    if (unfinished.containsKey(id)) {
      throw new StorageException.Unsupported(
          "cannot cancel task '%s': its plan is being recovered after a server restart"
              .formatted(id));
    }
    if (task == null || task.view.state() != TaskView.State.RUNNING) {
      throw new StorageException.Unsupported(
          "task '%s' has already ended: %s"
              .formatted(id, JsonRecordMapper.enumName(task(id).state())));
    }
    task.isStopped = true;
  }

  /// A running task; its work reports progress to it.
  final class RunningTask implements ProgressListener {
    private static final long PUBLISH_INTERVAL_NANOS = Duration.ofMillis(250).toNanos();

    private final CountDownLatch finished = new CountDownLatch(1);
    private volatile TaskView view;
    private volatile boolean isStopped;
    private long publishedNanos = System.nanoTime();

    private volatile @Nullable Thread thread;

    RunningTask(TaskView view) {
      this.view = view;
    }

    /// Uses a platform thread: CPU-bound and native work on a virtual thread would stall
    /// connections.
    void begin(TaskBody work) {
      thread = Thread.ofPlatform().daemon().name("task " + view.id()).start(() -> run(work));
    }

    void interrupt() {
      var worker = thread;
      if (worker != null) {
        worker.interrupt();
      }
    }

    /// Adds the task ID to the logging context.
    private void run(TaskBody work) {
      MDC.put("task", view.id());
      try {
        var result = work.run(this);
        end(TaskView.State.DONE, null, result);
      } catch (IOException e) {
        var isCancelled =
            e instanceof InterruptedIOException || e instanceof StorageException.Cancelled;
        end(
            isCancelled ? TaskView.State.CANCELLED : TaskView.State.FAILED,
            ErrorResponse.of(e),
            null);
      } catch (RuntimeException | Error e) {
        LOG.log(Level.ERROR, view.title() + " failed", e);
        end(TaskView.State.FAILED, ErrorResponse.of(e), null);
      } finally {
        running.remove(view.id());
        finished.countDown();
      }
    }

    private void end(
        TaskView.State state, @Nullable ErrorResponse problem, @Nullable Object result) {
      view = view.withOutcome(state, now(), problem, result);
      store.save(view);
      events.publish(ServerEventBus.Type.TASK, view);
    }

    /// Links the task to a plan, which outlives the process.
    @Override
    public void linkPlan(String plan) {
      view = view.withPlan(plan);
      store.save(view);
    }

    @Override
    public synchronized void waiting(String reason) {
      view = view.withWaiting(reason);
      events.publish(ServerEventBus.Type.TASK, view);
    }

    /// Records progress, and returns whether the task may continue. A caller that only polls for
    /// cancellation passes no amounts.
    @Override
    public synchronized boolean update(long done, long total) {
      if (done > 0 || total > 0) {
        view = view.withProgress(done, total);
      }
      long now = System.nanoTime();
      if (now - publishedNanos >= PUBLISH_INTERVAL_NANOS) {
        publishedNanos = now;
        events.publish(ServerEventBus.Type.TASK, view);
      }
      return !isStopped;
    }
  }

  /// Stops the running tasks and waits for them. Tasks that do not reach a safe point in time are
  /// interrupted.
  @Override
  public void close() {
    var unfinished = List.copyOf(running.values());
    unfinished.forEach(task -> task.isStopped = true);
    try {
      var slow = stillRunning(unfinished, GRACE);
      slow.forEach(RunningTask::interrupt);
      for (var task : stillRunning(slow, INTERRUPT_GRACE)) {
        LOG.log(Level.WARNING, "task ''{0}'' did not stop", task.view.title());
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /// Waits for all of them together.
  private static List<RunningTask> stillRunning(List<RunningTask> tasks, Duration timeout)
      throws InterruptedException {
    long end = System.nanoTime() + timeout.toNanos();
    var unfinished = new ArrayList<RunningTask>();
    for (var task : tasks) {
      if (!task.finished.await(end - System.nanoTime(), TimeUnit.NANOSECONDS)) {
        unfinished.add(task);
      }
    }
    return unfinished;
  }
}
