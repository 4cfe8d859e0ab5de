package io.lumeo.benchmarks;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;

/// Reads the memory and CPU usage of processes from `/proc`.
public final class ProcessStats {
  private ProcessStats() {}

  /// The most a process has held resident since it started, in bytes.
  public static long peakResidentBytes(long pid) throws IOException {
    return memory("/proc/" + pid + "/status", "VmHWM");
  }

  /// What a process holds resident now, in bytes.
  public static long residentBytes(long pid) throws IOException {
    return memory("/proc/" + pid + "/status", "VmRSS");
  }

  /// Processor time.
  ///
  /// @param own of the process itself
  /// @param children of those it has started and that have ended, and theirs
  public record CpuTimes(Duration own, Duration children) {
    public CpuTimes minus(CpuTimes earlier) {
      return new CpuTimes(own.minus(earlier.own), children.minus(earlier.children));
    }
  }

  /// What a process has used since it started, to a hundredth of a second. From proc(5): the
  /// numbers follow the name, which is in parentheses and may hold any of them; times are in ticks,
  /// of which the kernel promises a hundred a second to whoever reads them.
  public static CpuTimes times(long pid) throws IOException {
    var stat = Files.readString(Path.of("/proc", Long.toString(pid), "stat"));
    var fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
    return new CpuTimes(ticks(fields[11], fields[12]), ticks(fields[13], fields[14]));
  }

  private static Duration ticks(String user, String system) {
    return Duration.ofMillis(10 * (Long.parseLong(user) + Long.parseLong(system)));
  }

  /// A `Name: 123 kB` line of a file in /proc, in bytes.
  static long memory(String file, String name) throws IOException {
    for (var line : Files.readAllLines(Path.of(file))) {
      if (line.startsWith(name + ":")) {
        return Long.parseLong(line.replaceAll("[^0-9]", "")) << 10;
      }
    }
    throw new IOException(file + " has no " + name);
  }
}
