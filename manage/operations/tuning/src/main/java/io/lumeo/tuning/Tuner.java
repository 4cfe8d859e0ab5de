package io.lumeo.tuning;

import io.lumeo.commands.Commands;
import io.lumeo.forecasts.TuningResult;
import io.lumeo.forecasts.TuningResults;
import io.lumeo.lvm.HostCommands;
import io.lumeo.storage.Progress;
import io.lumeo.storage.StorageFailure;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/// Benchmarks a host's storage: creates scratch volumes, runs fio on them, and always removes them.
/// What was measured is kept in the baseline database.
///
/// One study at a time on a host: two would measure each other. Used by one thread; a [Progress]
/// that says so stops a study after the measurement that is under way.
public final class Tuner {
  private static final String CHUNK_SIZE = "chunk-size";
  private static final String SNAPSHOT_COST = "snapshot-cost";
  private static final String LAYOUT = "layout";

  /// A random workload writes this share of its region, so that it ends on slow disks too.
  private static final int RANDOM_SHARE = 16;

  private static final long LEAST_METADATA_BYTES = 4 << 20;

  /// What LVM plans per chunk of a pool.
  private static final int METADATA_BYTES_PER_CHUNK = 64;

  /// For rounding to extents.
  private static final long SLACK_BYTES = 32 << 20;

  private final HostCommands host;
  private final Fio fio;
  private final TuningResults baseline;
  private final InstantSource clock;
  private final Consent consent;
  private final Progress progress;

  /// @param commands of the host, with root's rights
  /// @param baseline where results are kept
  public Tuner(
      Commands commands,
      TuningResults baseline,
      InstantSource clock,
      Consent consent,
      Progress progress) {
    this.host = new HostCommands(commands);
    this.fio = new Fio(host);
    this.baseline = baseline;
    this.clock = clock;
    this.consent = consent;
    this.progress = progress;
  }

  // --- what a killed study left

  /// What studies have left on the host, by name: scratch volumes, pools and groups.
  public List<String> leftovers() throws StorageFailure {
    return Leftover.find(host).stream().map(Leftover::name).toList();
  }

  /// Removes it; refused by LVM for what is in use.
  public void removeLeftovers() throws StorageFailure {
    for (var leftover : Leftover.find(host)) {
      leftover.remove(host);
    }
  }

  private void begin() throws StorageFailure {
    fio.check();
    var left = leftovers();
    if (left.isEmpty()) {
      return;
    }
    var what =
        "remove what an earlier study left on %s: %s"
            .formatted(host.host(), String.join(", ", left));
    if (!consent.isGiven(what)) {
      throw new StorageFailure.Busy(
          "an earlier study has left %s on %s, or is still running; let them be removed first"
              .formatted(String.join(", ", left), host.host()));
    }
    removeLeftovers();
  }

  private Study end(StudyRun studyRun, String kind, Advice advice) {
    var results = studyRun.results(host.host(), clock.instant());
    baseline.add(results);
    return new Study(kind, results, advice.of(results));
  }

  @FunctionalInterface
  private interface Advice {
    List<Recommendation> of(List<TuningResult> results);
  }

  private static SortedMap<String, String> parameters(String name, String value) {
    var parameters = new TreeMap<String, String>();
    parameters.put(name, value);
    return parameters;
  }

  /// Each round begins with another candidate, so that none always has the coldest disk.
  private static <T> List<T> rotated(List<T> candidates, int round) {
    var rotated = new ArrayList<>(candidates.subList(round % candidates.size(), candidates.size()));
    rotated.addAll(candidates.subList(0, round % candidates.size()));
    return rotated;
  }

  private static long metadataBytes(long poolBytes, long chunkBytes) {
    return Math.max(LEAST_METADATA_BYTES, poolBytes / chunkBytes * METADATA_BYTES_PER_CHUNK);
  }

  // --- which chunks

