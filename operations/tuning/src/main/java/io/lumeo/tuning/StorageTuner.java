package io.lumeo.tuning;

import io.lumeo.block.StorageException;
import io.lumeo.commands.CommandRunner;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.forecasts.TuningResult;
import io.lumeo.forecasts.TuningResultStore;
import io.lumeo.lvm.HostCommandRunner;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/// Benchmarks a host's storage: creates scratch volumes, runs fio on them, and always removes them.
/// Results are stored in the baseline database.
///
/// Run one benchmark at a time per host, since two would interfere. Not thread-safe. Cancelling
/// through [ProgressMonitor] stops a benchmark after the current measurement.
public final class StorageTuner {
  private static final String CHUNK_SIZE = "chunk-size";
  private static final String SNAPSHOT_COST = "snapshot-cost";
  private static final String LAYOUT = "layout";

  private static final int MAX_SNAPSHOTS = 2;
  private static final long MIN_METADATA_BYTES = 4 << 20;

  private static final long DEFAULT_CHUNK_BYTES = 64 << 10;

  /// LVM's metadata estimate per chunk.
  private static final int METADATA_BYTES_PER_CHUNK = 64;

  /// For rounding to extents.
  private static final long SLACK_BYTES = 32 << 20;

  private final HostCommandRunner host;
  private final FioRunner fio;
  private final TuningResultStore baseline;
  private final InstantSource clock;
  private final ConfirmationPrompt consent;
  private final ProgressMonitor progress;

  /// @param commands of the host, with root's rights
  /// @param baseline where results are kept
  public StorageTuner(
      CommandRunner commands,
      TuningResultStore baseline,
      InstantSource clock,
      ConfirmationPrompt consent,
      ProgressMonitor progress) {
    this.host = new HostCommandRunner(commands);
    this.fio = new FioRunner(host);
    this.baseline = baseline;
    this.clock = clock;
    this.consent = consent;
    this.progress = progress;
  }

  // --- leftovers

  /// Lists the scratch volumes, pools and volume groups left by earlier benchmarks.
  public List<String> leftovers() throws StorageException {
    return ScratchResource.find(host).stream().map(ScratchResource::name).toList();
  }

  /// Removes the leftovers.
  ///
  /// @throws StorageException if one is in use or an LVM command fails
  public void removeLeftovers() throws StorageException {
    for (var leftover : ScratchResource.find(host)) {
      leftover.remove(host);
    }
  }

  private void begin() throws StorageException {
    fio.check();
    var left = leftovers();
    if (left.isEmpty()) {
      return;
    }
    var action =
        "remove the leftovers of an earlier benchmark on %s: %s"
            .formatted(host.host(), String.join(", ", left));
    if (!consent.confirm(action)) {
      throw new StorageException.Busy(
          "an earlier benchmark left %s on %s, or is still running; remove the leftovers first"
              .formatted(String.join(", ", left), host.host()));
    }
    removeLeftovers();
  }

  private TuningReport end(
      TuningBenchmarkRun benchmark,
      String kind,
      Function<List<TuningResult>, List<TuningVerdict>> advice) {
    var results = benchmark.results(host.host(), clock.instant());
    baseline.add(results);
    return TuningReport.of(kind, results, advice.apply(results));
  }

  /// Each round begins with another candidate, so that none always has the coldest disk.
  private static <T> List<T> rotated(List<T> candidates, int round) {
    var rotated = new ArrayList<>(candidates);
    Collections.rotate(rotated, -round);
    return rotated;
  }

  private static long metadataBytes(long poolBytes, long chunkBytes) {
    return Math.max(MIN_METADATA_BYTES, poolBytes / chunkBytes * METADATA_BYTES_PER_CHUNK);
  }

  // --- chunk size

