package io.lumeo.tuning;

import io.lumeo.commands.CommandRunner;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.forecasts.TuningResult;
import io.lumeo.forecasts.TuningResults;
import io.lumeo.lvm.HostCommandRunner;
import io.lumeo.storage.StorageSystemException;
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
public final class Tuner {
  private static final String CHUNK_SIZE = "chunk-size";
  private static final String SNAPSHOT_COST = "snapshot-cost";
  private static final String LAYOUT = "layout";

  /// A random workload writes this share of its region, so that it ends on slow disks too.
  private static final int RANDOM_SHARE = 16;

  private static final long LEAST_METADATA_BYTES = 4 << 20;

  private static final long USUAL_CHUNK_BYTES = 64 << 10;

  /// LVM's metadata estimate per chunk.
  private static final int METADATA_BYTES_PER_CHUNK = 64;

  /// For rounding to extents.
  private static final long SLACK_BYTES = 32 << 20;

  private final HostCommandRunner host;
  private final Fio fio;
  private final TuningResults baseline;
  private final InstantSource clock;
  private final Consent consent;
  private final ProgressMonitor progress;

  /// @param commands of the host, with root's rights
  /// @param baseline where results are kept
  public Tuner(
      CommandRunner commands,
      TuningResults baseline,
      InstantSource clock,
      Consent consent,
      ProgressMonitor progress) {
    this.host = new HostCommandRunner(commands);
    this.fio = new Fio(host);
    this.baseline = baseline;
    this.clock = clock;
    this.consent = consent;
    this.progress = progress;
  }

  // --- leftovers

  /// Lists the scratch volumes, pools and volume groups left by earlier benchmarks.
  ///
  /// @throws StorageSystemException if an LVM command fails
  public List<String> leftovers() throws StorageSystemException {
    return Leftover.find(host).stream().map(Leftover::name).toList();
  }

  /// Removes the leftovers.
  ///
  /// @throws StorageSystemException if one is in use or an LVM command fails
  public void removeLeftovers() throws StorageSystemException {
    for (var leftover : Leftover.find(host)) {
      leftover.remove(host);
    }
  }

  private void begin() throws StorageSystemException {
    fio.check();
    var left = leftovers();
    if (left.isEmpty()) {
      return;
    }
    var what =
        "remove the leftovers of an earlier benchmark on %s: %s"
            .formatted(host.host(), String.join(", ", left));
    if (!consent.isGiven(what)) {
      throw new StorageSystemException.Busy(
          "an earlier benchmark left %s on %s, or is still running; remove them first"
              .formatted(String.join(", ", left), host.host()));
    }
    removeLeftovers();
  }

  private Study end(
      StudyRun study, String kind, Function<List<TuningResult>, List<Recommendation>> advice) {
    var results = study.results(host.host(), clock.instant());
    baseline.add(results);
    return new Study(kind, results, advice.apply(results));
  }

  /// Each round begins with another candidate, so that none always has the coldest disk.
  private static <T> List<T> rotated(List<T> candidates, int round) {
    var rotated = new ArrayList<>(candidates);
    Collections.rotate(rotated, -round);
    return rotated;
  }

  private static long metadataBytes(long poolBytes, long chunkBytes) {
    return Math.max(LEAST_METADATA_BYTES, poolBytes / chunkBytes * METADATA_BYTES_PER_CHUNK);
  }

  // --- chunk size

  /// Compares thin pools with different chunk sizes.
  ///
  /// @param chunkBytes the candidates: multiples of 64 KiB up to 1 GiB
  /// @throws StorageSystemException.Refused if a device is not empty
  /// @throws StorageSystemException.OutOfSpace if there is not enough free space
  /// @throws StorageSystemException.Cancelled if the user declines or cancels
  public Study chunkSize(Place place, List<Long> chunkBytes, Effort effort) throws StorageSystemException {
    checkChunks(chunkBytes);
    begin();
    long poolBytes = 3 * effort.regionBytes() + SLACK_BYTES;
    long smallest = chunkBytes.stream().min(Long::compare).orElseThrow();
    long needed = poolBytes + 2 * metadataBytes(poolBytes, smallest) + SLACK_BYTES;
    var study =
        new StudyRun(CHUNK_SIZE, fio, effort, progress, effort.rounds() * chunkBytes.size() * 5);
    try (var group = ScratchGroup.open(host, place, needed, consent)) {
      for (int round = 0; round < effort.rounds(); round++) {
        for (var chunk : rotated(chunkBytes, round)) {
          chunk(group, study, chunk, poolBytes, effort);
          group.clear();
        }
      }
    }
    return end(study, CHUNK_SIZE, ChunkSizeAdvice::of);
  }

  private static void checkChunks(List<Long> chunkBytes) throws StorageSystemException {
    if (chunkBytes.size() < 2
        || !chunkBytes.stream()
            .allMatch(chunk -> chunk > 0 && chunk % (64 << 10) == 0 && chunk <= 1 << 30)) {
      throw new StorageSystemException.Refused(
          "specify at least two chunk sizes, in multiples of 64 KiB up to 1 GiB");
    }
  }