  /// Compares thin pools with chunks of different sizes.
  ///
  /// @param chunkBytes the candidates: multiples of 64 KiB up to 1 GiB
  /// @throws StorageFailure.Refused if a device is not empty
  /// @throws StorageFailure.OutOfSpace if there is not enough room
  /// @throws StorageFailure.Cancelled if nobody agreed, or somebody stopped it
  public Study chunkSize(Place place, List<Long> chunkBytes, Effort effort) throws StorageFailure {
    checkChunks(chunkBytes);
    begin();
    long poolBytes = 3 * effort.regionBytes() + SLACK_BYTES;
    long smallest = chunkBytes.stream().min(Long::compare).orElseThrow();
    long needed = poolBytes + 2 * metadataBytes(poolBytes, smallest) + SLACK_BYTES;
    var studyRun =
        new StudyRun(CHUNK_SIZE, fio, effort, progress, effort.rounds() * chunkBytes.size() * 5);
    try (var scratchGroup = ScratchGroup.open(host, place, needed, consent)) {
      for (int round = 0; round < effort.rounds(); round++) {
        for (var chunk : rotated(chunkBytes, round)) {
          chunk(scratchGroup, studyRun, chunk, poolBytes, effort);
          scratchGroup.clear();
        }
      }
    }
    return end(studyRun, CHUNK_SIZE, ChunkSizeAdvice::of);
  }

  private static void checkChunks(List<Long> chunkBytes) throws StorageFailure {
    if (chunkBytes.size() < 2
        || !chunkBytes.stream()
            .allMatch(chunk -> chunk > 0 && chunk % (64 << 10) == 0 && chunk <= 1 << 30)) {
      throw new StorageFailure.Refused(
          "chunks are multiples of 64 KiB up to 1 GiB, and there are two or more to compare");
    }
  }

  private void chunk(
      ScratchGroup scratchGroup, StudyRun studyRun, long chunk, long poolBytes, Effort effort)
      throws StorageFailure {
    var with = parameters("chunk", Words.chunk(chunk));
    long some = effort.regionBytes() / RANDOM_SHARE;
    var pool = scratchGroup.pool(poolBytes, chunk, metadataBytes(poolBytes, chunk));

    var sparse = scratchGroup.thin(pool, effort.regionBytes());
    var first = studyRun.run(with, Workload.FIRST_WRITE_RANDOM, sparse, some);
    var written = Math.max(1, first.getOrDefault("done_bytes", 0.0));
    first.put("space_ratio", PoolUse.read(host, pool, chunk).dataBytes() / written);

    var whole = scratchGroup.thin(pool, effort.regionBytes());
    studyRun.run(with, Workload.FIRST_WRITE_SEQUENTIAL, whole);
    studyRun.run(with, Workload.READ_RANDOM, whole, some);
    studyRun.run(with, Workload.OVERWRITE_RANDOM, whole, some);
    scratchGroup.thinSnapshot(whole);
    studyRun.run(with, Workload.WRITE_AFTER_SNAPSHOT, whole, some);
  }

  // --- what snapshots cost

  /// Measures what snapshots of both kinds cost the random writes of a volume: none, one, two.
  ///
  /// @throws StorageFailure as [#chunkSize]
  public Study snapshotCost(Place place, Effort effort) throws StorageFailure {
    begin();
    long region = effort.regionBytes();
    long store = region + region / 8 + SLACK_BYTES;
    long poolBytes = 4 * region + SLACK_BYTES;
    long needed =
        Math.max(region + 2 * store, poolBytes + 2 * metadataBytes(poolBytes, 64 << 10))
            + SLACK_BYTES;
    var studyRun =
        new StudyRun(SNAPSHOT_COST, fio, effort, progress, effort.rounds() * 2 * (1 + 3 * 2));
    try (var scratchGroup = ScratchGroup.open(host, place, needed, consent)) {
      for (int round = 0; round < effort.rounds(); round++) {
        thickWithSnapshots(scratchGroup, studyRun, region, store);
        scratchGroup.clear();
        thinWithSnapshots(scratchGroup, studyRun, region, poolBytes);
        scratchGroup.clear();
      }
    }
    return end(studyRun, SNAPSHOT_COST, SnapshotCostAdvice::of);
  }

  private static void thickWithSnapshots(
      ScratchGroup scratchGroup, StudyRun studyRun, long region, long store) throws StorageFailure {
    var volume = scratchGroup.linear(region);
    writes(studyRun, "classic", volume, region, () -> scratchGroup.classicSnapshot(volume, store));
  }