  /// Compares thin pools with different chunk sizes.
  ///
  /// @param chunkBytes the candidates: multiples of 64 KiB up to 1 GiB
  /// @throws StorageException.Refused if a device is not empty
  /// @throws StorageException.OutOfSpace if there is not enough free space
  /// @throws StorageException.Cancelled if the user declines or cancels
  public TuningReport chunkSize(
      BenchmarkScratchLocation location, List<Long> chunkBytes, BenchmarkLimits limits)
      throws StorageException {
    checkChunks(chunkBytes);
    begin();
    long poolBytes = 3 * limits.regionBytes() + SLACK_BYTES;
    long smallest = chunkBytes.stream().min(Long::compare).orElseThrow();
    long needed = poolBytes + 2 * metadataBytes(poolBytes, smallest) + SLACK_BYTES;
    var benchmark =
        new TuningBenchmarkRun(
            CHUNK_SIZE, fio, limits, progress, limits.rounds() * chunkBytes.size() * 5);
    try (var group = ScratchVolumeGroup.open(host, location, needed, consent)) {
      for (int round = 0; round < limits.rounds(); round++) {
        for (var chunk : rotated(chunkBytes, round)) {
          chunk(group, benchmark, chunk, poolBytes, limits);
          group.clear();
        }
      }
    }
    return end(benchmark, CHUNK_SIZE, ChunkSizeAdvisor::recommend);
  }

  private static void checkChunks(List<Long> chunkBytes) throws StorageException {
    if (chunkBytes.size() < 2
        || !chunkBytes.stream()
            .allMatch(chunk -> chunk > 0 && chunk % (64 << 10) == 0 && chunk <= 1 << 30)) {
      throw new StorageException.Refused(
          "specify at least two chunk sizes, in multiples of 64 KiB up to 1 GiB");
    }
  }

  private void chunk(
      ScratchVolumeGroup group,
      TuningBenchmarkRun benchmark,
      long chunk,
      long poolBytes,
      BenchmarkLimits limits)
      throws StorageException {
    var parameters = Map.of("chunk", TuningResultFormatter.chunk(chunk));
    var region = benchmark.region();
    var pool = group.pool(poolBytes, chunk, metadataBytes(poolBytes, chunk));

    var sparse = group.thin(pool, limits.regionBytes());
    var first =
        benchmark.run(
            parameters, FioWorkload.FIRST_WRITE_RANDOM, sparse, region, region.randomBytes());
    double written = Math.max(1, TuningBenchmarkRun.doneBytes(first));
    first.put("space_ratio", ScratchPoolUsage.read(host, pool, chunk).dataBytes() / written);

    var whole = group.thin(pool, limits.regionBytes());
    var filled = benchmark.fill(parameters, FioWorkload.FIRST_WRITE_SEQUENTIAL, whole);
    benchmark.run(parameters, FioWorkload.READ_RANDOM, whole, filled, filled.randomBytes());
    benchmark.run(parameters, FioWorkload.OVERWRITE_RANDOM, whole, filled, filled.randomBytes());
    group.thinSnapshot(whole);
    benchmark.run(
        parameters, FioWorkload.WRITE_AFTER_SNAPSHOT, whole, filled, filled.randomBytes());
  }

  // --- snapshot cost

  /// Measures random writes with zero, one and two snapshots of each kind.
  ///
  /// @throws StorageException as [#chunkSize]
  public TuningReport snapshotCost(BenchmarkScratchLocation location, BenchmarkLimits limits)
      throws StorageException {
    begin();
    long region = limits.regionBytes();
    long store = region + region / 8 + SLACK_BYTES;
    long poolBytes = 4 * region + SLACK_BYTES;
    long metadata = metadataBytes(poolBytes, DEFAULT_CHUNK_BYTES);
    long needed = Math.max(region + 2 * store, poolBytes + 2 * metadata) + SLACK_BYTES;
    var benchmark =
        new TuningBenchmarkRun(
            SNAPSHOT_COST, fio, limits, progress, limits.rounds() * 2 * (1 + 3 * 2));
    try (var group = ScratchVolumeGroup.open(host, location, needed, consent)) {
      for (int round = 0; round < limits.rounds(); round++) {
        var thick = group.linear(region);
        writes(benchmark, "classic", thick, () -> group.classicSnapshot(thick, store));
        group.clear();
        var thin = group.thin(group.pool(poolBytes, DEFAULT_CHUNK_BYTES, metadata), region);
        writes(benchmark, "thin", thin, () -> group.thinSnapshot(thin));
        group.clear();
      }
    }
    return end(benchmark, SNAPSHOT_COST, SnapshotCostAdvisor::recommend);
  }

