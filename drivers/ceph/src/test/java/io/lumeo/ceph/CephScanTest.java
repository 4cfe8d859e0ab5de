package io.lumeo.ceph;

import static io.lumeo.ceph.CephTestClient.MIB;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.Denied;
import io.lumeo.block.StorageException.InvalidArgument;
import io.lumeo.commands.CommandResult;
import io.lumeo.problem.Problem;
import io.lumeo.problem.ProblemCode;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Pool;
import io.lumeo.storage.StorageCapability;
import io.lumeo.storage.health.ChangeRemedyConverter;
import io.lumeo.storage.health.HealthStatus;
import io.lumeo.storage.plan.Change;
import io.lumeo.testing.ScriptedCommandRunner;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests the cost of scans, health checks, and redaction of messages.
class CephScanTest {
  private static final String KEY = "AQBvaBFZAAAAABAA9VHgwCg3rWn8fMaX8KL01A==";

  private final InMemoryCeph host = new InMemoryCeph();
  private Path state;
  private CephTestClient ceph;

  @BeforeEach
  void begin(@TempDir Path directory) throws StorageException {
    state = directory;
    ceph =
        CephTestClient.of(
            host, Map.of(), directory, InstantSource.fixed(Instant.parse("2026-03-01T00:00:00Z")));
  }

  @Test
  void anotherHostOrFileIsNotTakenForTheClusterOfThisHost() {
    var driver = new CephDriver();

    assertThat(driver.matchesLocalSystem(Map.of("user", "lumeo", "pools", "rbd"))).isTrue();
    assertThat(driver.matchesLocalSystem(Map.of("conf", "/etc/ceph/ceph.conf"))).isTrue();
    assertThat(driver.matchesLocalSystem(Map.of("conf", state + "/other.conf"))).isFalse();
    assertThat(driver.matchesLocalSystem(Map.of("client", "mon1"))).isFalse();
  }

  @Test
  void addressIncludesClusterConnectionForQemu() throws StorageException {
    ceph.rbd("create", "rbd/a:b", "--size", "8388608B");
    var options = Map.of("conf", "/etc/big.conf", "user", "vm");
    assertThat(
            CephTestClient.of(host, options, state, InstantSource.system())
                .system()
                .inventory()
                .volumes())
        .extracting(volume -> volume.attributes().address())
        .containsExactly("rbd:rbd/a\\:b:conf=/etc/big.conf:id=vm");
  }

  private int processesOfALook() throws StorageException {
    host.ran.clear();
    ceph.problems();
    return host.ran.size();
  }

  @Test
  void outlinesReuseStatsUntilExpiryOrAPoolChange() throws StorageException {
    var now = new AtomicReference<>(Instant.EPOCH);
    var system = CephTestClient.of(host, Map.of(), state, now::get).system();
    var runs = new ArrayList<Long>();
    for (int second : List.of(0, 10, 29, 30, 31, 32)) {
      now.set(Instant.ofEpochSecond(second));
      host.rbd.quotaBytes = second < 32 ? 0 : 8 * MIB;
      host.ran.clear();
      system.basicInventory();
      runs.add(host.ran.stream().filter(it -> it.program().equals("ceph")).count());
    }

    assertThat(runs).containsExactly(4L, 1L, 1L, 4L, 1L, 4L);
  }

  @Test
  void aWarmScanStartsNoProcessPerImage() throws StorageException {
    ceph.rbd("create", "--size", "512B", "rbd/one");
    processesOfALook();
    int few = processesOfALook();
    for (int i = 0; i < 20; i++) {
      ceph.rbd("create", "--size", "512B", "rbd/vm" + i);
      ceph.rbd("snap", "create", "rbd/vm" + i + "@daily");
    }
    processesOfALook();

    assertThat(processesOfALook()).isEqualTo(few);
    ceph.system().monitoring().usage();
    assertThat(host.ran).hasSize(few);
  }