  private static void thinWithSnapshots(
      ScratchGroup scratchGroup, StudyRun studyRun, long region, long poolBytes)
      throws StorageFailure {
    long chunk = 64 << 10;
    var volume =
        scratchGroup.thin(
            scratchGroup.pool(poolBytes, chunk, metadataBytes(poolBytes, chunk)), region);
    writes(studyRun, "thin", volume, region, () -> scratchGroup.thinSnapshot(volume));
  }

  @FunctionalInterface
  private interface SnapshotMaker {
    Scratch make() throws StorageFailure;
  }

  /// The volume is written to once before, so that no first write is among what is compared.
  private static void writes(
      StudyRun studyRun, String kind, Scratch volume, long region, SnapshotMaker snapshot)
      throws StorageFailure {
    long some = region / RANDOM_SHARE;
    var with = parameters("snapshot", kind);
    with.put("snapshots", "0");
    studyRun.run(with, Workload.WRITE_SEQUENTIAL, volume);
    for (int snapshots = 0; snapshots <= 2; snapshots++) {
      if (snapshots > 0) {
        snapshot.make();
      }
      with.put("snapshots", Integer.toString(snapshots));
      studyRun.run(with, Workload.WRITE_AFTER_SNAPSHOT, volume, some);
      studyRun.run(with, Workload.WRITE_AGAIN, volume, some);
    }
  }

  // --- which layout

  /// Compares linear, striped and mirrored volumes as far as there are devices for them, a thin
  /// volume, and one whose pool has its metadata on a faster device.
  ///
  /// @throws StorageFailure as [#chunkSize]
  public Study layout(Place place, Effort effort) throws StorageFailure {
    begin();
    long region = effort.regionBytes();
    long needed = 2 * region + 3 * LEAST_METADATA_BYTES + 3 * SLACK_BYTES;
    try (var scratchGroup = ScratchGroup.open(host, place, needed, consent)) {
      var layouts = layouts(scratchGroup, region);
      var studyRun =
          new StudyRun(LAYOUT, fio, effort, progress, effort.rounds() * layouts.size() * 4);
      for (int round = 0; round < effort.rounds(); round++) {
        for (var layout : rotated(layouts, round)) {
          layout(studyRun, layout, region / RANDOM_SHARE);
          scratchGroup.clear();
        }
      }
      return end(studyRun, LAYOUT, LayoutAdvice::of);
    }
  }

  /// A way to lay out a volume.
  private record Layout(String name, SnapshotMaker maker) {}

  private static List<Layout> layouts(ScratchGroup scratchGroup, long region) {
    var layouts = new ArrayList<Layout>();
    layouts.add(new Layout("linear", () -> scratchGroup.linear(region)));
    if (scratchGroup.deviceCount() > 1) {
      layouts.add(new Layout("striped", () -> scratchGroup.striped(region)));
      layouts.add(new Layout("mirrored", () -> scratchGroup.mirrored(region)));
    }
    long chunk = 64 << 10;
    long poolBytes = region + SLACK_BYTES;
    long metadata = metadataBytes(poolBytes, chunk);
    layouts.add(
        new Layout(
            "thin",
            () -> scratchGroup.thin(scratchGroup.pool(poolBytes, chunk, metadata), region)));
    if (scratchGroup.hasFastDevice()) {
      layouts.add(
          new Layout(
              "thin-fast-metadata",
              () ->
                  scratchGroup.thin(
                      scratchGroup.poolWithFastMetadata(poolBytes, chunk, metadata), region)));
    }
    return layouts;
  }

  private static void layout(StudyRun studyRun, Layout layout, long some) throws StorageFailure {
    var volume = layout.maker().make();
    var with = parameters("layout", layout.name());
    studyRun.run(with, Workload.WRITE_SEQUENTIAL, volume);
    studyRun.run(with, Workload.READ_SEQUENTIAL, volume);
    studyRun.run(with, Workload.OVERWRITE_RANDOM, volume, some);
    studyRun.run(with, Workload.READ_RANDOM, volume, some);
  }
}
