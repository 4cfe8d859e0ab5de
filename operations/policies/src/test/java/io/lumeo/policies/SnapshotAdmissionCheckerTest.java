package io.lumeo.policies;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.policies.AdmissionDecision.Admitted;
import io.lumeo.policies.AdmissionDecision.DeleteFirst;
import io.lumeo.policies.AdmissionDecision.Refused;
import io.lumeo.policies.RetentionCandidate.State;
import io.lumeo.problem.Message;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Pool;
import io.lumeo.storage.SpaceUsage;
import io.lumeo.storage.Volume;
import io.lumeo.storage.health.HealthStatus;
import io.lumeo.testing.SamplePoolTraits;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class SnapshotAdmissionCheckerTest {
  private static final long MIB = 1L << 20;
  private static final long GIB = 1L << 30;
  private static final Instant NOW = Instant.parse("2026-03-20T12:00:00Z");
  private static final RetentionPolicy POLICY =
      RetentionPolicy.of("nightly", Map.of(RetentionCalendarPeriod.DAY, 7));

  @Test
  void admitsPoolWithFreeSpace() {
    assertThat(SnapshotAdmissionChecker.checkThin(pool(50, 10, null, HealthStatus.ok())))
        .isEqualTo(new Admitted());
    assertThat(SnapshotAdmissionChecker.checkThin(pool(100, 10, null, HealthStatus.ok())))
        .isEqualTo(new Admitted());
  }

  @Test
  void lvmRefusesAboveTheThresholdAtWhichItWouldExtend() {
    var self = new Pool.AutoExtendRule(70, 20, true, null);
    assertThat(SnapshotAdmissionChecker.checkThin(pool(70, 70, self, HealthStatus.ok())))
        .isEqualTo(new Admitted());
    assertThat(SnapshotAdmissionChecker.checkThin(pool(71, 10, self, HealthStatus.ok())))
        .satisfies(
            refusal(
                "pool pool0's data is 71 % full, above the 70 % auto-extend threshold of"
                    + " LVM, so LVM rejects new snapshots",
                List.of("extend the pool's data", "delete snapshots", "raise the threshold")));
    assertThat(SnapshotAdmissionChecker.checkThin(pool(10, 71, self, HealthStatus.ok())))
        .isInstanceOfSatisfying(
            Refused.class,
            refused ->
                assertThat(refused.reason().text()).startsWith("pool pool0's metadata is 71 %"));
  }

  @Test
  void lvmKeepsAQuarterOfSmallMetadataAndFourMebibytesOfLargeFree() {
    assertThat(SnapshotAdmissionChecker.checkThin(withMetadata(8 * MIB, 6 * MIB)))
        .isEqualTo(new Admitted());
    assertThat(SnapshotAdmissionChecker.checkThin(withMetadata(8 * MIB, 6 * MIB + 4096)))
        .satisfies(
            refusal(
                "pool pool0 has 1.99 MiB of metadata free, but LVM requires 2 MiB to create a"
                    + " snapshot",
                List.of("extend the pool's metadata", "delete snapshots")));
    assertThat(SnapshotAdmissionChecker.checkThin(withMetadata(GIB, GIB - 4 * MIB)))
        .isEqualTo(new Admitted());
    assertThat(SnapshotAdmissionChecker.checkThin(withMetadata(GIB, GIB - 4 * MIB + 4096)))
        .isInstanceOf(Refused.class);
  }

  @ParameterizedTest
  @EnumSource(HealthStatus.State.class)
  void aPoolThatTakesNoWritesTakesNoSnapshot(HealthStatus.State state) {
    var admitted =
        Set.of(
                HealthStatus.State.OK,
                HealthStatus.State.UNKNOWN,
                HealthStatus.State.WARNING,
                HealthStatus.State.DEGRADED)
            .contains(state);
    assertThat(
            SnapshotAdmissionChecker.checkThin(
                pool(1, 1, null, new HealthStatus(state, "so it is"))))
        .isInstanceOf(admitted ? Admitted.class : Refused.class);
  }

  @Test
  void aPoolWithoutMetadataOfItsOwnIsAdmittedByItsData() {
    var pool = pool(1, 1, null, HealthStatus.ok());
    var without =
        new Pool(
            pool.uuid(),
            pool.name(),
            pool.traits(),
            null,
            pool.data(),
            null,
            pool.unitBytes(),
            1,
            null,
            pool.tags(),
            pool.health(),
            Set.of());
    assertThat(SnapshotAdmissionChecker.checkThin(without)).isEqualTo(new Admitted());
  }

  @Test
  void aSystemWithoutLimitsTakesSnapshotsOverItsThreshold() {
    var full = pool(90, 90, new Pool.AutoExtendRule(70, 20, true, null), HealthStatus.ok());
    var own =
        new Pool(
            full.uuid(),
            full.name(),
            SamplePoolTraits.LUMEO_POOL,
            null,
            full.data(),
            full.metadata(),
            full.unitBytes(),
            1,
            full.autoExtend(),
            full.tags(),
            full.health(),
            Set.of());
    assertThat(SnapshotAdmissionChecker.checkThin(full)).isInstanceOf(Refused.class);
    assertThat(SnapshotAdmissionChecker.checkThin(own)).isEqualTo(new Admitted());
  }

  @Test
  void tooLittleFreeIsRefusedWhenThatIsTheRule() {
    var rule = new MinFreeSpaceRule(new SizeOrPercent.Percent(20), MinFreeSpaceRule.Action.REFUSE);
    assertThat(minimumFree(80, rule, List.of())).isEqualTo(new Admitted());
    assertThat(minimumFree(81, rule, List.of()))
        .satisfies(
            refusal(
                "19 GiB is free, but the policy requires 20 %",
                List.of("extend the pool", "delete snapshots")));
  }

  @Test
  void tooLittleFreeDeletesTheOldestThatCanBeSparedAndNoneBelowTheMinimum() {
    var rule =
        new MinFreeSpaceRule(
            new SizeOrPercent.Bytes(20 * GIB), MinFreeSpaceRule.Action.DELETE_OLDEST);
    var snapshots = new ArrayList<RetentionCandidate>();
    snapshots.add(snapshot("foreign", 90, null, Set.of(), Set.of()));
    snapshots.add(snapshot("held", 80, "nightly", Set.of("audit"), Set.of()));
    snapshots.add(snapshot("open", 70, "nightly", Set.of(), Set.of(State.OPEN)));
    snapshots.add(snapshot("oldest", 60, "nightly", Set.of(), Set.of()));
    snapshots.add(snapshot("newer", 50, "nightly", Set.of(), Set.of()));
    snapshots.add(snapshot("future", -5, "nightly", Set.of(), Set.of()));
    assertThat(minimumFree(90, rule, snapshots))
        .satisfies(
            deletion(
                snapshots.get(3),
                "10 GiB is free, but the policy requires 20 GiB; oldest is the oldest"
                    + " deletable snapshot"));
    snapshots.remove(3);
    assertThat(minimumFree(90, rule, snapshots))
        .isInstanceOfSatisfying(
            DeleteFirst.class, first -> assertThat(first.snapshot().name()).isEqualTo("newer"));
    snapshots.remove(3);
    assertThat(minimumFree(90, rule, snapshots))
        .isInstanceOfSatisfying(
            Refused.class,
            refused ->
                assertThat(refused.reason().text()).endsWith("and no snapshot can be deleted"));
  }

  @Test
  void deletesTrashedSnapshotsFirst() {
    var rule =
        new MinFreeSpaceRule(
            new SizeOrPercent.Bytes(20 * GIB), MinFreeSpaceRule.Action.DELETE_OLDEST);
    var trashed =
        List.of(
            snapshot("another's", 99, "hourly", Set.of(), Set.of()),
            snapshot("held", 98, "nightly", Set.of("audit"), Set.of()),
            snapshot("newer", 60, "nightly", Set.of(), Set.of()),
            snapshot("older", 61, "nightly", Set.of(), Set.of()));
    var wanted =
        List.of(
            snapshot("a", 97, "nightly", Set.of(), Set.of()),
            snapshot("b", 3, "nightly", Set.of(), Set.of()),
            snapshot("c", 2, "nightly", Set.of(), Set.of()));
    var usage = new SpaceUsage(100 * GIB, 90 * GIB);
    assertThat(SnapshotAdmissionChecker.checkMinimumFree(usage, rule, trashed, wanted, POLICY, NOW))
        .satisfies(
            deletion(
                trashed.getLast(),
                "10 GiB is free, but the policy requires 20 GiB; older is already in the trash"));
  }

  @Test
  void aStoreThatWouldTakeTheReserveIsRefused() {
    assertThat(
            SnapshotAdmissionChecker.checkClassic(
                46 * GIB, new SpaceUsage(100 * GIB, 50 * GIB), new SizeOrPercent.Percent(5)))
        .satisfies(
            refusal(
                "a store of 46 GiB would leave 4 GiB free in the volume group, less than"
                    + " the reserve of 5 %",
                List.of(
                    "add a device of 1 GiB or more", "lower snapshot.store or retention.minKeep")));
  }

  @Test
  void onlineGrowthAndClassicSnapshotsOfOneVolumeExcludeEachOther() {
    var active = volume("v", "web", Volume.Kind.THICK, null, true);
    var idle = volume("v", "web", Volume.Kind.THICK, null, false);
    var classic = volume("s", "web-1", Volume.Kind.CLASSIC_SNAPSHOT, "v", true);
    var thin = volume("t", "web-2", Volume.Kind.THIN_SNAPSHOT, "v", true);
    assertThat(SnapshotAdmissionChecker.obstacleToGrowth(inventory(active, classic, thin), active))
        .isEqualTo(
            "LVM does not extend web while it is active and has classic snapshots; delete web-1"
                + " first");
    assertThat(SnapshotAdmissionChecker.obstacleToGrowth(inventory(active, thin), active)).isNull();
    assertThat(SnapshotAdmissionChecker.obstacleToGrowth(inventory(idle, classic), idle)).isNull();
  }

  @Test
  void storeHasWholeUnitsWithinItsMaximumAndWhatItsOriginCanUse() {
    var fifth = new SizeOrPercent.Percent(20);
    assertThat(SnapshotCowSize.initial(100 * GIB, fifth, null, 4 * MIB)).isEqualTo(20 * GIB);
    assertThat(SnapshotCowSize.initial(GIB, fifth, null, 4 * MIB)).isEqualTo(208 * MIB);
    assertThat(SnapshotCowSize.initial(GIB, fifth, new SizeOrPercent.Percent(10), 4 * MIB))
        .isEqualTo(100 * MIB);
    assertThat(SnapshotCowSize.initial(1, fifth, null, 4 * MIB)).isEqualTo(4 * MIB);
    // LVM makes 204 MiB of 100%ORIGIN of 200 MiB.
    assertThat(SnapshotCowSize.initial(200 * MIB, new SizeOrPercent.Bytes(GIB), null, 4 * MIB))
        .isEqualTo(204 * MIB);
  }

  private static AdmissionDecision minimumFree(
      long usedGib, MinFreeSpaceRule rule, List<RetentionCandidate> snapshots) {
    return SnapshotAdmissionChecker.checkMinimumFree(
        new SpaceUsage(100 * GIB, usedGib * GIB), rule, List.of(), snapshots, POLICY, NOW);
  }

  private static RetentionCandidate snapshot(
      String name, int ageDays, @Nullable String owner, Set<String> holds, Set<State> states) {
    return new RetentionCandidate(
        name,
        name,
        "web",
        NOW.minus(Duration.ofDays(ageDays)),
        owner,
        new TreeSet<>(holds),
        states,
        new TreeSet<>());
  }

  private static Pool withMetadata(long sizeBytes, long usedBytes) {
    return pool(
        new SpaceUsage(GIB, 0), new SpaceUsage(sizeBytes, usedBytes), null, HealthStatus.ok());
  }

  private static Pool pool(
      int data, int metadata, Pool.@Nullable AutoExtendRule self, HealthStatus health) {
    return pool(
        new SpaceUsage(100 * GIB, data * GIB),
        new SpaceUsage(100 * GIB, metadata * GIB),
        self,
        health);
  }

  private static Pool pool(
      SpaceUsage data,
      SpaceUsage metadata,
      Pool.@Nullable AutoExtendRule self,
      HealthStatus health) {
    return new Pool(
        "p",
        "pool0",
        SamplePoolTraits.THIN_POOL,
        "g",
        data,
        metadata,
        65536,
        1,
        self,
        new TreeSet<>(),
        health,
        Set.of());
  }

  private static Volume volume(
      String uuid, String name, Volume.Kind kind, @Nullable String origin, boolean active) {
    return new Volume(
        uuid,
        name,
        "g",
        kind,
        GIB,
        null,
        null,
        origin,
        null,
        new TreeSet<>(),
        active,
        false,
        false,
        null,
        HealthStatus.ok(),
        Set.of());
  }

  private static Inventory inventory(Volume... volumes) {
    return new Inventory("here", NOW, List.of(), List.of(volumes), List.of(), List.of());
  }

  private static Consumer<AdmissionDecision> refusal(String reason, List<String> suggestions) {
    return decision ->
        assertThat(decision)
            .isInstanceOfSatisfying(
                Refused.class,
                refused -> {
                  assertThat(refused.reason()).hasToString(reason);
                  assertThat(Message.texts(refused.suggestions())).isEqualTo(suggestions);
                });
  }

  private static Consumer<AdmissionDecision> deletion(RetentionCandidate snapshot, String reason) {
    return decision ->
        assertThat(decision)
            .isInstanceOfSatisfying(
                DeleteFirst.class,
                first -> {
                  assertThat(first.snapshot()).isEqualTo(snapshot);
                  assertThat(first.reason()).hasToString(reason);
                });
  }
}
