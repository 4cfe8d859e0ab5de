package io.lumeo.rest;

import io.lumeo.block.StorageException;
import io.lumeo.common.json.Records;
import io.lumeo.http.Caller;
import io.lumeo.http.ErrorResponse;
import io.lumeo.http.ProgressListener;
import io.lumeo.problem.ProblemCode;
import io.lumeo.state.Database;
import io.lumeo.state.StateException;
import io.lumeo.storage.StorageFailure;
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

/// Runs background tasks. Whoever started one can see its progress, stop it, and read its result
/// later.
///
/// Tasks are kept in the state file. One that was running when the process was killed shows as
/// failed after the restart; its work stays and is not resumed. Only plans are resumed or rolled
/// back, and such a task runs until its plan [ends][#follow]. Safe for use by several threads.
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

  /// Those that were under way when the process was killed, and whose plans have not ended.
  private final Map<String, TaskView> left = new ConcurrentHashMap<>();

  private final AtomicLong lastNumber = new AtomicLong();

  private Tasks(TaskStore store, Events events, InstantSource clock) {
    this.store = store;
    this.events = events;
    this.clock = clock;
  }

  /// The tasks in a state file that is open for writing. Those that were under way when it was last
  /// open have failed.
  ///
  /// @param events where their progress is told
  public static Tasks open(Database database, Events events, InstantSource clock)
      throws StateException {
    var tasks = new Tasks(new TaskStore(database), events, clock);
    tasks.settle();
    return tasks;
  }

  private void settle() {
    var reason =
        "the server ended while this was under way; what was done so far stays, look at it and begin again";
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
  /// @param isDone whether what it was for is so now
  /// @param words what was done, or why not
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
            : failed(task, "the server ended while this was under way: " + ending.words());
    store.save(ended);
    left.remove(task.id());
    events.publish(Events.Type.TASK, ended);
  }

  /// What a task does.
  @FunctionalInterface
  public interface Work {
    /// Does it, and returns what came of it: a record, a tree, or null.
    @Nullable Object run(ProgressListener progress) throws IOException;
  }

  /// Begins to do something.
  ///
  /// @param title what is done, to what
  /// @param verb the same as the audit calls it
  /// @param object what it is done to
  /// @throws StorageException.Busy if very much is being done already
  public TaskView start(Caller by, String title, String verb, String object, Work work)
      throws StorageException {
    if (running.size() >= MOST_RUNNING) {
      throw new StorageException.Busy(
          "%d tasks are under way; wait until some have ended".formatted(MOST_RUNNING));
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

  /// Later ones have greater ids.
  private String nextId() {
    var number = lastNumber.updateAndGet(last -> Math.max(last + 1, clock.millis()));
    return Long.toString(number, Character.MAX_RADIX);
  }

  private Instant now() {
    return Instant.ofEpochMilli(clock.millis());
  }

  /// All that are kept, the latest first.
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
        .orElseThrow(() -> new StorageException.NotFound("there is no task '%s'".formatted(id)));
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
          "'%s' was under way when the server ended; its plan is being brought to an end"
              .formatted(id));
    }
    if (task == null || task.view.state() != TaskView.State.RUNNING) {
      throw new StorageException.Unsupported(
          "'%s' has ended already: %s".formatted(id, Records.word(task(id).state())));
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

    /// Not on a virtual thread: it computes and waits in native code, where connections would wait
    /// for it.
    void begin(Work work) {
      thread = Thread.ofPlatform().daemon().name("task " + view.id()).start(() -> run(work));
    }

    void interrupt() {
      var worker = thread;
      if (worker != null) {
        worker.interrupt();
      }
    }

    /// Whatever is logged meanwhile names the task.
    private void run(Work work) {
      MDC.put("task", view.id());
      try {
        var result = work.run(this);
        end(TaskView.State.DONE, null, result);
      } catch (IOException e) {
        var isCancelled =
            e instanceof InterruptedIOException || e.getCause() instanceof StorageFailure.Cancelled;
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
    public void isDoneBy(String plan) {
      view = Records.with(view, "plan", plan);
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

  /// Stops what is under way, and waits for it: first for safe points, then for those that have
  /// none, which are interrupted.
  @Override
  public void close() {
    var left = List.copyOf(running.values());
    left.forEach(task -> task.isStopped = true);
    try {
      var slow = stillRunning(left, GRACE);
      slow.forEach(Running::interrupt);
      for (var task : stillRunning(slow, LAST_GRACE)) {
        LOG.log(Level.WARNING, "{0} does not stop", task.view.title());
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
