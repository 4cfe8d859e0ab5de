package io.lumeo.storage.plan;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.lumeo.block.TrustedDirectory;
import io.lumeo.common.RetryWindow;
import io.lumeo.common.text.Words;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.StorageFailure.Busy;
import io.lumeo.storage.StorageFailure.Cancelled;
import io.lumeo.storage.StorageFailure.CommandFailed;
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

/// File locks that allow one writer per pool or volume group. Threads queue; another process is
/// awaited only for a limited time. The kernel drops a lock when its process ends, so none is left
/// behind. The directory may be another user's: see [TrustedDirectory].
///
/// Safe for use by several threads.
public final class ChangeLocks {
  /// Most changes take a few seconds.
  private static final Duration PATIENCE = Duration.ofSeconds(30);

  private static final String SUFFIX = ".lock";

  private static final Duration BETWEEN_LOOKS = Duration.ofMillis(50);

  /// The files that this process has open. The kernel drops a process's lock when that closes any
  /// descriptor of the file, so none is opened twice.
  private static final Set<Path> OPEN = ConcurrentHashMap.newKeySet();

  private static final int LONGEST_PID = 20;

  private final Path directory;
  private final Duration patience;
  private final Map<String, ReentrantLock> queues = new ConcurrentHashMap<>();

  /// Locks that are files of a directory. Another process is waited for for half a minute.
  ///
  /// @param directory where they are; made when it is first needed
  public ChangeLocks(Path directory) {
    this(directory, PATIENCE);
  }

  /// @param patience how long another process is waited for
  ChangeLocks(Path directory, Duration patience) {
    this.directory = directory;
    this.patience = patience;
  }

  /// A held lock, released by closing it.
  public record Held(ReentrantLock queue, FileChannel channel, Path file) implements AutoCloseable {
    @Override
    public void close() throws CommandFailed {
      try {
        channel.close();
      } catch (IOException e) {
        throw new CommandFailed("a lock could not be given up: " + e.getMessage(), e);
      } finally {
        OPEN.remove(file);
        queue.unlock();
      }
    }
  }

  /// Waits for the lock and takes it.
  ///
  /// @param uuid of the pool or group
  /// @param what it is, for people: `group vg`
  /// @throws Busy if another process goes on changing it
  /// @throws Cancelled if the thread is interrupted while it waits
  public Held take(String uuid, String what) throws StorageFailure {
    var queue = queues.computeIfAbsent(uuid, _ -> new ReentrantLock(true));
    try {
      queue.lockInterruptibly();
      try {
        return awaitFile(queue, uuid, what);
      } catch (StorageFailure | InterruptedException e) {
        queue.unlock();
        throw e;
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new Cancelled("interrupted while waiting for %s".formatted(what));
    }
  }

  private Held awaitFile(ReentrantLock queue, String uuid, String what)
      throws StorageFailure, InterruptedException {
    var waiting = new RetryWindow(patience, BETWEEN_LOOKS);
    while (true) {
      try {
        return lockFile(queue, uuid, what);
      } catch (Busy elsewhere) {
        if (!waiting.goesOn()) {
          if (Thread.interrupted()) {
            throw new InterruptedException();
          }
          throw elsewhere;
        }
      }
    }
  }

  /// The same without any waiting.
  ///
  /// @return nothing if anybody has it, here or in another process
  public Optional<Held> takeIfFree(String uuid, String what) throws StorageFailure {
    var queue = queues.computeIfAbsent(uuid, _ -> new ReentrantLock(true));
    if (!queue.tryLock()) {
      return Optional.empty();
    }
    try {
      return Optional.of(lockFile(queue, uuid, what));
    } catch (Busy elsewhere) {
      queue.unlock();
      return Optional.empty();
    } catch (StorageFailure e) {
      queue.unlock();
      throw e;
    }
  }

  /// Deletes a lock that is never needed again. The caller must hold it.
  public void forget(String uuid) throws CommandFailed {
    queues.remove(uuid);
    try (var trusted = TrustedDirectory.makeForOwner(directory)) {
      trusted.delete(uuid + SUFFIX);
    } catch (IOException e) {
      throw new CommandFailed("a lock could not be removed: " + e.getMessage(), e);
    }
  }

  /// The names of all locks, held or left by a killed process.
  public List<String> known() throws CommandFailed {
    try (var files = Files.exists(directory) ? Files.list(directory) : Stream.<Path>empty()) {
      return files
          .map(file -> file.getFileName().toString())
          .filter(name -> name.endsWith(SUFFIX))
          .map(name -> name.substring(0, name.length() - SUFFIX.length()))
          .toList();
    } catch (IOException e) {
      throw new CommandFailed("locks could not be looked for: " + e.getMessage(), e);
    }
  }

  private Held lockFile(ReentrantLock queue, String uuid, String what) throws StorageFailure {
    var name = uuid + SUFFIX;
    try (var trusted = TrustedDirectory.makeForOwner(directory)) {
      var file = directory.toRealPath().resolve(name);
      if (!OPEN.add(file)) {
        throw busy(what, Long.toString(ProcessHandle.current().pid()));
      }
      try {
        return new Held(queue, lock(trusted.openLock(name), what), file);
      } catch (Busy | IOException | RuntimeException e) {
        OPEN.remove(file);
        throw e;
      }
    } catch (IOException e) {
      throw new CommandFailed(
          "cannot lock %s by %s: %s; check that the state directory is there and writable"
              .formatted(what, directory.resolve(name), e.getMessage()),
          e);
    }
  }

  private static FileChannel lock(FileChannel channel, String what) throws IOException, Busy {
    try {
      if (!holds(channel)) {
        var holder = Channels.newInputStream(channel).readNBytes(LONGEST_PID);
        throw busy(what, Words.printable(new String(holder, US_ASCII).strip()));
      }
      var pid = Long.toString(ProcessHandle.current().pid());
      channel.truncate(0).write(ByteBuffer.wrap(pid.getBytes(US_ASCII)));
      return channel;
    } catch (Busy | IOException | RuntimeException e) {
      channel.close(); // open, it would hold the lock for as long as this process lives
      throw e;
    }
  }

  private static Busy busy(String what, String process) {
    return new Busy(
        "%s is being changed by process %s; wait until it has finished".formatted(what, process));
  }

  private static boolean holds(FileChannel channel) throws IOException {
    try {
      return channel.tryLock() != null;
    } catch (OverlappingFileLockException e) {
      return false; // this process has it by another path, such as a bind mount
    }
  }
}
