package io.lumeo.benchmarks;

import java.io.IOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;

/// Reads the memory, CPU and disk usage of processes from `/proc`.
public final class ProcessStats {
  private ProcessStats() {}

  /// Returns the peak resident set size of a process, in bytes.
  public static long peakResidentBytes(long pid) throws IOException {
    return memory("/proc/" + pid + "/status", "VmHWM");
  }

  /// Returns the current resident set size of a process, in bytes.
  public static long residentBytes(long pid) throws IOException {
    return memory("/proc/" + pid + "/status", "VmRSS");
  }

  /// Returns the bytes that a process has written to disks, directly or by dirtying the page cache.
  public static long writtenBytes(long pid) throws IOException {
    return number("/proc/" + pid + "/io", "write_bytes");
  }

  /// CPU times.
  ///
  /// @param own the time of the process itself
  /// @param children the time of its terminated descendants
  public record CpuTimes(Duration own, Duration children) {
    public CpuTimes minus(CpuTimes earlier) {
      return new CpuTimes(own.minus(earlier.own), children.minus(earlier.children));
    }
  }

  /// Returns the CPU time of a process, with 10 ms resolution. According to proc(5), the numbers
  /// follow the parenthesized name, which may itself contain parentheses. Times are in ticks of
  /// 1/100 second.
  public static CpuTimes times(long pid) throws IOException {
    return times(Files.readString(Path.of("/proc", Long.toString(pid), "stat")));
  }

  /// Returns the CPU time of HotSpot's compiler threads in a process, which need not be a JVM.
  public static Duration compilerTime(long pid) {
    var total = Duration.ZERO;
    try (var threads = Files.newDirectoryStream(Path.of("/proc", Long.toString(pid), "task"))) {
      for (var thread : threads) {
        total = total.plus(compilerTime(thread));
      }
    } catch (IOException | DirectoryIteratorException _) {
      // The process has exited, so it compiles nothing.
    }
    return total;
  }

  private static Duration compilerTime(Path thread) {
    try {
      var stat = Files.readString(thread.resolve("stat"));
      return stat.contains(" CompilerThre)") ? times(stat).own() : Duration.ZERO;
    } catch (IOException _) {
      return Duration.ZERO; // the thread has exited
    }
  }

  private static CpuTimes times(String stat) {
    var fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
    return new CpuTimes(ticks(fields[11], fields[12]), ticks(fields[13], fields[14]));
  }

  private static Duration ticks(String user, String system) {
    return Duration.ofMillis(10 * (Long.parseLong(user) + Long.parseLong(system)));
  }

  /// A `Name: 123 kB` line of a file in /proc, in bytes.
  static long memory(String file, String name) throws IOException {
    return number(file, name) << 10;
  }

  private static long number(String file, String name) throws IOException {
    for (var line : Files.readAllLines(Path.of(file))) {
      if (line.startsWith(name + ":")) {
        return Long.parseLong(line.replaceAll("[^0-9]", ""));
      }
    }
    throw new IOException(file + " has no " + name);
  }
}