  private void warn(String code, String summary, boolean muted) {
    host.checks.put(
        code,
        Map.of(
            "summary",
            Map.of("message", summary),
            "detail",
            List.of(Map.of("message", "in detail")),
            "muted",
            muted));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "OSD_NEARFULL DISK_NEARLY_FULL",
        "OSD_DOWN NODE_DOWN",
        "MON_DOWN NODE_DOWN",
        "PG_AVAILABILITY DATA_UNAVAILABLE",
        "PG_BACKFILL_FULL REPLICAS_MISSING",
        "PG_DEGRADED TOOL_WARNING",
        "PG_DAMAGED REPLICA_DAMAGED",
        "SLOW_OPS CLUSTER_SLOW",
        "MON_CLOCK_SKEW CLOCK_SKEW",
        "OSD_FLAGS FLAG_LEFT_SET",
        "OF_A_LATER_RELEASE TOOL_WARNING"
      })
  void reportsCephHealthChecksWithACommand(String row) throws StorageException {
    var fields = row.split(" ", 2);
    var message = "so it says at length".repeat(6);
    warn(fields[0], message + "\033", false);
    warn("MUTED", "nobody wants to hear it", true);

    assertThat(ceph.problems())
        .singleElement()
        .satisfies(problem -> {
          assertThat(problem.code()).isEqualTo(ProblemCode.valueOf(fields[1]));
          assertThat(problem.detail()).isEqualTo(message + "?; in detail");
          assertThat(problem.remedies().getFirst().text()).startsWith("ceph ");
        });
  }

  @ParameterizedTest
  @ValueSource(strings = {"MON_DOWN", "MON_CLOCK_SKEW", "OSD_NEARFULL", "OSD_SCRUB_ERRORS"})
  void aClusterWideCheckIsAWarningUnlessMutedOrReplicasAreMissing(String code)
      throws StorageException {
    warn(code, "summary", true);
    assertThat(poolStates()).containsOnly(HealthStatus.State.OK);
    warn(code, "summary", false);
    assertThat(poolStates()).containsOnly(HealthStatus.State.WARNING);
    warn("PG_DEGRADED", "summary", false);
    assertThat(poolStates()).containsOnly(HealthStatus.State.DEGRADED);
  }

  private List<HealthStatus.State> poolStates() throws StorageException {
    return ceph.system().inventory().pools().stream().map(pool -> pool.health().state()).toList();
  }

  @Test
  void reportsRisksThatCephIgnores() throws StorageException {
    host.flags.addAll(List.of("noout", "sortbitwise", "pauserd", "pausewr"));
    host.versions.put("ceph version 18.2.7 (6b0e988052ec) reef (stable)", 1);
    host.rbd.replicas = 2;
    host.rbd.quotaBytes = 32 * MIB;
    ceph.rbd("create", "--size", 8 * MIB + "B", "rbd/forgotten");
    ceph.rbd("create", "--size", 8 * MIB + "B", "rbd/busy");
    host.image("rbd/busy").watched = true;
    ceph.write("rbd/busy", 0, 4096, 1);
    ceph.rbd("snap", "create", "rbd/busy@old");
    assertThat(ceph.problems())
        .extracting(Problem::code)
        .doesNotContain(ProblemCode.SNAPSHOTS_HOLD_SPACE);
    ceph.write("rbd/busy", 0, 4096, 2);

    var problems = ceph.problems();

    assertThat(problems)
        .extracting(Problem::code, Problem::subject)
        .containsExactly(
            tuple(ProblemCode.FLAG_LEFT_SET, "noout"),
            tuple(ProblemCode.FLAG_LEFT_SET, "pause"),
            tuple(ProblemCode.VERSIONS_MIXED, "ceph"),
            tuple(ProblemCode.TOO_FEW_REPLICAS, "rbd"),
            tuple(ProblemCode.SNAPSHOTS_HOLD_SPACE, "rbd/busy"),
            tuple(ProblemCode.VOLUME_UNUSED, "rbd/forgotten"));
    assertThat(problems.getFirst().remedies().getFirst().text()).endsWith("ceph osd unset noout");
    assertThat(problems.get(2).detail())
        .endsWith("1 × 18.2.7 reef (stable), 5 × 16.2.15 pacific (stable)");
  }

  @Test
  void theOldestOfTheSnapshotsThatHoldSpaceIsOfferedForDeletion() throws StorageException {
    var now = new AtomicReference<>(Instant.parse("2026-03-01T00:00:00Z"));
    ceph = CephTestClient.of(host, Map.of(), state, now::get);
    var volume = ceph.create(ceph.pool("rbd"), "db");
    host.rbd.quotaBytes = 32 * MIB;
    ceph.write("rbd/db", 0, 4096, 1);
    var old = ceph.snapshot(volume, "old");
    ceph.write("rbd/db", 0, 4096, 2);
    now.set(now.get().plusSeconds(60));
    ceph.snapshot(volume, "new");

    assertThat(ceph.problems())
        .filteredOn(problem -> problem.code() == ProblemCode.SNAPSHOTS_HOLD_SPACE)
        .map(problem -> ChangeRemedyConverter.toChange(problem.remedies().getFirst()))
        .containsExactly(new Change.Delete(old));
  }

  @Test
  void reportsAFullUnlistedPool() throws StorageException {
    warn("POOL_FULL", "1 pool(s) full", false);

    assertThat(ceph.problems()).extracting(Problem::subject).containsExactly("POOL_FULL");
  }

  @Test
  void aPoolDoesNotGrowWhenAnOsdIsDown() throws StorageException {
    var before = ceph.system().inventory().pools().getFirst().data();

    host.isOsdDown = true;

    assertThat(ceph.system().inventory().pools().getFirst().data()).isEqualTo(before);
  }

  @Test
  void onlyAQuotaCountsHolesEvenWithoutAManager() throws StorageException {
    host.rbd.holeBytes = 4 * MIB;
    assertThat(ceph.system().basicInventory().pools().getFirst().data().usedBytes()).isEqualTo(MIB);
    host.rbd.quotaBytes = 8 * MIB;
    assertThat(ceph.system().basicInventory().pools().getFirst().data().usedBytes())
        .isEqualTo(5 * MIB);

    warn("MGR_DOWN", "no active mgr", false);

    assertThat(ceph.system().inventory().pools().getFirst().data().usedBytes()).isEqualTo(5 * MIB);
  }

  @Test
  void scansWorkWithoutAManager() throws StorageException {
    var denied =
        inventoryWhere("pg", ScriptedCommandRunner.failure(13, "Error EACCES: access denied"));
    assertThat(denied.pools().getFirst().data().usedBytes()).isEqualTo(MIB);

    warn("MGR_DOWN", "no active mgr", true);
    host.before = line -> assertThat(line).as("would wait").doesNotContain("pg");
    assertThat(ceph.system().inventory().pools()).hasSize(1);
  }

  @Test
  void adminRemediesOmitLumeosUser() throws StorageException {
    host.flags.add("noout");
    var options = Map.of("user", "lumeo", "keyring", "/k", "conf", "/c");

    var problem =
        CephTestClient.of(host, options, state, InstantSource.system()).problems().getFirst();

    assertThat(problem.remedies().getFirst().text()).endsWith("ceph --conf /c osd unset noout");
  }

  @Test
  void aQuotaOfObjectsLimitsAPoolToo() throws StorageException {
    host.rbd.quotaObjects = 12;

    assertThat(ceph.system().monitoring().usage().getFirst().data().freeBytes()).isEqualTo(8 * MIB);
  }

  @Test
  void skipsUnaddressableNamesWithAWarning() throws StorageException {
    host.addPool("--conf=x");
    host.addPool("a@b");
    host.omaps.put("rbd/c@d", new TreeMap<>());

    var seen = ceph.system().inventory();

    assertThat(seen.pools()).extracting(Pool::name).containsExactly("rbd");
    assertThat(seen.warnings())
        .map(it -> it.replaceFirst("skipping the images of '(.*)': rbd cannot.*", "$1"))
        .containsExactly("rbd/c@d", "--conf=x", "a@b");
    assertThat(ceph.problems()).extracting(Problem::detail).isEqualTo(seen.warnings());
    assertThat(host.ran).noneMatch(it -> it.toString().matches(".*(=x|@).*"));
  }

  /// Scans the cluster with the first result of one command replaced.
  private Inventory inventoryWhere(String word, CommandResult first) throws StorageException {
    var isFirst = new AtomicBoolean(true);
    var changed =
        ScriptedCommandRunner.answering(
            it -> it.arguments().contains(word) && isFirst.getAndSet(false) ? first : host.run(it));
    host.populate("rbd", 1);
    return CephTestClient.of(changed, Map.of(), state, InstantSource.system()).system().inventory();
  }

  private static CommandResult complaining(String stdout, String stderr) {
    return new CommandResult(0, stdout, stderr, Duration.ZERO, false);
  }

  @Test
  void retriesAListingThatSkippedAnImage() throws StorageException {
    var seen =
        inventoryWhere(
            "--long",
            complaining("[]", "rbd: error processing image  vm0: (2) No such file or directory"));

    assertThat(seen.volumes()).hasSize(2);
    assertThat(seen.warnings()).isEmpty();
  }

  @Test
  void sizesThatCannotBeCountedCostNoInventory() throws StorageException {
    var seen =
        inventoryWhere("du", ScriptedCommandRunner.failure(5, "rbd: du failed: (5) I/O error"));

    assertThat(seen.volumes()).hasSize(2).allMatch(volume -> volume.data() == null);
    assertThat(seen.warnings()).singleElement().asString().contains("cannot measure");
  }

  @Test
  void reportsAnInvalidObjectMapWithARemedy() throws StorageException {
    var seen =
        inventoryWhere(
            "du",
            complaining("{}", "warning: fast-diff map is invalid for vm0. operation may be slow."));

    assertThat(seen.warnings())
        .singleElement()
        .asString()
        .endsWith("rbd object-map rebuild rbd/vm0");
  }

  @Test
  void aDamagedLabelCostsItsTagsAndNoMore() throws StorageException {
    var pool = ceph.pool("rbd");
    ceph.create(pool, "hit");
    var spared = ceph.create(pool, "spared");
    var omap = Objects.requireNonNull(host.omaps.get("rbd"));
    omap.put(omap.firstKey(), "{\"tags\":");

    assertThat(ceph.system().inventory().warnings())
        .singleElement()
        .asString()
        .contains("cannot read label");
    assertThat(ceph.volume("rbd/hit").supports(StorageCapability.TRASH)).isFalse();
    assertThat(ceph.volume(spared).supports(StorageCapability.TRASH)).isTrue();
  }

  @Test
  void aKeyIsInNoMessage() throws StorageException {
    for (var option : List.of("keyring", "user", "conf")) {
      assertThatThrownBy(() ->
              new CephDriver().open("ceph", Map.of(option, KEY), state, InstantSource.system()))
          .isInstanceOf(InvalidArgument.class)
          .hasMessageContaining(option)
          .hasMessageNotContaining(KEY);
    }
    var quoting =
        ScriptedCommandRunner.answering(
            _ -> ScriptedCommandRunner.failure(1, "[errno 13] cannot parse: key = " + KEY));
    var system = CephTestClient.of(quoting, Map.of(), state, InstantSource.system()).system();
    assertThatThrownBy(system::inventory).isInstanceOf(Denied.class).hasMessageNotContaining(KEY);
  }

  @Test
  void aMissingKeyringIsCalledMissing() {
    var said =
        """
        auth: unable to find a keyring on /etc/k: (2) No such file or directory
        [errno 13] RADOS permission denied (error connecting to the cluster)
        """;

    assertThatThrownBy(() -> inventoryWhere("dump", ScriptedCommandRunner.failure(1, said)))
        .isInstanceOf(Denied.class)
        .hasMessageStartingWith("the keyring /etc/k is missing on ");
    var unreadable = said.replace("(2) No such file or directory", "(13) Permission denied");
    assertThatThrownBy(() -> inventoryWhere("dump", ScriptedCommandRunner.failure(1, unreadable)))
        .hasMessageEndingWith("check the user, its keyring and its capabilities");
  }

  @Test
  void aSignalIsNotCephsFailure() {
    assertThatThrownBy(() -> inventoryWhere("dump", ScriptedCommandRunner.failure(143, "")))
        .hasMessageContaining("was interrupted by a signal");
  }

  @Test
  void adviceNamesTheHostAndTheUser() throws StorageException {
    var settings =
        CephSettings.of("ceph", Map.of("client", "me@mon1", "privileges", "sudo", "user", "lumeo"));

    assertThat(new CephClient(settings.commands(), settings).displayCommand("ceph", "status"))
        .isEqualTo("ssh me@mon1 sudo ceph --id lumeo status");
    assertThat(settings.commands().host()).isEqualTo("me@mon1");
  }

  @Test
  void unparsableOutputIsNotAnEmptyCluster() throws StorageException {
    var odd =
        CephTestClient.of(
            ScriptedCommandRunner.answering(_ -> ScriptedCommandRunner.success("{}")),
            Map.of(),
            state,
            InstantSource.system());
    assertThatThrownBy(odd.system()::inventory)
        .hasMessageContaining("cannot parse the output of ceph at '.fsid'");

    var mistyped =
        CephTestClient.of(host, Map.of("pools", "rbd, vsm"), state, InstantSource.system());
    assertThatThrownBy(mistyped.system()::inventory)
        .hasMessageContaining("pool 'vsm' does not exist");
  }
}
