package io.lumeo.state;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/// The writer's lock of a state file: a lock file next to it that holds the owner's pid. The kernel
/// drops the lock when that process ends, however it ends.
///
/// It locks two bytes. A would-be owner takes the second, or is refused. It then writes its pid and
/// takes the first, which others probe with a brief shared lock. So a probe blocks neither a new
/// owner nor other probes, and the pid is right whenever the first byte is locked.
final class StateDatabaseLock implements AutoCloseable {
  private static final int PROBE_BYTE = 0;
  private static final int OWNER_BYTE = 1;

  private final @Nullable FileChannel channel;

  private StateDatabaseLock(@Nullable FileChannel channel) {
    this.channel = channel;
  }

  static StateDatabaseLock none() {
    return new StateDatabaseLock(null);
  }

  static StateDatabaseLock acquire(Path state) throws StateDatabaseException {
    var file = lockFile(state);
    try {
      var channel =
          FileChannel.open(
              file, StandardOpenOption.CREATE, StandardOpenOption.READ, StandardOpenOption.WRITE);
      if (!tryLock(channel)) {
        channel.close();
        throw new StateDatabaseException(
            "%s is in use by process %s; stop that process, or use another state directory"
                .formatted(state, Files.readString(file).strip()));
      }
      channel.truncate(0);
      channel.write(
          ByteBuffer.wrap(
              Long.toString(ProcessHandle.current().pid()).getBytes(StandardCharsets.US_ASCII)),
          0);
      publish(channel);
      return new StateDatabaseLock(channel);
    } catch (StateDatabaseException e) {
      throw e;
    } catch (IOException e) {
      throw new StateDatabaseException(
          "cannot lock %s: %s; check that its directory exists and is writable"
              .formatted(file, e.getMessage()),
          e);
    }
  }

  private static boolean tryLock(FileChannel channel) throws IOException {
    try {
      return channel.tryLock(OWNER_BYTE, 1, false) != null;
    } catch (OverlappingFileLockException e) {
      return false; // the lock is held elsewhere in this process
    }
  }

  /// Waits only for probes in progress.
  private static void publish(FileChannel channel) throws IOException {
    for (var isPublished = false; !isPublished; ) {
      try {
        isPublished = channel.lock(PROBE_BYTE, 1, false).isValid();
      } catch (OverlappingFileLockException e) {
        Thread.onSpinWait(); // another thread of this process is probing
      }
    }
  }

  /// The pid of the process that owns the state file at `state`, if any.
  static OptionalLong holder(Path state) throws IOException {
    var file = lockFile(state);
    if (Files.notExists(file)) {
      return OptionalLong.empty();
    }
    try (var channel = FileChannel.open(file, StandardOpenOption.READ)) {
      if (isFree(channel)) {
        return OptionalLong.empty();
      }
      var text = Files.readString(file, StandardCharsets.US_ASCII).strip();
      return text.matches("[0-9]{1,18}")
          ? OptionalLong.of(Long.parseLong(text))
          : OptionalLong.empty();
    }
  }

  private static boolean isFree(FileChannel channel) throws IOException {
    try (var lock = channel.tryLock(PROBE_BYTE, 1, true)) {
      return lock != null;
    } catch (OverlappingFileLockException e) {
      return false; // held by this process
    }
  }

  private static Path lockFile(Path state) {
    return state.resolveSibling(state.getFileName() + ".lock");
  }

  @Override
  public void close() {
    if (channel != null) {
      try {
        channel.close();
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }
}
