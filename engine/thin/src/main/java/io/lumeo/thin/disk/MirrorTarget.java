package io.lumeo.thin.disk;

import io.lumeo.block.StorageException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributeView;
import java.nio.file.attribute.FileTime;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The directory that a pool is being moved to. Until the pool [requires][#require] it, its errors
/// fail only the move, and no caller waits for it without a deadline. Thread-safe.
///
/// A system call on a dead mount cannot be interrupted, so each call runs on another thread. It is
/// abandoned if no call at all has returned for five seconds, or at its [Deadline]. An abandoned
/// call may continue at any time, and so must not use memory that its caller will reuse. Time is
/// counted in ticks, so that a pause of this process does not count.
public final class MirrorTarget {
  private static final System.Logger LOG = System.getLogger(MirrorTarget.class.getName());
  private static final int TICKS_PER_SECOND = 10;
  private static final int MAX_SILENT_TICKS = 5 * TICKS_PER_SECOND;
  private static final int PROBE_AFTER_TICKS = TICKS_PER_SECOND / 2;

  private static final Executor THREADS =
      Executors.newCachedThreadPool(
          Thread.ofPlatform().name("lumeo-move-target").daemon().factory());

  /// The calls of all moves that are abandoned and still running.
  private static final Set<AbandonedCall> ABANDONED = ConcurrentHashMap.newKeySet();

  private final Path directory;
  private final Ticker ticker;
  private final AtomicLong answers = new AtomicLong();

  // Written under the monitor.
  private volatile @Nullable IOException failure;
  private volatile boolean isUnresponsive;
  private volatile boolean isRequired;

  private record AbandonedCall(CompletableFuture<?> call, Path directory) {}

  /// How long one call may take while the target still answers others.
  public enum Deadline {
    /// A call that clients wait for, and that is normally quick.
    WRITE(30, false),
    /// A call that clients may wait for, and that waits for the medium.
    SYNC(30, true),
    /// A call that no client waits for.
    BULK(1800, true);

    private final int seconds;

    /// Whether the directory is probed meanwhile, because the call itself shows no progress.
    private final boolean probes;

    Deadline(int seconds, boolean probes) {
      this.seconds = seconds;
      this.probes = probes;
    }
  }

  /// I/O on the target.
  @FunctionalInterface
  public interface TargetAction {
    /// Does the I/O.
    void run() throws IOException;
  }

  /// I/O on the target that has a result.
  @FunctionalInterface
  public interface TargetQuery<T> {
    /// Does the I/O, and returns its result.
    T run() throws IOException;
  }

  /// The passage of time, which tests simulate.
  @FunctionalInterface
  public interface Ticker {
    /// Waits in real time.
    Ticker SYSTEM = MirrorTarget::awaitTick;

    /// Returns when the call has ended, or after a tenth of a second.
    void await(Future<?> call) throws InterruptedException;
  }

  /// Creates a target without accessing its directory.
  public MirrorTarget(Path directory, Ticker ticker) {
    this.directory = directory;
    this.ticker = ticker;
  }

  /// Runs an action as [#query] does.
  ///
  /// @throws IOException if it fails, or the target does not answer
  public void run(Deadline deadline, TargetAction action) throws IOException {
    query(
        deadline,
        () -> {
          action.run();
          return true;
        });
  }

  /// Runs a query on another thread, and returns its result. Interrupts have no effect.
  ///
  /// @throws StorageException.Unavailable if the target does not answer, or an abandoned call on
  ///   its directory is still running, which could damage a new copy
  public <T> T query(Deadline deadline, TargetQuery<T> query) throws IOException {
    if (isUnresponsive || (!isRequired && abandonedCalls().findAny().isPresent())) {
      throw unresponsive();
    }
    var call = start(query);
    await(call, deadline);
    try {
      return call.join();
    } catch (CompletionException e) {
      throw e.getCause() instanceof IOException cause
          ? cause
          : new IOException("cannot access %s: %s".formatted(directory, e.getCause()), e);
    }
  }

  /// Makes the target one of the pool's own disks. From now on a change fails unless it reaches the
  /// target, and calls have no deadline.
  ///
  /// @throws IOException if the target has missed a change
  public synchronized void require() throws IOException {
    requireHealthy();
    isRequired = true;
  }

  /// Whether a call was abandoned. All later ones fail.
  public boolean isUnresponsive() {
    return isUnresponsive;
  }

  /// Runs a cleanup when no abandoned call is running, which is usually now.
  public void afterAbandonedCalls(Runnable cleanup) {
    var calls = abandonedCalls().toArray(CompletableFuture<?>[]::new);
    var _ = CompletableFuture.allOf(calls).whenComplete((_, _) -> cleanup.run());
  }

  /// Repeats a change of the pool, unless the target has missed one already.
  ///
  /// @param change uses [#run] for its I/O
  /// @throws IOException if it fails, and the target is required
  void repeat(TargetAction change) throws IOException {
    try {
      if (failure == null) {
        change.run();
      }
    } catch (IOException e) {
      onMissedChange(e);
    } catch (OutOfMemoryError e) {
      onMissedChange(new IOException("no memory or thread is left to write to " + directory, e));
    }
  }

  void requireHealthy() throws IOException {
    var known = failure;
    if (known != null) {
      throw known;
    }
  }

  /// Closes a file, without waiting for a target that has stopped answering. An error does not
  /// matter, because a file that is needed has been flushed.
  void close(TargetAction closing) {
    var call =
        start(() -> {
          closing.run();
          return true;
        });
    if (!isUnresponsive) {
      try {
        await(call, Deadline.SYNC);
      } catch (IOException _) {
        // It is logged, and fails the move. The pool itself closes cleanly.
      }
    }
  }

  private synchronized void onMissedChange(IOException cause) throws IOException {
    if (isRequired) {
      throw cause;
    }
    if (failure == null) {
      failure = cause;
    }
  }

  private <T> CompletableFuture<T> start(TargetQuery<T> query) {
    return CompletableFuture.supplyAsync(
        () -> {
          try {
            return query.run();
          } catch (IOException e) {
            throw new CompletionException(e);
          } finally {
            answers.incrementAndGet();
          }
        },
        THREADS);
  }

  private void await(CompletableFuture<?> call, Deadline deadline) throws IOException {
    boolean interrupted = false;
    Future<?> probe = CompletableFuture.completedFuture(true);
    try {
      for (long ticks = 1, silentTicks = 0; !call.isDone(); ticks++) {
        long seen = answers.get();
        try {
          ticker.await(call);
        } catch (InterruptedException _) {
          interrupted = true;
        }
        silentTicks = answers.get() == seen ? silentTicks + 1 : 0;
        boolean isOverdue =
            silentTicks > MAX_SILENT_TICKS || ticks > (long) deadline.seconds * TICKS_PER_SECOND;
        if ((isOverdue || isUnresponsive) && tryAbandon(call)) {
          throw unresponsive();
        }
        if (deadline.probes && silentTicks >= PROBE_AFTER_TICKS && probe.isDone()) {
          probe = start(this::touchDirectory);
        }
      }
    } finally {
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  /// Resets the access time: a change, because a cache could answer a query. Even an error is an
  /// answer.
  private boolean touchDirectory() throws IOException {
    Files.getFileAttributeView(directory, BasicFileAttributeView.class, LinkOption.NOFOLLOW_LINKS)
        .setTimes(null, FileTime.fromMillis(0), null);
    return true;
  }

  private synchronized boolean tryAbandon(CompletableFuture<?> call) {
    if (isRequired || call.isDone()) {
      return false;
    }
    if (failure == null) {
      failure = unresponsive();
    }
    if (!isUnresponsive) {
      isUnresponsive = true;
      LOG.log(
          System.Logger.Level.WARNING, "the move fails, because {0} does not answer", directory);
    }
    var abandoned = new AbandonedCall(call, directory);
    ABANDONED.add(abandoned);
    var _ = call.whenComplete((_, _) -> ABANDONED.remove(abandoned));
    return true;
  }

  private Stream<CompletableFuture<?>> abandonedCalls() {
    return ABANDONED.stream().filter(it -> it.directory.equals(directory)).map(AbandonedCall::call);
  }

  private StorageException unresponsive() {
    return new StorageException.Unavailable(
        "cannot move the pool to %s: it does not answer, so the pool stays where it was; check that disk or mount, and move the pool again"
            .formatted(directory));
  }

  private static void awaitTick(Future<?> call) throws InterruptedException {
    try {
      call.get(1000 / TICKS_PER_SECOND, TimeUnit.MILLISECONDS);
    } catch (ExecutionException | TimeoutException _) {
      // The caller examines the call.
    }
  }
}
