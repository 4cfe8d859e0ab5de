package io.lumeo.rest;

import io.lumeo.block.StorageException;
import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.http.CallerIdentity;
import io.lumeo.http.ErrorResponse;
import io.lumeo.http.ProgressListener;
import io.lumeo.problem.ProblemCode;
import io.lumeo.state.StateDatabase;
import io.lumeo.state.StateException;
import io.lumeo.storage.StorageSystemException;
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
/// task runs until its plan [ends][#follow]. Thread-safe.
public final class Tasks implements AutoCloseable {
  private static final int MOST_RUNNING = 100;

  /// How long tasks get at shutdown to reach a safe point, and how much longer to roll back once
  /// interrupted.
  private static final Duration GRACE = Duration.ofSeconds(5);

  private static final Duration LAST_GRACE = Duration.ofSeconds(60);

  private static final Logger LOG = System.getLogger(Tasks.class.getName());

  private final TaskStore store;
  private final Events events;
  private final InstantSource clock;
  private final Map<String, Running> running = new ConcurrentHashMap<>();

  /// Tasks interrupted by a crash whose plans have not ended.
  private final Map<String, TaskView> left = new ConcurrentHashMap<>();

  private final AtomicLong lastNumber = new AtomicLong();

  private Tasks(TaskStore store, Events events, InstantSource clock) {
    this.store = store;
    this.events = events;
    this.clock = clock;
  }

  /// Opens the tasks in a writable state database and recovers interrupted ones.
  ///
  /// @param events receives their progress
  /// @throws StateException if the table cannot be created
  public static Tasks open(StateDatabase database, Events events, InstantSource clock)
      throws StateException {
    var tasks = new Tasks(new TaskStore(database), events, clock);
    tasks.settle();
    return tasks;
  }

  private void settle() {
    var reason =
        "the server stopped during this task; completed work is kept, so check the result"
            + " and start again";
    for (var task : store.running()) {
      if (task.plan() == null) {
        store.save(failed(task, reason));
      } else {
        left.put(task.id(), task);
      }
    }
  }

  private TaskView failed(TaskView task, String reason) {
    return task.ended(
        TaskView.State.FAILED, now(), ErrorResponse.of(ProblemCode.FAILED, reason), null);
  }

  /// The outcome of a plan.
  ///
  /// @param isDone whether it succeeded
  /// @param words the result or error message
  public record Ending(boolean isDone, String words) {}

  /// Ends the tasks of an earlier process whose plans have ended meanwhile.
  ///
  /// @param outcomes gives the outcome of a plan by its id; empty while it has not ended
  public void follow(Function<String, Optional<Ending>> outcomes) {
    for (var task : left.values()) {
      outcomes.apply(Objects.requireNonNull(task.plan())).ifPresent(end -> end(task, end));
    }
  }

  private void end(TaskView task, Ending ending) {
    var ended =
        ending.isDone()
            ? task.ended(TaskView.State.DONE, now(), null, ending.words())
            : failed(task, "the server stopped during this task: " + ending.words());
    store.save(ended);
    left.remove(task.id());
    events.publish(Events.Type.TASK, ended);
  }

  /// The work of a task.
  @FunctionalInterface
  public interface Work {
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
  public TaskView start(CallerIdentity by, String title, String verb, String object, Work work)
      throws StorageException {
    if (running.size() >= MOST_RUNNING) {
      throw new StorageException.Busy(
          "%d tasks are already running; wait for some to finish".formatted(MOST_RUNNING));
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
            null,
            null,
            null);
    store.save(view);
    var task = new Running(view);
    running.put(view.id(), task);
    events.publish(Events.Type.TASK, view);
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
    return store.list().stream().map(this::asItIs).toList();
  }

  /// The task of that id.
  ///
  /// @throws StorageException.NotFound if there is none, or none any more
  public TaskView task(String id) throws StorageException {
    return store
        .find(id)
        .map(this::asItIs)
        .orElseThrow(() -> new StorageException.NotFound("task '%s' does not exist".formatted(id)));
  }

