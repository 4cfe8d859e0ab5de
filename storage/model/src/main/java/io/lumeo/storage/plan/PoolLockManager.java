package io.lumeo.storage.plan;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.Busy;
import io.lumeo.block.StorageException.Cancelled;
import io.lumeo.block.StorageException.CommandFailed;
import io.lumeo.block.TrustedDirectory;
import io.lumeo.common.RetryWindow;
import io.lumeo.common.text.HumanFormat;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.ReentrantLock;
import java.util.stream.Stream;

/// Manages the file locks that allow one writer per pool or volume group. Threads queue without a
/// limit; waiting for another process times out. The kernel releases a lock when its process exits.
/// The directory may belong to another user: see [TrustedDirectory].
///
/// Thread-safe.
public final class PoolLockManager {
  /// Most changes take a few seconds.
  private static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(30);

  private static final String SUFFIX = ".lock";

  private static final Duration POLL_INTERVAL = Duration.ofMillis(50);

  /// The files that this process has open. The kernel drops a process's lock when that closes any
  /// descriptor of the file, so none is opened twice.
  private static final Set<Path> OPEN_FILES = ConcurrentHashMap.newKeySet();

  private static final int MAX_PID_LENGTH = 20;

  private final Path directory;
  private final Duration timeout;
  private final Map<String, ReentrantLock> queues = new ConcurrentHashMap<>();

  /// Creates a manager that waits up to 30 seconds for another process.
  ///
  /// @param directory the directory of the lock files; created on first use
  public PoolLockManager(Path directory) {
    this(directory, DEFAULT_TIMEOUT);
  }

  /// @param timeout how long to wait for another process
  PoolLockManager(Path directory, Duration timeout) {
    this.directory = directory;
    this.timeout = timeout;
  }

  /// A held lock, released by closing it.
  public record HeldLock(ReentrantLock queue, FileChannel channel, Path file)
      implements AutoCloseable {
    @Override
    public void close() throws CommandFailed {
      try {
        channel.close();
      } catch (IOException e) {
        throw new CommandFailed("cannot release the lock: " + e.getMessage(), e);
      } finally {
        OPEN_FILES.remove(file);
        queue.unlock();
      }
    }
  }

  /// Acquires the lock, waiting if necessary.
  ///
  /// @param uuid the UUID of the pool or volume group
  /// @param description the locked object, for messages: `group vg`
  /// @throws Busy if another process still holds it after the timeout
  /// @throws Cancelled if the thread is interrupted while it waits
  /// @throws CommandFailed if the lock file cannot be opened
  public HeldLock acquire(String uuid, String description) throws StorageException {
    var queue = queues.computeIfAbsent(uuid, _ -> new ReentrantLock(true));
    try {
      queue.lockInterruptibly();
      try {
        return awaitFile(queue, uuid, description);
      } catch (StorageException | InterruptedException e) {
        queue.unlock();
        throw e;
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new Cancelled("interrupted while waiting for %s".formatted(description));
    }
  }

  private HeldLock awaitFile(ReentrantLock queue, String uuid, String description)
      throws StorageException, InterruptedException {
    var retry = new RetryWindow(timeout, POLL_INTERVAL);
    while (true) {
      try {
        return lockFile(queue, uuid, description);
      } catch (Busy elsewhere) {
        if (!retry.awaitNextAttempt()) {
          if (Thread.interrupted()) {
            throw new InterruptedException();
          }
          throw elsewhere;
        }
      }
    }
  }

  /// Acquires the lock without waiting.
  ///
  /// @return empty if another thread or process holds it
  /// @throws CommandFailed if the lock file cannot be opened
  public Optional<HeldLock> tryAcquire(String uuid, String description) throws StorageException {
    var queue = queues.computeIfAbsent(uuid, _ -> new ReentrantLock(true));
    if (!queue.tryLock()) {
      return Optional.empty();
    }
    try {
      return Optional.of(lockFile(queue, uuid, description));
    } catch (Busy elsewhere) {
      queue.unlock();
      return Optional.empty();
    } catch (StorageException e) {
      queue.unlock();
      throw e;
    }
  }

  /// Whether the calling thread holds the lock through this manager. Locks are not reentrant.
  public boolean isHeldByCurrentThread(String uuid) {
    var queue = queues.get(uuid);
    return queue != null && queue.isHeldByCurrentThread();
  }

  /// Deletes a lock that is never needed again. The caller must hold it.
  ///
  /// @throws CommandFailed if the lock file cannot be deleted
  public void delete(String uuid) throws CommandFailed {
    queues.remove(uuid);
    try (var trusted = TrustedDirectory.openOrCreateForOwner(directory)) {
      trusted.delete(uuid + SUFFIX);
    } catch (IOException e) {
      throw new CommandFailed("cannot delete the lock: " + e.getMessage(), e);
    }
  }

  /// The names of all locks, held or left by a killed process.
  ///
  /// @throws CommandFailed if the directory cannot be read
  public List<String> list() throws CommandFailed {
    try (var files = Files.exists(directory) ? Files.list(directory) : Stream.<Path>empty()) {
      return files
          .map(file -> file.getFileName().toString())
          .filter(name -> name.endsWith(SUFFIX))
          .map(name -> name.substring(0, name.length() - SUFFIX.length()))
          .toList();
    } catch (IOException e) {
      throw new CommandFailed("cannot list the locks: " + e.getMessage(), e);
    }
  }

  private HeldLock lockFile(ReentrantLock queue, String uuid, String description)
      throws StorageException {
    var name = uuid + SUFFIX;
    try (var trusted = TrustedDirectory.openOrCreateForOwner(directory)) {
      var file = directory.toRealPath().resolve(name);
      if (!OPEN_FILES.add(file)) {
        throw busy(description, Long.toString(ProcessHandle.current().pid()));
      }
      try {
        return new HeldLock(queue, lock(trusted.openLock(name), description), file);
      } catch (IOException | RuntimeException e) {
        OPEN_FILES.remove(file);
        throw e;
      }
    } catch (Busy e) {
      throw e;
    } catch (IOException e) {
      throw new CommandFailed(
          "cannot lock %s using %s: %s; check that the state directory exists and is writable"
              .formatted(description, directory.resolve(name), e.getMessage()),
          e);
    }
  }

  private static FileChannel lock(FileChannel channel, String description) throws IOException {
    try {
      if (!tryLock(channel)) {
        var holder = Channels.newInputStream(channel).readNBytes(MAX_PID_LENGTH);
        throw busy(description, HumanFormat.sanitize(new String(holder, US_ASCII).strip()));
      }
      var pid = Long.toString(ProcessHandle.current().pid());
      channel.truncate(0).write(ByteBuffer.wrap(pid.getBytes(US_ASCII)));
      return channel;
    } catch (IOException | RuntimeException e) {
      channel.close(); // otherwise the lock would be held until this process exits
      throw e;
    }
  }

  private static Busy busy(String description, String process) {
    return new Busy(
        "%s is being changed by process %s; wait until it has finished"
            .formatted(description, process));
  }

  private static boolean tryLock(FileChannel channel) throws IOException {
    try {
      return channel.tryLock() != null;
    } catch (OverlappingFileLockException e) {
      return false; // this process holds it through another path, such as a bind mount
    }
  }
}