  private void chunk(ScratchGroup group, StudyRun study, long chunk, long poolBytes, Effort effort)
      throws StorageSystemException {
    var with = Map.of("chunk", Words.chunk(chunk));
    long some = effort.regionBytes() / RANDOM_SHARE;
    var pool = group.pool(poolBytes, chunk, metadataBytes(poolBytes, chunk));

    var sparse = group.thin(pool, effort.regionBytes());
    var first = study.run(with, Workload.FIRST_WRITE_RANDOM, sparse, some);
    var written = Math.max(1, first.getOrDefault("done_bytes", 0.0));
    first.put("space_ratio", PoolUse.read(host, pool, chunk).dataBytes() / written);

    var whole = group.thin(pool, effort.regionBytes());
    study.run(with, Workload.FIRST_WRITE_SEQUENTIAL, whole);
    study.run(with, Workload.READ_RANDOM, whole, some);
    study.run(with, Workload.OVERWRITE_RANDOM, whole, some);
    group.thinSnapshot(whole);
    study.run(with, Workload.WRITE_AFTER_SNAPSHOT, whole, some);
  }

  // --- snapshot cost

  /// Measures random writes with zero, one and two snapshots of each kind.
  ///
  /// @throws StorageSystemException as [#chunkSize]
  public Study snapshotCost(Place place, Effort effort) throws StorageSystemException {
    begin();
    long region = effort.regionBytes();
    long store = region + region / 8 + SLACK_BYTES;
    long poolBytes = 4 * region + SLACK_BYTES;
    long metadata = metadataBytes(poolBytes, USUAL_CHUNK_BYTES);
    long needed = Math.max(region + 2 * store, poolBytes + 2 * metadata) + SLACK_BYTES;
    var study =
        new StudyRun(SNAPSHOT_COST, fio, effort, progress, effort.rounds() * 2 * (1 + 3 * 2));
    try (var group = ScratchGroup.open(host, place, needed, consent)) {
      for (int round = 0; round < effort.rounds(); round++) {
        var thick = group.linear(region);
        writes(study, "classic", thick, region, () -> group.classicSnapshot(thick, store));
        group.clear();
        var thin = group.thin(group.pool(poolBytes, USUAL_CHUNK_BYTES, metadata), region);
        writes(study, "thin", thin, region, () -> group.thinSnapshot(thin));
        group.clear();
      }
    }
    return end(study, SNAPSHOT_COST, SnapshotCostAdvice::of);
  }

  @FunctionalInterface
  private interface VolumeMaker {
    Scratch make() throws StorageSystemException;
  }

  /// Fills the volume first, so that provisioning does not affect the comparison.
  private static void writes(
      StudyRun study, String kind, Scratch volume, long region, VolumeMaker snapshot)
      throws StorageSystemException {
    long some = region / RANDOM_SHARE;
    study.run(Map.of("snapshot", kind, "snapshots", "0"), Workload.WRITE_SEQUENTIAL, volume);
    for (int snapshots = 0; snapshots <= 2; snapshots++) {
      if (snapshots > 0) {
        snapshot.make();
      }
      var with = Map.of("snapshot", kind, "snapshots", Integer.toString(snapshots));
      study.run(with, Workload.WRITE_AFTER_SNAPSHOT, volume, some);
      study.run(with, Workload.WRITE_AGAIN, volume, some);
    }
  }

  // --- layout

  /// Compares linear, striped and mirrored volumes as far as there are devices for them, a thin
  /// volume, and one whose pool has its metadata on a faster device.
  ///
  /// @throws StorageSystemException as [#chunkSize]
  public Study layout(Place place, Effort effort) throws StorageSystemException {
    begin();
    long region = effort.regionBytes();
    long needed = 2 * region + 3 * LEAST_METADATA_BYTES + 3 * SLACK_BYTES;
    try (var group = ScratchGroup.open(host, place, needed, consent)) {
      var layouts = layouts(group, region);
      var study = new StudyRun(LAYOUT, fio, effort, progress, effort.rounds() * layouts.size() * 4);
      for (int round = 0; round < effort.rounds(); round++) {
        for (var layout : rotated(layouts, round)) {
          layout(study, layout, region / RANDOM_SHARE);
          group.clear();
        }
      }
      return end(study, LAYOUT, LayoutAdvice::of);
    }
  }

  /// A way to lay out a volume.
  private record Layout(String name, VolumeMaker maker) {}

  private static List<Layout> layouts(ScratchGroup group, long region) {
    var layouts = new ArrayList<Layout>();
    layouts.add(new Layout("linear", () -> group.linear(region)));
    if (group.deviceCount() > 1) {
      layouts.add(new Layout("striped", () -> group.striped(region)));
      layouts.add(new Layout("mirrored", () -> group.mirrored(region)));
    }
    long chunk = USUAL_CHUNK_BYTES;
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

  private static void layout(StudyRun study, Layout layout, long some) throws StorageSystemException {
    var volume = layout.maker().make();
    var with = Map.of("layout", layout.name());
    study.run(with, Workload.WRITE_SEQUENTIAL, volume);
    study.run(with, Workload.READ_SEQUENTIAL, volume);
    study.run(with, Workload.OVERWRITE_RANDOM, volume, some);
    study.run(with, Workload.READ_RANDOM, volume, some);
  }
}
