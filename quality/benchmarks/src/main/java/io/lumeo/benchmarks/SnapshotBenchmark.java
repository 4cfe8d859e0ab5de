package io.lumeo.benchmarks;

import io.lumeo.benchmarks.BenchmarkResult.Target;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.pools.NbdExportController;
import io.lumeo.pools.PoolConnector;
import io.lumeo.pools.PoolHandle;
import io.lumeo.pools.PoolStorageSystem;
import io.lumeo.storage.plan.Change;
import io.lumeo.thin.volume.ThinVolumeManager;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;

/// Measures the cost of a snapshot beyond a commit, by mapped size and number of snapshots. The
/// pool is on a tmpfs if possible, so that disk latency does not hide it.
final class SnapshotBenchmark {
  private static final int WARM_UP_ROUNDS = 200;
  private static final int ROUNDS = 200;
  private static final int FIRST_ID = 1_000_000;
  private static final int MANY = 10_000;

  private SnapshotBenchmark() {}

  static List<BenchmarkResult> run(Path scratch) throws IOException, InterruptedException {
    return List.of(
        measure(
            scratch, 1L << 30, 0, pool -> commits("a snapshot at 1 GiB mapped : a commit", pool)),
        measure(
            scratch, 1L << 40, 0, pool -> commits("a snapshot at 1 TiB mapped : a commit", pool)),
        measure(
            scratch,
            1L << 30,
            MANY,
            pool -> commits("a snapshot with 10,000 behind it : a commit", pool)),
        measure(
            scratch,
            1L << 30,
            0,
            pool -> plans("a snapshot by plan and apply : a direct one", pool)),
        measure(scratch, 1L << 30, MANY, pool -> plans("the same with 10,000 behind it", pool)));
  }

  @FunctionalInterface
  private interface Measurement {
    BenchmarkResult of(ThinVolumeManager volumes) throws IOException;
  }

  private static BenchmarkResult measure(
      Path scratch, long mappedBytes, int behind, Measurement measurement)
      throws IOException, InterruptedException {
    var shared = Path.of("/dev/shm");
    var directory =
        Files.createTempDirectory(Files.isWritable(shared) ? shared : scratch, "lumeo-snapshot");
    try (var volumes =
        ThinVolumeManager.open(SyntheticLargePool.create(directory, mappedBytes), null)) {
      if (behind > 0) {
        var origin = volumes.get(SyntheticLargePool.VOLUME).id();
        volumes.createSnapshots(
            IntStream.range(0, behind)
                .mapToObj(i -> new ThinVolumeManager.SnapshotRequest("s" + i, origin, Set.of()))
                .toList());
      }
      return measurement.of(volumes);
    } finally {
      DirectoryCleaner.delete(directory);
    }
  }

  /// Alternates a snapshot, which commits, with a transaction ID change, which is a bare commit.
  private static BenchmarkResult commits(String what, ThinVolumeManager volumes)
      throws IOException {
    var snapshots = new ArrayList<Double>();
    var commits = new ArrayList<Double>();
    for (int round = 0; round < WARM_UP_ROUNDS + ROUNDS; round++) {
      var snapshot = millis(volumes, "create_snap %d 0".formatted(FIRST_ID + round));
      var commit = millis(volumes, "set_transaction_id %d %d".formatted(round, round + 1));
      if (round >= WARM_UP_ROUNDS) {
        snapshots.add(snapshot);
        commits.add(commit);
      }
    }
    return figure(what, Medians.median(snapshots), Medians.median(commits), new Target.AtMost(1));
  }

  /// Alternates a snapshot planned and applied through [PoolStorageSystem] with one taken directly.
  /// Both are then deleted, because planning cost grows with the number of volumes.
  private static BenchmarkResult plans(String what, ThinVolumeManager volumes) throws IOException {
    var direct = new PoolHandle(volumes, NbdExportController.NONE).nonClosingView();
    var state = volumes.files().metadata().resolveSibling("state");
    var system =
        new PoolStorageSystem(
            "pool", new DirectPoolAccess(direct), state, InstantSource.system(), new Random(1));
    var origin = volumes.uuid(volumes.get(SyntheticLargePool.VOLUME));
    var change = new Change.CreateSnapshot(origin, "planned", null, true, true, new TreeSet<>());
    var planned = new ArrayList<Double>();
    var asked = new ArrayList<Double>();
    for (int round = 0; round < WARM_UP_ROUNDS + ROUNDS; round++) {
      var began = System.nanoTime();
      system.apply(system.plan(change), ProgressMonitor.none());
      var between = System.nanoTime();
      volumes.createSnapshot("direct", SyntheticLargePool.VOLUME, Set.of());
      if (round >= WARM_UP_ROUNDS) {
        asked.add((System.nanoTime() - between) / 1e6);
        planned.add((between - began) / 1e6);
      }
      volumes.delete("planned", io.lumeo.thin.PoolProgressMonitor.NONE);
      volumes.delete("direct", io.lumeo.thin.PoolProgressMonitor.NONE);
    }
    return figure(what, Medians.median(planned), Medians.median(asked), new Target.None());
  }

  private record DirectPoolAccess(PoolHandle pool) implements PoolConnector {
    @Override
    public PoolHandle connect() {
      return pool;
    }

    @Override
    public List<String> options() {
      return List.of();
    }
  }

  private static BenchmarkResult figure(
      String what, double snapshot, double commit, Target target) {
    BenchmarkProgressLog.print("%-48s %.3f ms beside %.3f ms".formatted(what, snapshot, commit));
    return new BenchmarkResult(
        what,
        "%.3f ms beside %.3f ms".formatted(snapshot, commit),
        snapshot - commit,
        " ms more",
        target);
  }

  private static double millis(ThinVolumeManager volumes, String message) throws IOException {
    var began = System.nanoTime();
    volumes.message(message);
    return (System.nanoTime() - began) / 1e6;
  }
}
