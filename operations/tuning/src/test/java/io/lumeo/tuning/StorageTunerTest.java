package io.lumeo.tuning;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.StorageException;
import io.lumeo.commands.CommandRunner;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.common.json.Json;
import io.lumeo.forecasts.TuningResult;
import io.lumeo.forecasts.TuningResultStore;
import io.lumeo.state.StateDatabase;
import io.lumeo.testing.ScriptedCommandRunner;
import io.lumeo.testing.SeededTest;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests that benchmarks use scratch volumes and always restore the host.
class StorageTunerTest {
  private static final Instant NOW = Instant.parse("2026-11-27T03:00:00Z");
  private static final List<Long> CHUNKS = List.of(64L << 10, 256L << 10);
  private static final BenchmarkLimits LITTLE =
      new BenchmarkLimits(16 << 20, Duration.ofSeconds(1), 2);
  private static final BenchmarkScratchLocation VG =
      new BenchmarkScratchLocation.ExistingGroup("vg");
  private static final BenchmarkScratchLocation DEVICES =
      new BenchmarkScratchLocation.EmptyDevices(
          List.of("/dev/sdc", "/dev/sdd"), Optional.of("/dev/sde"));

  @TempDir Path directory;
  private StateDatabase database;
  private TuningResultStore baseline;
  private final ScratchHost host = new ScratchHost();
  private final List<String> questions = new ArrayList<>();

  @BeforeEach
  void open() throws IOException {
    database = StateDatabase.open(directory.resolve("state.db"));
    baseline = TuningResultStore.open(database);
  }

  @AfterEach
  void close() {
    database.close();
  }

  private StorageTuner tuner() {
    return tuner(ScriptedCommandRunner.answering(host), true, ProgressMonitor.none());
  }

  private StorageTuner tuner(CommandRunner commands, boolean agrees, ProgressMonitor progress) {
    return new StorageTuner(
        commands,
        baseline,
        InstantSource.fixed(NOW),
        question -> {
          questions.add(question);
          return agrees;
        },
        progress);
  }

  @Test
  void chunksAreComparedAndTheResultsKept() throws StorageException {
    var study = tuner().chunkSize(VG, CHUNKS, LITTLE);
    assertThat(study.results()).hasSize(2 * 5);
    assertThat(study.results())
        .extracting(result -> result.parameters().get("chunk"))
        .containsOnly("64k", "256k");
    assertThat(study.recommendations()).as("two rounds support none").isEmpty();
    assertThat(study.inconclusive()).hasSize(3);
    assertThat(Json.writeString(study)).contains("\"inconclusive\"", "too few rounds");
    assertThat(baseline.find("chunk-size", "scripted"))
        .containsExactlyInAnyOrderElementsOf(study.results());
    var random =
        study.results().stream()
            .filter(result -> result.parameters().get("workload").equals("first-write-random"))
            .filter(result -> result.parameters().get("chunk").equals("64k"))
            .findFirst()
            .orElseThrow();
    assertThat(random.at()).isEqualTo(NOW);
    assertThat(random.figures())
        .containsEntry("space_ratio", 512.0 * (64 << 10) / (1 << 20))
        .containsKey("write_iops");
    assertThat(host.isAsBefore()).isTrue();
    assertThat(questions)
        .containsExactly(
            "create scratch volumes of up to 120 MiB in volume group vg on scripted and"
                + " write to them at full speed");
  }

  @Test
  void snapshotsOfBothKindsAreCompared() throws StorageException {
    var study = tuner().snapshotCost(VG, BenchmarkLimits.defaults());
    assertThat(study.results())
        .hasSize(2 * 7)
        .allMatch(result -> result.iopsInterval().isPresent());
    assertThat(study.recommendations())
        .extracting(TuningRecommendation::use)
        .containsExactly("one snapshot at a time", "several snapshots");
    assertThat(host.isAsBefore()).isTrue();
    assertThat(host.fioDevices).allMatch(device -> device.startsWith("/dev/vg/lumeo_tune_"));
  }

  /// The recorded fio always stops after 1 MiB, as at the time limit on a slow disk.
  @Test
  void snapshotsAreMeasuredInSeparatePartsOfWhatWasFilled() throws StorageException {
    var commands = ScriptedCommandRunner.answering(host);
    tuner(commands, true, ProgressMonitor.none()).snapshotCost(VG, LITTLE);
    assertThat(commands.executed())
        .filteredOn(command -> command.arguments().contains("--name=write-after-snapshot"))
        .map(command ->
            String.join(" ", command.arguments())
                .replaceAll(".*--offset=(\\d+) --size=(\\d+).*", "$1+$2"))
        .containsOnly("0+327680", "327680+327680", "655360+327680");
  }

