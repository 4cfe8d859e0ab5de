package io.lumeo.common.supervisor;

import io.lumeo.problem.Problem;
import java.io.IOException;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// One component of a [ComponentSupervisor], with the thread that runs its action. Thread-safe.
public final class SupervisedComponent implements AutoCloseable {
  private static final System.Logger LOG = System.getLogger(SupervisedComponent.class.getName());

  private static final ScopedValue<SupervisedComponent> CURRENT = ScopedValue.newInstance();

  private final String name;
  private final ComponentSupervisor.Action action;
  private final ComponentSupervisor.Timing timing;
  private final Consumer<SupervisedComponent> onTermination;
  private final Thread thread;
  private final Semaphore wakeups = new Semaphore(0);
  private final CompletableFuture<Optional<Throwable>> firstRun = new CompletableFuture<>();

  private volatile OptionalLong runningSinceNanos = OptionalLong.of(System.nanoTime());
  private volatile @Nullable Throwable failure;
  private volatile boolean isClosed;
  private volatile String resource = "the disk, mount or server that it uses";

  SupervisedComponent(
      String name,
      ComponentSupervisor.Action action,
      ComponentSupervisor.Timing timing,
      Consumer<SupervisedComponent> onTermination) {
    this.name = name;
    this.action = action;
    this.timing = timing;
    this.onTermination = onTermination;
    this.thread =
        Thread.ofPlatform()
            .daemon()
            .name(name)
            .unstarted(() -> ScopedValue.where(CURRENT, this).run(this::run));
  }

  /// Names what the calling action is about to use, for the message in case it gets stuck. Does
  /// nothing outside of an action.
  public static void using(String resource) {
    if (CURRENT.isBound()) {
      CURRENT.get().resource = resource;
    }
  }

  /// Waits until the action has run once or is stuck. An interrupt ends the wait and stays set.
  public void awaitFirstRun() {
    try {
      var _ = firstRun.get(timing.timeout().toNanos() - runningNanos(), TimeUnit.NANOSECONDS);
    } catch (TimeoutException _) {
      return; // fault() reports it
    } catch (ExecutionException e) {
      throw new AssertionError("the first run always completes normally", e);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }

  /// Waits without a timeout until the action has run once. It is for a daemon's first start, which
  /// a wrong option should end.
  ///
  /// @throws IOException that the action threw; unchecked exceptions are also passed on
  public void requireFirstRun() throws IOException {
    switch (firstRun.join().orElse(null)) {
      case null -> {}
      case IOException e -> throw e;
      case RuntimeException e -> throw e;
      case Throwable e -> throw new IOException("cannot start %s: %s".formatted(name, e), e);
    }
  }

  /// Runs the action again as soon as possible. Never blocks.
  public void wake() {
    wakeups.release();
  }

  /// Returns why the component does not work, if its action is stuck or failed last time.
  public Optional<Problem> fault() {
    var reason =
        isStuck()
            ? Optional.of(
                "no response for more than %d s; check %s"
                    .formatted(timing.timeout().toSeconds(), resource))
            : Optional.ofNullable(failure).map(ComponentSupervisor::reasonOf);
    return reason.filter(_ -> !isClosed).map(text -> ComponentSupervisor.fault(name, text));
  }

  /// Ends the supervision, without waiting for a running action or releasing what it has opened.
  @Override
  public void close() {
    isClosed = true;
    wake();
  }

  /// Waits without a timeout until the last action of a [closed][#close] component has returned.
  public void awaitTermination() throws InterruptedException {
    thread.join();
  }

  void start() {
    thread.start();
  }

  String name() {
    return name;
  }

  boolean isStuck() {
    return runningNanos() >= timing.timeout().toNanos();
  }

  private long runningNanos() {
    var since = runningSinceNanos;
    return since.isPresent() ? System.nanoTime() - since.getAsLong() : 0;
  }

  private void run() {
    do {
      try {
        runOnce();
        var _ = wakeups.tryAcquire(timing.interval().toNanos(), TimeUnit.NANOSECONDS);
        wakeups.drainPermits();
      } catch (InterruptedException | OutOfMemoryError e) {
        failure = e; // only close() ends a component
      }
    } while (!isClosed);
    onTermination.accept(this);
  }

  private void runOnce() {
    // The first run counts from the creation, as the wait for it does.
    if (firstRun.isDone()) {
      runningSinceNanos = OptionalLong.of(System.nanoTime());
    }
    try {
      action.run();
      failure = null;
    } catch (IOException | InterruptedException | RuntimeException | Error e) {
      failure = e;
      LOG.log(System.Logger.Level.DEBUG, name + " has failed", e);
    } finally {
      runningSinceNanos = OptionalLong.empty();
      firstRun.complete(Optional.ofNullable(failure));
    }
  }
}
