package io.lumeo.benchmarks.mounted;

import io.lumeo.benchmarks.BenchmarkProgressLog;
import io.lumeo.benchmarks.BenchmarkResult;
import io.lumeo.benchmarks.BenchmarkResult.Target;
import io.lumeo.benchmarks.BenchmarkSubprocess;
import io.lumeo.testing.rig.UserModeLinuxGuest;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;

/// Runs fio and pgbench on ext4 on a mounted volume: on this machine beside a plain loop file, and
/// in a guest with kernel NBD beside dm-thin. The commands are in `quality/benchmarks/mounted`.
/// Needs root.
public final class MountedVolumeBenchmark {
  private static final boolean SMOKE = Boolean.getBoolean("smoke");
  private static final int WARM_UP_ROUNDS = SMOKE ? 0 : 1;
  private static final int ROUNDS = SMOKE ? 1 : 3;
  private static final String SECONDS = SMOKE ? "1" : "2";
  private static final Target TARGET = new Target.AtLeast(0.7);

  private static final List<Workload> WORKLOADS =
      List.of(
          new Workload("write", "sequential write, new blocks", "%,.0f MiB/s"),
          new Workload("overwrite", "sequential write, mapped blocks", "%,.0f MiB/s"),
          new Workload("read", "sequential read", "%,.0f MiB/s"),
          new Workload("random-read", "4 KiB random read", "%,.0f/s"),
          new Workload("append", "4 KiB flushed append", "%,.0f/s"),
          new Workload("pgbench", "pgbench, 4 clients", "%,.0f/s"));

  private final Path script;
  private final Machine machine;
  private final Path ours;
  private final Path theirs;

  private record Workload(String step, String title, String format) {}

  private interface Machine {
    String run(List<String> command) throws IOException, InterruptedException;
  }

  private MountedVolumeBenchmark(Path root, Machine machine, Path directory) {
    this.script = root.resolve("quality/benchmarks/mounted");
    this.machine = machine;
    this.ours = directory.resolve("mounted-lumeo");
    this.theirs = directory.resolve("mounted-peer");
  }

  public static List<BenchmarkResult> run(Path root, Path scratch)
      throws IOException, InterruptedException {
    // PostgreSQL runs as its own user.
    Files.setPosixFilePermissions(scratch, PosixFilePermissions.fromString("rwx--x--x"));
    var onHost = new MountedVolumeBenchmark(root, BenchmarkSubprocess::run, scratch);
    var results = new ArrayList<>(onHost.compare("mounted, %s : loop file", "up", "loop"));
    results.addAll(inGuest(root, scratch));
    return results;
  }

  private static List<BenchmarkResult> inGuest(Path root, Path scratch)
      throws IOException, InterruptedException {
    var disks = List.of(disk(scratch, 4096), disk(scratch, 64), disk(scratch, 4096));
    try (var guest = UserModeLinuxGuest.boot(disks)) {
      guest.run("busybox", "ifconfig", "lo", "up").expectSuccess();
      guest.run("mkfs.ext4", "-q", "-E", "lazy_itable_init=0", guest.disk(0)).expectSuccess();
      guest.run("mount", guest.disk(0), "/mnt").expectSuccess();
      Machine machine = command -> guest.run(command.toArray()).expectSuccess().stdout();
      return new MountedVolumeBenchmark(root, machine, Path.of("/mnt"))
          .compare("mounted in a guest, %s : dm-thin", "up", "thin", guest.disk(1), guest.disk(2));
    }
  }

  private static Path disk(Path scratch, long sizeMib) throws IOException {
    var path = Files.createTempFile(scratch, "disk", "");
    try (var file = new RandomAccessFile(path.toFile(), "rw")) {
      file.setLength(sizeMib << 20);
    }
    return path;
  }

  private List<BenchmarkResult> compare(String titleFormat, String... peerSetup)
      throws IOException, InterruptedException {
    try {
      step(ours, "up", "lumeo");
      step(theirs, peerSetup);
      var results = new ArrayList<BenchmarkResult>();
      for (var workload : WORKLOADS) {
        results.add(measure(titleFormat.formatted(workload.title()), workload));
      }
      return results;
    } finally {
      step(theirs, "down");
      step(ours, "down");
    }
  }

  private BenchmarkResult measure(String title, Workload workload)
      throws IOException, InterruptedException {
    var ourRates = new ArrayList<Double>();
    var theirRates = new ArrayList<Double>();
    for (int round = -WARM_UP_ROUNDS; round < ROUNDS; round++) {
      double our = Double.parseDouble(step(ours, workload.step(), SECONDS));
      double their = Double.parseDouble(step(theirs, workload.step(), SECONDS));
      BenchmarkProgressLog.print("%-64s %,10.0f %,10.0f".formatted(title, our, their));
      if (round >= 0) {
        ourRates.add(our);
        theirRates.add(their);
      }
    }
    return BenchmarkResult.ratio(title, ourRates, theirRates, workload.format()::formatted, TARGET);
  }

  private String step(Path directory, String... arguments)
      throws IOException, InterruptedException {
    var command = new ArrayList<>(List.of(script.toString(), directory.toString()));
    command.addAll(List.of(arguments));
    return machine.run(command);
  }
}
