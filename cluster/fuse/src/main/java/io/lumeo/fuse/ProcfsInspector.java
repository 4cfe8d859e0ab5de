package io.lumeo.fuse;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;

/// A [ProcessInspector] based on proc(5). It never accesses an open file itself, which would send a
/// request back to the mount.
final class ProcfsInspector implements ProcessInspector {
  private static final Path PROC = Path.of("/proc");

  private static final int ACCESS_MODE = 3;
  private static final int O_CLOEXEC = 0x8_0000;
  private static final int SIGNAL_BITS = 0x7f;
  private static final int SIGKILL = 9;

  /// A process that closes a file in `execve` holds a lock that parts of `/proc` wait for, while it
  /// waits for the mount.
  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  private final Executor threads;

  ProcfsInspector(Executor threads) {
    this.threads = threads;
  }

  @Override
  public int processOf(int thread) {
    return field(read(procDirectory(thread).resolve("status")), "Tgid")
        .map(Integer::parseInt)
        .orElse(0);
  }

  /// Only an exiting process has no memory, and it cannot be in `execve`. The last field of `stat`
  /// is its exit status in `waitpid` format.
  @Override
  public boolean isKilled(int thread) {
    if (field(read(procDirectory(thread).resolve("status")), "VmSize").isPresent()) {
      return false;
    }
    var stat = read(procDirectory(thread).resolve("stat")).strip();
    return !stat.isEmpty()
        && (Long.parseLong(stat.substring(stat.lastIndexOf(' ') + 1)) & SIGNAL_BITS) != 0;
  }

  /// The kernel turns a fatal signal into a pending `SIGKILL` for each thread.
  @Override
  public boolean hasFatalSignal(int thread) {
    return field(read(procDirectory(thread).resolve("status")), "SigPnd")
        .filter(mask -> new BigInteger(mask, 16).testBit(SIGKILL - 1))
        .isPresent();
  }

  @Override
  public boolean mayStillWrite(Set<Integer> processes, long inode) {
    return CompletableFuture.supplyAsync(() -> search(processes, inode), threads)
        .completeOnTimeout(true, TIMEOUT.toNanos(), TimeUnit.NANOSECONDS)
        .join();
  }

  /// Ignores the close-on-exec descriptors of descendants.
  private static boolean search(Set<Integer> processes, long inode) {
    var seen = new HashSet<>(processes);
    var waiting = new ArrayDeque<>(processes);
    while (!waiting.isEmpty()) {
      int process = waiting.remove();
      if (writes(process, inode, processes.contains(process) ? 0 : O_CLOEXEC)) {
        return true;
      }
      for (var task : list(procDirectory(process).resolve("task"))) {
        Pattern.compile("\\d+")
            .matcher(read(task.resolve("children")))
            .results()
            .map(child -> Integer.valueOf(child.group()))
            .filter(seen::add)
            .forEach(waiting::add);
      }
    }
    return false;
  }

  private static boolean writes(int process, long inode, int excludedFlags) {
    for (var descriptor : list(procDirectory(process).resolve("fdinfo"))) {
      var info = read(descriptor);
      if (field(info, "ino").equals(Optional.of(Long.toString(inode)))) {
        long flags = Long.parseLong(field(info, "flags").orElse("0"), 8);
        if ((flags & ACCESS_MODE) != 0 && (flags & excludedFlags) == 0) {
          return true;
        }
      }
    }
    return false;
  }

  private static Path procDirectory(int thread) {
    return PROC.resolve(Integer.toString(thread));
  }

  private static Optional<String> field(String text, String name) {
    return text.lines()
        .filter(line -> line.startsWith(name + ":"))
        .map(line -> line.substring(name.length() + 1).strip())
        .findFirst();
  }

  private static String read(Path file) {
    try {
      return Files.readString(file, ISO_8859_1);
    } catch (IOException _) {
      return ""; // exited or not visible
    }
  }

  private static List<Path> list(Path directory) {
    try (var entries = Files.list(directory)) {
      return entries.toList();
    } catch (IOException | UncheckedIOException _) {
      return List.of(); // exited or not visible
    }
  }
}