  @Test
  void layoutsAreComparedOnDevicesOfTheirOwn() throws StorageException {
    var study = tuner().layout(DEVICES, LITTLE);
    assertThat(study.results())
        .extracting(result -> result.parameters().get("layout"))
        .containsOnly("linear", "striped", "mirrored", "thin", "thin-fast-metadata");
    assertThat(study.inconclusive()).hasSize(4);
    assertThat(host.isAsBefore()).isTrue();
    assertThat(questions.getFirst())
        .isEqualTo(
            "use /dev/sdc, /dev/sdd, /dev/sde on scripted for scratch volumes and destroy"
                + " all data on them");
  }

  @Test
  void singleDeviceIsNotStriped() throws StorageException {
    var place = new BenchmarkScratchLocation.EmptyDevices(List.of("/dev/sdc"), Optional.empty());
    assertThat(tuner().layout(place, LITTLE).results())
        .extracting(result -> result.parameters().get("layout"))
        .containsOnly("linear", "thin");
    assertThat(questions.getFirst()).endsWith("destroy all data on it");
  }

  // --- confirmation and validation

  @Test
  void changesNothingWithoutConfirmation() {
    for (var place : List.of(VG, DEVICES)) {
      var commands = ScriptedCommandRunner.answering(host);
      assertThatThrownBy(
              () -> tuner(commands, false, ProgressMonitor.none()).chunkSize(place, CHUNKS, LITTLE))
          .isInstanceOf(StorageException.Cancelled.class)
          .hasMessageContaining("nothing was changed");
      assertThat(commands.executed())
          .noneMatch(command ->
              List.of("vgcreate", "lvcreate", "pvremove").contains(command.arguments().get(1)));
    }
  }

  @Test
  void aDeviceThatIsNotEmptyIsRefused() {
    host.signatures.put("/dev/sdd", "ext4");
    assertThatThrownBy(() -> tuner().layout(DEVICES, LITTLE))
        .isInstanceOf(StorageException.Refused.class)
        .hasMessageContaining("/dev/sdd on scripted is not empty")
        .hasMessageContaining("ext4");
    assertThat(questions).isEmpty();
    assertThat(host.isAsBefore()).isTrue();
  }

  @Test
  void rejectsInvalidDeviceOrGroup() {
    assertThatThrownBy(() -> tuner().layout(on("/dev/../etc/passwd"), LITTLE))
        .isInstanceOf(StorageException.Refused.class);
    assertThatThrownBy(() -> tuner().layout(on("sdc; reboot"), LITTLE))
        .isInstanceOf(StorageException.Refused.class);
    assertThatThrownBy(() -> tuner().layout(on("/dev/none"), LITTLE))
        .isInstanceOf(StorageException.NotFound.class)
        .hasMessageContaining("block device /dev/none does not exist");
    assertThatThrownBy(
            () -> tuner().layout(new BenchmarkScratchLocation.ExistingGroup("-x y"), LITTLE))
        .isInstanceOf(StorageException.Refused.class);
    assertThatThrownBy(
            () -> tuner().layout(new BenchmarkScratchLocation.ExistingGroup("none"), LITTLE))
        .isInstanceOf(StorageException.NotFound.class)
        .hasMessage("volume group none does not exist on scripted; list volume groups with `vgs`");
    assertThatThrownBy(() -> new BenchmarkScratchLocation.EmptyDevices(List.of(), Optional.empty()))
        .isInstanceOf(IllegalArgumentException.class);
  }

  private static BenchmarkScratchLocation on(String device) {
    return new BenchmarkScratchLocation.EmptyDevices(List.of(device), Optional.empty());
  }

  @Test
  void aGroupKeepsItsReserve() {
    host.vgFree = Long.toString(5L << 30);
    assertThatThrownBy(() -> tuner().chunkSize(VG, CHUNKS, LITTLE))
        .isInstanceOf(StorageException.OutOfSpace.class)
        .hasMessageContaining("5 % of its size must stay free");
    assertThat(host.isAsBefore()).isTrue();
  }

  @Test
  void tooSmallDevicesAreReleased() {
    host.vgFree = Long.toString(1 << 20);
    assertThatThrownBy(() -> tuner().chunkSize(DEVICES, CHUNKS, LITTLE))
        .isInstanceOf(StorageException.OutOfSpace.class)
        .hasMessageContaining("the devices have 1 MiB");
    assertThat(host.isAsBefore()).isTrue();
  }

  @Test
  void chunksThatThePoolCannotHaveAreRefused() {
    for (var chunks : List.of(List.of(64L << 10), List.of(64L << 10, 100_000L), List.of(0L, 1L))) {
      assertThatThrownBy(() -> tuner().chunkSize(VG, chunks, LITTLE))
          .isInstanceOf(StorageException.Refused.class)
          .hasMessageContaining("multiples of 64 KiB");
    }
    assertThatThrownBy(() -> new BenchmarkLimits(1, Duration.ofSeconds(1), 1))
        .isInstanceOf(IllegalArgumentException.class);
  }

