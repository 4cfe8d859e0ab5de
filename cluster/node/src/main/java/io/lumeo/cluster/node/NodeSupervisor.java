package io.lumeo.cluster.node;

import io.lumeo.block.StorageException;
import io.lumeo.common.supervisor.ComponentSupervisor;
import java.io.Closeable;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Runs a [ClusterNode] and restarts it after recoverable failures. Ratis cannot continue after a
/// failed log write, and every node needs some free space to start, so a node that fails on a full
/// disk is closed and restarted once space is available. A datanode with [rolled-back
/// disks][DiskRollbackGuard] is restarted without them. Any other failure is fatal.
///
/// Thread-safe.
public final class NodeSupervisor implements Closeable {
  private static final System.Logger LOG = System.getLogger(NodeSupervisor.class.getName());

  /// With less than this a disk counts as full.
  private static final long MIN_FREE_BYTES = 4 << 20;

  private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);

  private final Consumer<Throwable> onFatal;
  private final @Nullable ComponentSupervisor components;
  private final ScheduledThreadPoolExecutor restarts =
      new ScheduledThreadPoolExecutor(
          1,
          Thread.ofPlatform().daemon().name("restart").factory(),
          new ThreadPoolExecutor.DiscardPolicy());
  private volatile NodeConfiguration configuration;
  private @Nullable ClusterNode node;
  private boolean closed;

  private NodeSupervisor(
      NodeConfiguration configuration,
      Consumer<Throwable> onFatal,
      @Nullable ComponentSupervisor components) {
    this.components = components;
    this.configuration = configuration;
    this.onFatal = onFatal;
  }

  /// Starts a node like [ClusterNode#start]. If the disk is full, it returns and starts the node
  /// later.
  ///
  /// @throws IOException if the node fails to start for another reason
  public static NodeSupervisor start(NodeConfiguration configuration, Consumer<Throwable> onFatal)
      throws IOException {
    return start(configuration, onFatal, null);
  }

  /// Starts a node whose components run beside those of its process, and share one list of faults.
  ///
  /// @param components stays open when the node stops; null if the process has none
  /// @throws IOException if the node fails to start for another reason than a full disk
  public static NodeSupervisor start(
      NodeConfiguration configuration,
      Consumer<Throwable> onFatal,
      @Nullable ComponentSupervisor components)
      throws IOException {
    var started = new NodeSupervisor(configuration, onFatal, components);
    started.startOrWait();
    return started;
  }

  @Override
  public synchronized void close() throws IOException {
    closed = true;
    restarts.shutdown();
    if (node != null) {
      node.close();
    }
  }

  private synchronized void startOrWait() throws IOException {
    // One failure triggers others, even after space is freed.
    var failed = new AtomicBoolean();
    try {
      node =
          ClusterNode.start(
              configuration,
              failure -> {
                if (!failed.getAndSet(true) && !tryRestart(failure)) {
                  onFatal.accept(failure);
                }
              },
              components);
    } catch (IOException e) {
      if (!failed.getAndSet(true) && !restartIfDiskFull(e)) {
        throw e;
      }
    }
  }

  private boolean tryRestart(Throwable failure) {
    if (failure instanceof DiskRollbackGuard.DiskRolledBackException) {
      LOG.log(Level.ERROR, "{0}; restarting without the affected disks", failure.getMessage());
      restarts.execute(this::closeFailed);
      return true;
    }
    return restartIfDiskFull(failure);
  }

  private boolean restartIfDiskFull(Throwable failure) {
    if (!isOutOfSpace(failure) && hasFreeSpace()) {
      return false;
    }
    LOG.log(
        Level.ERROR,
        "the disk of {0} is full ({1}); {2} will restart automatically when space is available",
        configuration.dataDirectory(),
        failure.getMessage(),
        configuration.id());
    restarts.execute(this::closeFailed);
    return true;
  }

  private synchronized void closeFailed() {
    try (var failed = node) {
      node = null;
      if (failed != null) {
        configuration = failed.configuration(); // includes disks added at runtime
      }
    } catch (IOException e) {
      LOG.log(Level.WARNING, e.getMessage());
    }
    scheduleRetry();
  }

  private void scheduleRetry() {
    var _ =
        restarts.schedule(
            this::startIfSpaceAvailable, POLL_INTERVAL.toNanos(), TimeUnit.NANOSECONDS);
  }

  private synchronized void startIfSpaceAvailable() {
    if (closed) {
      return;
    }
    if (!hasFreeSpace()) {
      scheduleRetry();
      return;
    }
    try {
      startOrWait();
    } catch (IOException | RuntimeException e) {
      onFatal.accept(e);
    }
  }

  /// The JDK does not report `errno`, so a generic I/O error counts if the file system is full.
  private boolean isOutOfSpace(Throwable failure) {
    return Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
        .anyMatch(cause ->
            cause instanceof StorageException.OutOfSpace
                || (cause.getCause() == null
                    && (cause.getClass() == IOException.class
                        || cause.getClass() == FileSystemException.class)
                    && !hasFreeSpace()));
  }

  /// A master's Raft directory may have its own disk.
  private boolean hasFreeSpace() {
    return hasFreeSpace(configuration.dataDirectory())
        && hasFreeSpace(configuration.raftDirectory());
  }

  private static boolean hasFreeSpace(Path directory) {
    try {
      return Files.getFileStore(directory).getUsableSpace() >= MIN_FREE_BYTES;
    } catch (IOException _) {
      return true; // not a space problem; the start will report the real error
    }
  }
}
