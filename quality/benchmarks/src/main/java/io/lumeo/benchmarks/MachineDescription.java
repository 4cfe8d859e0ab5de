package io.lumeo.benchmarks;

import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/// Describes the hardware and software of a benchmark run.
final class MachineDescription {
  private static final Pattern MODEL = Pattern.compile("model name\\s*:\\s*(.*)");

  private MachineDescription() {}

  /// Describes the machine, followed by any options that change the benchmark or Lumeo's JVMs.
  static String text() throws IOException, InterruptedException {
    var items = new ArrayList<>(lines());
    ManagementFactory.getRuntimeMXBean().getInputArguments().stream()
        .filter(option -> option.startsWith("-D") && !option.contains("/"))
        .forEach(items::add);
    Optional.ofNullable(System.getenv("LUMEO_JAVA_OPTIONS")).ifPresent(items::add);
    return String.join("; ", items);
  }

  private static List<String> lines() throws IOException, InterruptedException {
    return List.of(
        "processor: %d × %s".formatted(Runtime.getRuntime().availableProcessors(), processor()),
        "memory: %,d MiB".formatted(ProcessStats.memory("/proc/meminfo", "MemTotal") >> 20),
        "kernel: Linux " + System.getProperty("os.version"),
        "Java: " + System.getProperty("java.vm.version"),
        "peers: %s, %s, %s"
            .formatted(
                firstLine("qemu-nbd", "--version"),
                firstLine("nbdkit", "--version"),
                firstLine("fio", "--version")));
  }

  private static String processor() throws IOException {
    var model = MODEL.matcher(Files.readString(Path.of("/proc/cpuinfo")));
    return model.find() ? model.group(1) : System.getProperty("os.arch");
  }

  private static String firstLine(String... command) throws IOException, InterruptedException {
    return BenchmarkSubprocess.run(command).lines().findFirst().orElse(command[0]);
  }
}