  private TaskView asItIs(TaskView kept) {
    var task = running.get(kept.id());
    return task == null ? kept : task.view;
  }

  /// Asks a task to stop, which it does at its next safe point.
  ///
  /// @throws StorageException.Unsupported if it has ended
  public void cancel(String id) throws StorageException {
    var task = running.get(id);
    if (left.containsKey(id)) {
      throw new StorageException.Unsupported(
          "cannot cancel task '%s': its plan is being recovered after a server restart"
              .formatted(id));
    }
    if (task == null || task.view.state() != TaskView.State.RUNNING) {
      throw new StorageException.Unsupported(
          "task '%s' has already ended: %s".formatted(id, JsonRecordMapper.enumName(task(id).state())));
    }
    task.isStopped = true;
  }

  /// A running task; its work reports progress to it.
  final class Running implements ProgressListener {
    private static final long TOLD_NANOS = Duration.ofMillis(250).toNanos();

    private final CountDownLatch over = new CountDownLatch(1);
    private volatile TaskView view;
    private volatile boolean isStopped;
    private long toldNanos = System.nanoTime();

    private volatile @Nullable Thread thread;

    Running(TaskView view) {
      this.view = view;
    }

    /// Uses a platform thread: CPU-bound and native work on a virtual thread would stall
    /// connections.
    void begin(Work work) {
      thread = Thread.ofPlatform().daemon().name("task " + view.id()).start(() -> run(work));
    }

    void interrupt() {
      var worker = thread;
      if (worker != null) {
        worker.interrupt();
      }
    }

    /// Adds the task ID to the logging context.
    private void run(Work work) {
      MDC.put("task", view.id());
      try {
        var result = work.run(this);
        end(TaskView.State.DONE, null, result);
      } catch (IOException e) {
        var isCancelled =
            e instanceof InterruptedIOException || e.getCause() instanceof StorageSystemException.Cancelled;
        end(
            isCancelled ? TaskView.State.CANCELLED : TaskView.State.FAILED,
            ErrorResponse.of(e),
            null);
      } catch (RuntimeException | Error e) {
        LOG.log(Level.ERROR, view.title() + " failed", e);
        end(TaskView.State.FAILED, ErrorResponse.of(e), null);
      } finally {
        running.remove(view.id());
        over.countDown();
      }
    }

    private void end(
        TaskView.State state, @Nullable ErrorResponse problem, @Nullable Object result) {
      view = view.ended(state, now(), problem, result);
      store.save(view);
      events.publish(Events.Type.TASK, view);
    }

    /// Links it to a plan, which outlives the process.
    @Override
    public void linkPlan(String plan) {
      view = JsonRecordMapper.with(view, "plan", plan);
      store.save(view);
    }

    @Override
    public boolean update(long done, long total) {
      view = view.at(done, total);
      long now = System.nanoTime();
      if (now - toldNanos >= TOLD_NANOS) {
        toldNanos = now;
        events.publish(Events.Type.TASK, view);
      }
      return !isStopped;
    }
  }

  /// Stops the running tasks and waits for them. Tasks that do not reach a safe point in time are
  /// interrupted.
  @Override
  public void close() {
    var left = List.copyOf(running.values());
    left.forEach(task -> task.isStopped = true);
    try {
      var slow = stillRunning(left, GRACE);
      slow.forEach(Running::interrupt);
      for (var task : stillRunning(slow, LAST_GRACE)) {
        LOG.log(Level.WARNING, "{0} did not stop", task.view.title());
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /// Waits for all of them together.
  private static List<Running> stillRunning(List<Running> tasks, Duration timeout)
      throws InterruptedException {
    long end = System.nanoTime() + timeout.toNanos();
    var left = new ArrayList<Running>();
    for (var task : tasks) {
      if (!task.over.await(end - System.nanoTime(), TimeUnit.NANOSECONDS)) {
        left.add(task);
      }
    }
    return left;
  }
}
