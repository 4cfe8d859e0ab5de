package io.lumeo.state;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.HashMap;
import java.util.Map;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/// The writer's lock of a state file: a lock file next to it that holds the owner's pid. The kernel
/// drops the lock when that process ends, however it ends.
///
/// It locks two bytes. A would-be owner takes the second, or is refused. It then writes its pid and
/// takes the first, which others probe with a brief shared lock. So a probe blocks neither a new
/// owner nor other probes, and the pid is right whenever the first byte is locked.
///
/// Closing any descriptor of a file drops all of the process's POSIX locks on it, so the owner
/// never opens the lock file a second time.
final class StateDatabaseLock implements AutoCloseable {
  private static final int PROBE_BYTE = 0;
  private static final int OWNER_BYTE = 1;

  /// The lock files that this process owns, by inode. Guarded by the class.
  private static final Map<Object, FileChannel> OWNED = new HashMap<>();

  private final @Nullable FileChannel channel;

  private StateDatabaseLock(@Nullable FileChannel channel) {
    this.channel = channel;
  }

  static StateDatabaseLock none() {
    return new StateDatabaseLock(null);
  }

  static synchronized StateDatabaseLock acquire(Path state) throws StateDatabaseException {
    var file = lockFile(state);
    var pid = Long.toString(ProcessHandle.current().pid());
    try {
      if (isOwned(file)) {
        throw inUse(state, pid);
      }
      var channel =
          FileChannel.open(
              file, StandardOpenOption.CREATE, StandardOpenOption.READ, StandardOpenOption.WRITE);
      try {
        if (channel.tryLock(OWNER_BYTE, 1, false) == null) {
          throw inUse(state, Files.readString(file).strip());
        }
        channel.truncate(0);
        channel.write(ByteBuffer.wrap(pid.getBytes(StandardCharsets.US_ASCII)), 0);
        var _ = channel.lock(PROBE_BYTE, 1, false); // waits only for probes in progress
        OWNED.put(inodeOf(file), channel);
      } catch (IOException e) {
        channel.close();
        throw e;
      }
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

  private static StateDatabaseException inUse(Path state, String pid) {
    return new StateDatabaseException(
        "%s is in use by process %s; stop that process, or use another state directory"
            .formatted(state, pid));
  }

  /// The pid of the process that owns the state file at `state`, if any.
  static synchronized OptionalLong holder(Path state) throws IOException {
    var file = lockFile(state);
    if (Files.notExists(file)) {
      return OptionalLong.empty();
    }
    if (isOwned(file)) {
      return OptionalLong.of(ProcessHandle.current().pid());
    }
    try (var channel = FileChannel.open(file, StandardOpenOption.READ);
        var probe = channel.tryLock(PROBE_BYTE, 1, true)) {
      if (probe != null) {
        return OptionalLong.empty();
      }
      var text = Files.readString(file, StandardCharsets.US_ASCII).strip();
      return text.matches("[0-9]{1,18}")
          ? OptionalLong.of(Long.parseLong(text))
          : OptionalLong.empty();
    }
  }

  private static boolean isOwned(Path file) throws IOException {
    return Files.exists(file) && OWNED.containsKey(inodeOf(file));
  }

  private static Object inodeOf(Path file) throws IOException {
    return Files.readAttributes(file, BasicFileAttributes.class).fileKey();
  }

  private static Path lockFile(Path state) {
    return state.resolveSibling(state.getFileName() + ".lock");
  }

  @Override
  public void close() {
    if (channel == null) {
      return;
    }
    synchronized (StateDatabaseLock.class) {
      OWNED.values().remove(channel);
      try {
        channel.close();
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }
}