  @Test
  void withoutFioNothingIsBegun() {
    host.fioVersion = "";
    assertThatThrownBy(() -> tuner().snapshotCost(VG, LITTLE))
        .isInstanceOf(StorageException.Unsupported.class)
        .hasMessageContaining("install fio");
  }

  // --- cancellation and leftovers

  @Test
  void cancelledBenchmarkLeavesNothing() {
    var stop =
        new ProgressMonitor() {
          private int steps;

          @Override
          public void report(String what, long done, long total) {
            steps++;
            assertThat(what).startsWith("chunk-size: ");
            assertThat(total).isEqualTo(20);
          }

          @Override
          public boolean isCancelled() {
            return steps == 7;
          }
        };
    assertThatThrownBy(() ->
            tuner(ScriptedCommandRunner.answering(host), true, stop).chunkSize(VG, CHUNKS, LITTLE))
        .isInstanceOf(StorageException.Cancelled.class)
        .hasMessageContaining("after 7 of 20 measurements");
    assertThat(host.isAsBefore()).isTrue();
    assertThat(baseline.find("chunk-size", "scripted")).isEmpty();
  }

  @Test
  void nextBenchmarkRemovesLeftovers() throws StorageException {
    leave();
    assertThat(tuner().leftovers())
        .containsExactly("vg/lumeo_tune_snap3", "vg/lumeo_tune_thin2", "vg/lumeo_tune_pool1");
    tuner().snapshotCost(VG, LITTLE);
    assertThat(questions.getFirst())
        .startsWith(
            "remove the leftovers of an earlier benchmark on scripted: vg/lumeo_tune_snap3,");
    assertThat(host.isAsBefore()).isTrue();
  }

  @Test
  void leftoversStayWithoutConfirmation() {
    leave();
    assertThatThrownBy(() ->
            tuner(ScriptedCommandRunner.answering(host), false, ProgressMonitor.none())
                .snapshotCost(VG, LITTLE))
        .isInstanceOf(StorageException.Busy.class)
        .hasMessageContaining("lumeo_tune_pool1");
    assertThat(host.volumes).hasSize(4);
  }

  private void leave() {
    add("v91", "lumeo_tune_pool1", "thin,pool", "public", "", true);
    add("v92", "lumeo_tune_thin2", "thin,sparse", "public", "lumeo_tune_pool1", true);
    add("v93", "lumeo_tune_snap3", "thin,sparse", "public,snapshot", "lumeo_tune_pool1", true);
  }

  private void add(
      String uuid, String name, String layout, String role, String pool, boolean tagged) {
    host.volumes.put(uuid, new ScratchHost.Volume(uuid, "vg", name, layout, role, pool, tagged));
  }

  @Test
  void keepsScratchPoolWithForeignVolume() {
    leave();
    add("v94", "precious", "thin,sparse", "public", "lumeo_tune_pool1", false);
    assertThatThrownBy(() -> tuner().removeLeftovers())
        .isInstanceOf(StorageException.Refused.class)
        .hasMessageContaining("it contains vg/precious, which no benchmark created");
    assertThat(host.volumes).containsKeys("v91", "v94");
  }

  /// After any failure the host is either restored, or the leftovers are reported and the next
  /// benchmark removes them.
  @SeededTest
  void anUnreliableHostIsLeftAsItWasOrTheRestIsFound(Random random) throws StorageException {
    for (int i = 0; i < 5; i++) {
      var unreliable = ScriptedCommandRunner.answering(host).unreliable(random, 0.03);
      var kept = new ArrayList<TuningResult>();
      try {
        var place = random.nextBoolean() ? VG : DEVICES;
        kept.addAll(
            random.nextBoolean()
                ? tuner(unreliable, true, ProgressMonitor.none()).layout(place, LITTLE).results()
                : tuner(unreliable, true, ProgressMonitor.none())
                    .snapshotCost(place, LITTLE)
                    .results());
        assertThat(host.isAsBefore()).isTrue();
      } catch (StorageException failure) {
        assertThat(unreliable.injectedFaults()).as(failure.getMessage()).isNotEmpty();
        assertThat(kept).isEmpty();
      } finally {
        assertThat(Thread.interrupted())
            .isEqualTo(
                unreliable
                    .injectedFaults()
                    .contains(ScriptedCommandRunner.InjectedFault.IS_INTERRUPTED));
      }
      tuner().removeLeftovers();
      assertThat(host.volumes).containsOnlyKeys("v-root");
      assertThat(host.groups).containsOnlyKeys("g-vg");
      // A label that could not be wiped is told, and keeps its device from being used again.
      host.physical.clear();
    }
  }
}
