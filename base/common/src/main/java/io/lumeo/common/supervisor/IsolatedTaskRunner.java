package io.lumeo.common.supervisor;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/// Runs a round of tasks in parallel, so that one that hangs delays the others at most once. A key
/// is skipped while its last task is running, which bounds the number of threads. Thread-safe.
///
/// @param <K> identifies what a task depends on, such as a host
public final class IsolatedTaskRunner<K> {
  private static final System.Logger LOG = System.getLogger(IsolatedTaskRunner.class.getName());

  private final String name;
  private final Duration wait;
  private final Map<K, Long> runningSinceNanos = new ConcurrentHashMap<>();

  /// Creates a runner.
  ///
  /// @param name of its threads
  /// @param wait how long a round waits for its tasks; later ones go on in the background
  public IsolatedTaskRunner(String name, Duration wait) {
    this.name = name;
    this.wait = wait;
  }

  /// Runs `task` for each key and waits. An interrupt ends the wait and stays set. An exception of
  /// a task is logged.
  public void run(Collection<K> keys, Consumer<K> task) {
    long beganNanos = System.nanoTime();
    var threads = new ArrayList<Thread>();
    for (var key : keys) {
      if (runningSinceNanos.putIfAbsent(key, beganNanos) == null) {
        threads.add(start(key, task));
      }
    }
    try {
      for (var thread : threads) {
        var _ = thread.join(wait.minusNanos(System.nanoTime() - beganNanos));
      }
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }

  /// Returns the keys whose task has been running for at least `age`.
  public Set<K> running(Duration age) {
    return runningSinceNanos.entrySet().stream()
        .filter(entry -> System.nanoTime() - entry.getValue() >= age.toNanos())
        .map(Map.Entry::getKey)
        .collect(Collectors.toSet());
  }

  private Thread start(K key, Consumer<K> task) {
    try {
      return Thread.ofPlatform().daemon().name(name).start(() -> runTask(key, task));
    } catch (OutOfMemoryError noThread) {
      runningSinceNanos.remove(key);
      throw noThread;
    }
  }

  private void runTask(K key, Consumer<K> task) {
    try {
      task.accept(key);
    } catch (RuntimeException e) {
      LOG.log(System.Logger.Level.WARNING, "%s failed for %s".formatted(name, key), e);
    } finally {
      runningSinceNanos.remove(key);
    }
  }
}