  @FunctionalInterface
  private interface VolumeFactory {
    ScratchVolume create() throws StorageException;
  }

  /// Fills the volume first, so that provisioning does not affect the comparison. Each number of
  /// snapshots has its own range, in which no earlier snapshot has a copy yet.
  private static void writes(
      TuningBenchmarkRun benchmark, String kind, ScratchVolume volume, VolumeFactory snapshot)
      throws StorageException {
    var filled =
        benchmark.fill(
            Map.of("snapshot", kind, "snapshots", "0"), FioWorkload.WRITE_SEQUENTIAL, volume);
    for (int snapshots = 0; snapshots <= MAX_SNAPSHOTS; snapshots++) {
      if (snapshots > 0) {
        snapshot.create();
      }
      var parameters = Map.of("snapshot", kind, "snapshots", Integer.toString(snapshots));
      var range = filled.part(snapshots, MAX_SNAPSHOTS + 1);
      var first =
          benchmark.run(
              parameters, FioWorkload.WRITE_AFTER_SNAPSHOT, volume, range, range.randomBytes());
      // Rewrites are faster, and would otherwise reach blocks that the time limit left unwritten.
      benchmark.run(
          parameters, FioWorkload.WRITE_AGAIN, volume, range, TuningBenchmarkRun.doneBytes(first));
    }
  }

  // --- layout

  /// Compares linear, striped and mirrored volumes as far as there are devices for them, a thin
  /// volume, and one whose pool has its metadata on a faster device.
  ///
  /// @throws StorageException as [#chunkSize]
  public TuningReport layout(BenchmarkScratchLocation location, BenchmarkLimits limits)
      throws StorageException {
    begin();
    long region = limits.regionBytes();
    long needed = 2 * region + 3 * MIN_METADATA_BYTES + 3 * SLACK_BYTES;
    try (var group = ScratchVolumeGroup.open(host, location, needed, consent)) {
      var layouts = layouts(group, region);
      var benchmark =
          new TuningBenchmarkRun(
              LAYOUT, fio, limits, progress, limits.rounds() * layouts.size() * 4);
      for (int round = 0; round < limits.rounds(); round++) {
        for (var layout : rotated(layouts, round)) {
          layout(benchmark, layout);
          group.clear();
        }
      }
      return end(benchmark, LAYOUT, VolumeLayoutAdvisor::of);
    }
  }

  /// A way to lay out a volume.
  private record Layout(String name, VolumeFactory factory) {}

  private static List<Layout> layouts(ScratchVolumeGroup group, long region) {
    var layouts = new ArrayList<Layout>();
    layouts.add(new Layout("linear", () -> group.linear(region)));
    if (group.deviceCount() > 1) {
      layouts.add(new Layout("striped", () -> group.striped(region)));
      layouts.add(new Layout("mirrored", () -> group.mirrored(region)));
    }
    long chunk = DEFAULT_CHUNK_BYTES;
    long poolBytes = region + SLACK_BYTES;
    long metadata = metadataBytes(poolBytes, chunk);
    layouts.add(
        new Layout("thin", () -> group.thin(group.pool(poolBytes, chunk, metadata), region)));
    if (group.hasFastDevice()) {
      layouts.add(
          new Layout(
              "thin-fast-metadata",
              () -> group.thin(group.poolWithFastMetadata(poolBytes, chunk, metadata), region)));
    }
    return layouts;
  }

  private static void layout(TuningBenchmarkRun benchmark, Layout layout) throws StorageException {
    var volume = layout.factory().create();
    var parameters = Map.of("layout", layout.name());
    var filled = benchmark.fill(parameters, FioWorkload.WRITE_SEQUENTIAL, volume);
    benchmark.run(parameters, FioWorkload.READ_SEQUENTIAL, volume, filled, filled.sizeBytes());
    benchmark.run(parameters, FioWorkload.OVERWRITE_RANDOM, volume, filled, filled.randomBytes());
    benchmark.run(parameters, FioWorkload.READ_RANDOM, volume, filled, filled.randomBytes());
  }
}
