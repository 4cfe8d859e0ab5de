package io.lumeo.common.supervisor;

import io.lumeo.common.text.UrlCredentialMasker;
import io.lumeo.problem.Problem;
import io.lumeo.problem.ProblemCode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.System.Logger.Level;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CopyOnWriteArraySet;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Runs the components of a daemon so that none can stop another, and knows which ones are failing.
///
/// Each [component][SupervisedComponent] has its own platform thread, on which one idempotent
/// action starts it or checks it again and again. An action that throws has *failed*, and one that
/// exceeds the timeout is *stuck*. The timeout only reports: a system call on a dead mount cannot
/// be canceled, so the action is never started a second time. Every change of a fault is logged.
///
/// Thread-safe. No lock is held while an action runs.
public final class ComponentSupervisor implements AutoCloseable {
  private static final System.Logger LOG = System.getLogger(ComponentSupervisor.class.getName());
  private static final Duration JOIN_STEP = Duration.ofMillis(100);

  private final Timing timing;
  private final Set<SupervisedComponent> components = new CopyOnWriteArraySet<>();
  private final List<Supplier<List<Problem>>> sources = new CopyOnWriteArrayList<>();

  /// The description of each logged fault, by component. Only the logging thread uses it.
  private Map<String, String> logged = Map.of();

  /// The pace of supervision.
  ///
  /// @param interval the pause between two runs of an action
  /// @param timeout how long an action may run before its component is stuck
  public record Timing(Duration interval, Duration timeout) {
    /// The timing of a real daemon.
    public static final Timing DEFAULT = new Timing(Duration.ofSeconds(5), Duration.ofSeconds(20));
  }

  /// Starts a component unless it is running, and checks that it works.
  @FunctionalInterface
  public interface Action {
    /// Runs the action once.
    ///
    /// @throws IOException if the component does not work; the message is shown to administrators
    void run() throws IOException, InterruptedException;
  }

  /// A source of faults that is being [watched][#watch].
  public interface Registration extends AutoCloseable {
    /// Removes the source and its faults.
    @Override
    void close();
  }

  /// Creates a supervisor and starts the thread that logs its faults.
  public ComponentSupervisor(Timing timing) {
    this.timing = timing;
    supervise("supervisor", this::logChanges);
  }

  /// Returns the problem that describes a failed or stuck component.
  public static Problem fault(String component, String reason) {
    return Problem.of(ProblemCode.COMPONENT_FAILED, component, reason)
        .withArguments(Map.of("component", component));
  }

  /// Returns the line that announces a fault.
  public static String describe(Problem fault) {
    return "%s is failing and will be retried: %s".formatted(fault.subject(), fault.detail());
  }

  /// Returns one line that describes a failure, also if its message is only a path or null.
  public static String reasonOf(Throwable failure) {
    var text =
        switch (failure) {
          case UncheckedIOException wrapped -> reasonOf(Objects.requireNonNull(wrapped.getCause()));
          case NoSuchFileException missing -> missing.getFile() + " does not exist";
          case AccessDeniedException denied -> "no permission to access " + denied.getFile();
          case FileSystemException other when other.getReason() == null -> other.toString();
          case Error error -> error.toString();
          default -> Objects.requireNonNullElse(failure.getMessage(), failure.toString());
        };
    return UrlCredentialMasker.mask(text).replace("\n", "; ");
  }

  /// Starts running `action` on a new thread, at once and then at every interval.
  ///
  /// @param name identifies the component to an administrator, such as `repository /mnt/backup`
  public SupervisedComponent supervise(String name, Action action) {
    var component = new SupervisedComponent(name, action, timing, components::remove);
    components.add(component);
    component.start();
    return component;
  }

  /// Adds the faults of components that run on a schedule of their own.
  ///
  /// @param faults must not block; the subject of each problem names its component
  public Registration watch(Supplier<List<Problem>> faults) {
    sources.add(faults);
    return () -> sources.remove(faults);
  }

  /// Returns one problem for each failed or stuck component, ordered by name. Never blocks.
  public List<Problem> faults() {
    var byName = new TreeMap<String, Problem>();
    Stream.concat(
            components.stream().flatMap(component -> component.fault().stream()),
            sources.stream().flatMap(source -> source.get().stream()))
        .forEach(fault -> byName.putIfAbsent(fault.subject(), fault));
    return List.copyOf(byName.values());
  }

  /// Returns the names of the supervised components.
  public List<String> names() {
    return components.stream().map(SupervisedComponent::name).toList();
  }

  /// Returns the pace of supervision.
  public Timing timing() {
    return timing;
  }

  /// Waits for threads that were asked to stop. An interrupt ends the wait and stays set.
  ///
  /// @param limitIfStuck applies while a component is stuck, because they may be waiting for it
  /// @return whether all have ended
  public boolean join(Collection<Thread> threads, Duration limit, Duration limitIfStuck) {
    long beganNanos = System.nanoTime();
    try {
      for (var thread : threads) {
        while (!thread.join(JOIN_STEP)) {
          long waitedNanos = System.nanoTime() - beganNanos;
          if (waitedNanos > limit.toNanos()
              || (waitedNanos > limitIfStuck.toNanos()
                  && components.stream().anyMatch(SupervisedComponent::isStuck))) {
            return false;
          }
        }
      }
      return true;
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      return false;
    }
  }

  /// Asks all components to stop, without waiting for them.
  @Override
  public void close() {
    components.forEach(SupervisedComponent::close);
  }

  private void logChanges() {
    var current =
        faults().stream()
            .collect(Collectors.toMap(Problem::subject, ComponentSupervisor::describe));
    current.forEach((name, reason) -> {
      if (!reason.equals(logged.get(name))) {
        LOG.log(Level.WARNING, reason);
      }
    });
    logged.keySet().stream()
        .filter(name -> !current.containsKey(name))
        .forEach(name -> LOG.log(Level.INFO, "{0} is no longer failing", name));
    logged = current;
  }
}
