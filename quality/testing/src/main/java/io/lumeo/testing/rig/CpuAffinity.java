package io.lumeo.testing.rig;

import io.lumeo.testing.ExternalTool;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// Pins each guest to one processor, the one with the fewest guests. Thread-safe.
///
/// A guest's kernel and its programs are processes that take turns at every system call. Waking
/// each other across processors nearly doubles what such a call costs.
final class CpuAffinity {
  private static final String ALLOWED = "Cpus_allowed:";
  private static final Map<Process, Integer> PINNED = new HashMap<>();

  private CpuAffinity() {}

  static synchronized Process startPinned(ProcessBuilder builder) throws IOException {
    PINNED.keySet().removeIf(process -> !process.isAlive());
    int cpu =
        Collections.min(
            allowed(), Comparator.comparingInt(one -> Collections.frequency(PINNED.values(), one)));
    var command = new ArrayList<>(builder.command());
    command.addAll(
        0, List.of(ExternalTool.find("taskset").toString(), "-c", Integer.toString(cpu)));
    var process = builder.command(command).start();
    PINNED.put(process, cpu);
    return process;
  }

  /// In random order, so that the first guests of several JVMs do not all share one.
  private static List<Integer> allowed() throws IOException {
    var mask =
        Files.readAllLines(Path.of("/proc/self/status")).stream()
            .filter(line -> line.startsWith(ALLOWED))
            .map(line -> line.substring(ALLOWED.length()).strip().replace(",", ""))
            .map(hex -> new BigInteger(hex, 16))
            .findFirst()
            .orElseThrow();
    var cpus = new ArrayList<Integer>();
    for (int cpu = 0; cpu < mask.bitLength(); cpu++) {
      if (mask.testBit(cpu)) {
        cpus.add(cpu);
      }
    }
    Collections.shuffle(cpus);
    return cpus;
  }
}
