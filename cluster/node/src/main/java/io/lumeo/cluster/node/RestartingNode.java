package io.lumeo.cluster.node;

import io.lumeo.block.StorageException;
import java.io.Closeable;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.nio.file.Files;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// A [Node] that outlasts a full disk. Ratis cannot go on with a log that it once failed to write,
/// and no node can start without a little room. So a node that fails while its data directory is
/// full is closed, and started again as soon as there is room. So is a datanode that [was put
/// back][RevertCheck], with the disks that were not. Any other failure is fatal.
///
/// Thread-safe.
public final class RestartingNode implements Closeable {
  private static final System.Logger LOG = System.getLogger(RestartingNode.class.getName());

  /// With less than this a disk counts as full.
  private static final long ROOM_BYTES = 4 << 20;

  private static final Duration LOOK_AGAIN = Duration.ofSeconds(1);

  private final Consumer<Throwable> onFatal;
  private final ScheduledThreadPoolExecutor restarts =
      new ScheduledThreadPoolExecutor(
          1,
          Thread.ofPlatform().daemon().name("restart").factory(),
          new ThreadPoolExecutor.DiscardPolicy());
  private volatile NodeConfiguration configuration;
  private @Nullable Node node;
  private boolean closed;

  private RestartingNode(NodeConfiguration configuration, Consumer<Throwable> onFatal) {
    this.configuration = configuration;
    this.onFatal = onFatal;
  }

  /// As [Node#start]; on a full disk it returns, and the node starts later.
  public static RestartingNode start(NodeConfiguration configuration, Consumer<Throwable> onFatal)
      throws IOException {
    var started = new RestartingNode(configuration, onFatal);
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
    // One failure brings others, also after the disk has room again.
    var failed = new AtomicBoolean();
    try {
      node =
          Node.start(
              configuration,
              failure -> {
                if (!failed.getAndSet(true) && !startsAgain(failure)) {
                  onFatal.accept(failure);
                }
              });
    } catch (IOException e) {
      if (!failed.getAndSet(true) && !waitsForRoom(e)) {
        throw e;
      }
    }
  }

  private boolean startsAgain(Throwable failure) {
    if (failure instanceof RevertCheck.Reverted) {
      LOG.log(Level.ERROR, "{0}; it starts again without that", failure.getMessage());
      restarts.execute(this::closeFailed);
      return true;
    }
    return waitsForRoom(failure);
  }

  private boolean waitsForRoom(Throwable failure) {
    if (!saysFull(failure) && hasRoom()) {
      return false;
    }
    LOG.log(
        Level.ERROR,
        "the disk of {0} is full ({1}); {2} waits, and goes on by itself when there is room",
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
        configuration = failed.configuration(); // with the disks that it has got meanwhile
      }
    } catch (IOException e) {
      LOG.log(Level.WARNING, e.getMessage());
    }
    lookAgain();
  }

  private void lookAgain() {
    var _ = restarts.schedule(this::startIfThereIsRoom, LOOK_AGAIN.toNanos(), TimeUnit.NANOSECONDS);
  }

  private synchronized void startIfThereIsRoom() {
    if (closed) {
      return;
    }
    if (!hasRoom()) {
      lookAgain();
      return;
    }
    try {
      startOrWait();
    } catch (IOException | RuntimeException e) {
      onFatal.accept(e);
    }
  }

  private static boolean saysFull(Throwable failure) {
    return Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
        .anyMatch(cause ->
            cause instanceof StorageException.OutOfSpace
                || String.valueOf(cause.getMessage()).contains("No space left"));
  }

  private boolean hasRoom() {
    try {
      return Files.getFileStore(configuration.dataDirectory()).getUsableSpace() >= ROOM_BYTES;
    } catch (IOException _) {
      return true; // it is not for lack of room, and a start says what is wrong with the directory
    }
  }
}
