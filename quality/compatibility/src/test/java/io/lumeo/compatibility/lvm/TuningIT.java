package io.lumeo.compatibility.lvm;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.common.ProgressMonitor;
import io.lumeo.forecasts.TuningResultStore;
import io.lumeo.state.StateDatabase;
import io.lumeo.testing.Nightly;
import io.lumeo.testing.rig.UserModeLinuxGuest;
import io.lumeo.tuning.BenchmarkLimits;
import io.lumeo.tuning.BenchmarkScratchLocation;
import io.lumeo.tuning.StorageTuner;
import io.lumeo.tuning.TuningReport;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Runs the tuning benchmarks with real LVM and fio in a guest. With `-Drewrite=true` they run
/// longer, on modeled disks, and update `docs/how-to/tuning.md`.
@Tag("tuning")
class TuningIT {
  private static final boolean REWRITE = System.getProperty("rewrite", "").equals("true");
  private static final BenchmarkLimits EFFORT =
      REWRITE
          ? new BenchmarkLimits(256 << 20, Duration.ofSeconds(2), 5)
          : new BenchmarkLimits(8 << 20, Duration.ofSeconds(1), 1);
  private static final List<Long> CHUNKS =
      REWRITE ? List.of(64L << 10, 256L << 10, 1L << 20) : List.of(64L << 10, 512L << 10);

  @TempDir Path directory;

  @Test
  void chunkSizesAreCompared() throws IOException {
    var chunks =
        study(
            (tuner, rig) -> tuner.chunkSize(oneDisk(rig), CHUNKS, EFFORT),
            "chunk-size",
            TuningTables::chunks);
    assertThat(chunks.recommendations().size() + chunks.inconclusive().size()).isEqualTo(3);
    assertThat(spaceRatio(chunks, "64k"))
        .as("a chunk is taken for each 4 KiB")
        .isBetween(2.0, 16.0)
        .isLessThan(spaceRatio(chunks, REWRITE ? "1m" : "512k"));
  }

  @Test
  @Nightly
  void theCostOfSnapshotsIsMeasured() throws IOException {
    var snapshots =
        study(
            (tuner, rig) -> tuner.snapshotCost(oneDisk(rig), EFFORT),
            "snapshot-cost",
            TuningTables::snapshots);
    assertThat(snapshots.recommendations().size() + snapshots.inconclusive().size()).isEqualTo(2);
    assertThat(snapshots.results()).hasSize(14);
  }

  @Test
  @Nightly
  void layoutsAreCompared() throws IOException {
    Measurement onOwnDevices =
        (tuner, rig) -> {
          rig.loadRaid();
          return tuner.layout(threeDisks(rig), EFFORT);
        };
    assertThat(study(onOwnDevices, "layout", TuningTables::layouts).results())
        .extracting(result -> result.parameters().get("layout"))
        .containsOnly("linear", "striped", "mirrored", "thin", "thin-fast-metadata");
  }

  private static BenchmarkScratchLocation oneDisk(UserModeLinuxGuest rig) {
    return REWRITE
        ? new BenchmarkScratchLocation.EmptyDevices(
            List.of(rig.addModeledDisk("hdd", 2)), Optional.empty())
        : new BenchmarkScratchLocation.ExistingGroup("vg");
  }

  private static BenchmarkScratchLocation threeDisks(UserModeLinuxGuest rig) {
    return REWRITE
        ? new BenchmarkScratchLocation.EmptyDevices(
            List.of(rig.addModeledDisk("hdd", 1), rig.addModeledDisk("hdd", 1)),
            Optional.of(rig.addModeledDisk("ssd", 1)))
        : new BenchmarkScratchLocation.EmptyDevices(
            List.of(rig.disk(1), rig.disk(2)), Optional.of(rig.disk(3)));
  }

  private interface Measurement {
    TuningReport take(StorageTuner tuner, UserModeLinuxGuest rig) throws IOException;
  }

  /// Runs a benchmark, which must store its results and leave the host unchanged.
  private TuningReport study(
      Measurement measurement, String name, Function<TuningReport, String> table)
      throws IOException {
    try (var guest = LvmGuest.bootWithMemory(directory, REWRITE ? 3840 : 768, 500, 200, 200, 200);
        var database = StateDatabase.open(directory.resolve("state.db"))) {
      guest.shell("lvcreate -q -y -L 16M -n precious vg; sha256sum /dev/vg/precious >/run/sum");
      var baseline = TuningResultStore.open(database);
      var tuner =
          new StorageTuner(
              guest.rig.commands(),
              baseline,
              InstantSource.system(),
              _ -> true,
              ProgressMonitor.none());

      var study = measurement.take(tuner, guest.rig);

      asBefore(guest, "vg");
      assertThat(guest.output("blkid -p %s || echo empty", guest.rig.disk(1))).isEqualTo("empty");
      assertThat(baseline.find(name, "guest")).hasSameSizeAs(study.results());
      if (REWRITE) {
        TuningTables.write(name, table.apply(study), study);
      }
      return study;
    }
  }

  private static double spaceRatio(TuningReport study, String chunk) {
    return study.results().stream()
        .filter(result -> chunk.equals(result.parameters().get("chunk")))
        .mapToDouble(result -> result.figures().getOrDefault("space_ratio", 0.0))
        .max()
        .orElseThrow();
  }

  private static void asBefore(LvmGuest guest, String groups) {
    assertThat(guest.output("vgs --noheadings -o vg_name")).isEqualTo(groups);
    assertThat(guest.output("lvs --noheadings -a -o lv_name")).isEqualTo("precious");
    guest.shell("sha256sum -c --quiet /run/sum");
  }

  /// The leftovers of a killed benchmark are found by their tags.
  @Test
  void leftoversOfKilledBenchmarkAreRemoved() throws IOException {
    try (var guest = LvmGuest.boot(directory, 300, 100);
        var database = StateDatabase.open(directory.resolve("state.db"))) {
      guest.shell(
          """
          lvcreate -q -y --addtag lumeo.tune --type thin-pool -L 64M -n lumeo_tune_pool1 vg
          lvcreate -q -y --addtag lumeo.tune -V 64M --thinpool lumeo_tune_pool1 -n lumeo_tune_thin2 vg
          lvcreate -q -y -s -kn --addtag lumeo.tune -n lumeo_tune_snap3 vg/lumeo_tune_thin2
          lvcreate -q -y -L 16M -n precious vg
          vgcreate -q -y --addtag lumeo.tune lumeo_tune %1$s
          lvcreate -q -y -L 16M --addtag lumeo.tune -n lumeo_tune_linear1 lumeo_tune
          sha256sum /dev/vg/precious >/run/sum
          """,
          guest.rig.disk(1));
      var tuner =
          new StorageTuner(
              guest.rig.commands(),
              TuningResultStore.open(database),
              InstantSource.system(),
              _ -> true,
              ProgressMonitor.none());
      assertThat(tuner.leftovers())
          .containsExactlyInAnyOrder(
              "vg/lumeo_tune_snap3",
              "vg/lumeo_tune_thin2",
              "vg/lumeo_tune_pool1",
              "lumeo_tune/lumeo_tune_linear1",
              "lumeo_tune");
      tuner.removeLeftovers();
      assertThat(tuner.leftovers()).isEmpty();
      asBefore(guest, "vg");
      assertThat(guest.output("blkid -p %s || echo empty", guest.rig.disk(1))).isEqualTo("empty");
    }
  }
}
