package io.lumeo.agent.runs;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.agent.AgentFixture;
import io.lumeo.agent.ForecastSource;
import io.lumeo.agent.JobRunContext;
import io.lumeo.agent.JobRunRecord;
import io.lumeo.agent.validation.IneffectiveSetting;
import io.lumeo.audit.AuditResult;
import io.lumeo.block.StorageException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.configuration.Configuration;
import io.lumeo.policies.AutoExtendTargetKind;
import io.lumeo.problem.ProblemCode;
import io.lumeo.storage.ForwardingStorageSystem;
import io.lumeo.storage.Volume;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.Plan;
import io.lumeo.storage.plan.PlanOutcome;
import io.lumeo.testing.InMemoryStorageSystem;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// A daily policy on a linear volume of 10 GiB, whose stores start at 2 GiB, except for one.
class ClassicSnapshotRotationTest {
  private static final long GIB = AgentFixture.GIB;
  private static final String GROWTH = "growth: [{name: g, volume: vg0/x}]\n";
  private static final String DELETE = "snapshot: {onOriginGrowth: delete}";

  @TempDir Path directory;
  private AgentFixture fixture;
  private InMemoryStorageSystem system;
  private String origin;
  private Configuration configuration;

  @BeforeEach
  void open() throws IOException {
    fixture = new AgentFixture(directory);
    createGroup(100);
  }

  @AfterEach
  void close() throws IOException {
    fixture.close();
  }

  private void createGroup(int gib) {
    system = new InMemoryStorageSystem("host", fixture.time).group("vg0", gib * GIB);
    origin = system.thickVolume("vg0", "x", 10 * GIB);
  }

  private static String policy(String id, int keep, String keys) {
    return "  - {id: %s, volumes: [{name: x}], schedule: '@daily', retention: {last: %d, minKeep: %d, daily: 0, weekly: 0, monthly: 0}%s}\n"
        .formatted(id, keep, Math.min(2, keep), keys.isEmpty() ? "" : ", " + keys);
  }

  private void configure(int keep, String keys, String sections) throws Exception {
    configuration = fixture.configure("policies:\n" + policy("p", keep, keys) + sections);
    round();
  }

  private void round() throws Exception {
    new SnapshotScheduler(fixture.on(AgentFixture.host(system)))
        .round(configuration.policies().stream().map(ResolvedPolicy::of).toList());
  }

  private void days(int count) throws Exception {
    for (var day = 0; day < count; day++) {
      fixture.time.pass(Duration.ofDays(1));
      round();
    }
  }

  private JobRunReport grow() throws Exception {
    return new AutoExtendRun(fixture.on(AgentFixture.host(system))).run(system.inventory());
  }

  private void growDuringBurst(Duration timeToFull) throws Exception {
    var burst =
        new ForecastSource() {
          @Override
          public OptionalLong fillBytesPerHour(
              String host, String uuid, AutoExtendTargetKind target) {
            return OptionalLong.of(10 * GIB);
          }

          @Override
          public Optional<Duration> timeToFull(
              String host, String uuid, AutoExtendTargetKind target) {
            return Optional.of(timeToFull);
          }
        };
    var context = new JobRunContext(AgentFixture.host(system), fixture.state(), burst, () -> false);
    new AutoExtendRun(context).run(system.inventory());
  }

  private List<Volume> valid() {
    return VolumeSelection.snapshotVolumes(system.contents())
        .filter(it -> it.health().isOk())
        .toList();
  }

  private List<String> obstacles(String sections) {
    return IneffectiveSetting.in(fixture.configure(sections), List.of(system.contents())).stream()
        .map(IneffectiveSetting::message)
        .toList();
  }

  private void apply(Change change) throws StorageException {
    system.apply(system.plan(change), ProgressMonitor.none());
  }

  @ParameterizedTest
  @CsvSource({"1, 1", "1, 3", "2, 4", "3, 7", "3, 9", "7, 7", "7, 8", "7, 16"})
  void burstOverAllOfTheOriginLeavesASnapshot(int keep, int days) throws Exception {
    createGroup(48);
    assertThat(obstacles("policies:\n" + policy("p", keep, ""))).isEmpty();
    configure(keep, "", "");
    days(days);

    system.write(origin, 10 * GIB);

    assertThat(valid()).hasSize(1);
  }

  @Test
  void policyIsRefusedWithoutSpaceForAStoreThatCannotOverflow() {
    createGroup(30);

    assertThat(obstacles("policies:\n" + policy("p", 3, "")))
        .singleElement()
        .asString()
        .contains("more in volume group vg0");
  }

  @Test
  void reusedIdFreesNoSpaceAtTheCostOfAnotherVolume() throws Exception {
    createGroup(28);
    var keys = "snapshot: {store: 20%, perOrigin: 4}";
    configure(4, keys, "");
    days(3);
    var earlier = valid();
    system.thickVolume("vg0", "y", 9 * GIB);

    configuration =
        fixture.configure("policies:\n" + policy("p", 4, keys).replace("name: x", "name: y"));
    days(3);

    assertThat(earlier).hasSizeGreaterThan(2);
    assertThat(valid()).containsAll(earlier);
  }

  @Test
  void trashNeitherBlocksRunsNorAccumulates() throws Exception {
    configure(2, "snapshot: {perOrigin: 2}", "trash: {classic: 30d}\n");
    days(10);

    assertThat(fixture.results("snapshot.create")).hasSize(10).containsOnly(AuditResult.DONE);
    assertThat(valid()).hasSize(2);
    assertThat(system.contents().snapshotsOf(origin)).hasSize(3);
  }

  @Test
  void invalidSnapshotsCountAgainstNoLimitAndGiveUpTheirSpace() throws Exception {
    createGroup(16);
    configuration =
        fixture.configure(
            "policies: [{id: p, volumes: [{name: x}], schedule: '@daily', snapshot: {perOrigin: 1}, retention: {last: 1, minKeep: 1, limit: 2, daily: 0, weekly: 0, monthly: 0}}]\ntrash: {classic: 30d}\n");
    round();
    days(2);
    system.write(origin, 3 * GIB);
    assertThat(valid()).isEmpty();
    days(1);

    assertThat(fixture.results("snapshot.create")).hasSize(3).containsOnly(AuditResult.DONE);
    assertThat(valid()).hasSize(1);
  }

  @Test
  void theLastValidSnapshotIsNotDeletedForItsSuccessor() throws Exception {
    createGroup(13);
    configure(1, "", "");
    days(1);
    var only = valid();
    days(1);

    assertThat(valid()).hasSize(1).isEqualTo(only);
    assertThat(fixture.records("snapshot.create").getLast().entry().reason())
        .contains("add a device", "snapshot.store");
  }

  /// A machine that is switched on for a few minutes a day never trusts its clock.
  @Test
  void rotationContinuesWhileRetentionIsSuspended() throws Exception {
    configure(3, "snapshot: {perOrigin: 3}", "");
    var context =
        new JobRunContext(
            AgentFixture.host(system),
            fixture.state(),
            ForecastSource.none(),
            () -> Duration.ofDays(1),
            Set.of(),
            () -> false);
    for (var day = 0; day < 8; day++) {
      fixture.time.pass(Duration.ofDays(1));
      new SnapshotScheduler(context).round(List.of(ResolvedPolicy.of(configuration.policy("p"))));
    }

    assertThat(fixture.results("snapshot.create")).hasSize(8).containsOnly(AuditResult.DONE);
    assertThat(valid()).hasSize(4);
  }

  @Test
  void heldAndManualSnapshotsAreKeptInAddition() throws Exception {
    configure(2, "snapshot: {perOrigin: 2}", "");
    days(1);
    apply(
        new Change.SetTags(
            valid().getFirst().uuid(),
            new TreeSet<>(Set.of(VolumeTags.hold("audit"))),
            new TreeSet<>()));
    apply(
        new Change.CreateSnapshot(
            origin, "manual", new Change.StoreSize.OfOrigin(20), true, true, new TreeSet<>()));
    days(5);

    assertThat(fixture.results("snapshot.create")).containsOnly(AuditResult.DONE);
    assertThat(valid()).hasSize(4);
  }

  @Test
  void storeGrowsWithoutARuleUntilItHoldsItsWholeOrigin() throws Exception {
    configure(7, "snapshot: {store: 20%}", "");
    days(1);
    system.write(origin, 3 * GIB / 2);
    grow();
    assertThat(valid().getFirst().data().sizeBytes())
        .isBetween(2 * GIB * 120 / 100, 2 * GIB * 121 / 100);
    for (var i = 0; i < 20; i++) {
      system.write(origin, GIB / 2);
      grow();
    }

    assertThat(valid().getFirst().data().sizeBytes()).isGreaterThan(10 * GIB);
    assertThat(grow().lines()).isEmpty();
    assertThat(fixture.problems().of("host")).isEmpty();
  }

  @Test
  void burstExtendsAStoreOnlyIfItIsAboutToFillIt() throws Exception {
    configure(7, "snapshot: {store: 20%}", "");
    days(1);
    system.write(origin, 3 * GIB / 4);
    growDuringBurst(Duration.ofMinutes(10));
    assertThat(valid().getFirst().data().sizeBytes()).isEqualTo(2 * GIB);

    growDuringBurst(Duration.ofSeconds(30));
    assertThat(valid().getFirst().data().sizeBytes())
        .isBetween(2 * GIB * 120 / 100, 2 * GIB * 121 / 100);
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "growth: [{name: g, volume: vg0/y}]\n"})
  void forecastAloneDisplacesNoSnapshot(String sections) throws Exception {
    createGroup(21);
    system.thickVolume("vg0", "y", GIB / 2);
    configure(4, "", sections);
    days(4);
    system.write(origin, 3 * GIB / 4);
    for (var i = 0; i < 10; i++) {
      growDuringBurst(Duration.ofSeconds(30));
    }

    assertThat(fixture.results("grow.snapshot-store")).contains(AuditResult.DONE);
    assertThat(valid()).hasSize(4);
  }

  @Test
  void storeStopsGrowingAtThePolicysMaximum() throws Exception {
    configure(7, "snapshot: {storeMaximum: 25%}", "");
    days(1);
    system.write(origin, 19 * GIB / 10);
    grow();

    assertThat(valid().getFirst().data().sizeBytes()).isEqualTo(5 * GIB / 2);
  }

  @Test
  void storesThatAreAboutToOverflowDisplaceTheOldestSnapshots() throws Exception {
    createGroup(21);
    configure(4, "", "");
    days(4);
    var newest = valid().subList(2, 4).stream().map(Volume::uuid).toList();
    for (var i = 0; i < 12; i++) {
      system.write(origin, GIB / 4);
      grow();
    }

    assertThat(valid()).extracting(Volume::uuid).isEqualTo(newest);
  }

  @Test
  void snapshotsYieldToTheirOriginOnlyIfTheUserChoseThatAndAllOfThemCan() throws Exception {
    system.write(origin, 9 * GIB);
    configure(7, "snapshot: {onOriginGrowth: keep}", GROWTH);
    days(3);
    assertThat(grow().detail()).contains("set snapshot.onOriginGrowth of policy p to 'delete'");

    configure(7, "snapshot: {onOriginGrowth: delete}", GROWTH);
    var hold = new TreeSet<>(Set.of(VolumeTags.hold("audit")));
    var held = valid().getLast().uuid();
    apply(new Change.SetTags(held, hold, new TreeSet<>()));
    assertThat(grow().result()).isEqualTo(JobRunRecord.Result.REFUSED);
    assertThat(valid()).hasSize(3);

    apply(new Change.SetTags(held, new TreeSet<>(), hold));
    assertThat(grow().result()).isEqualTo(JobRunRecord.Result.DONE);
    assertThat(valid()).singleElement().extracting(Volume::sizeBytes).isEqualTo(12 * GIB);
  }

  @Test
  void snapshotsThatAreBeingVerifiedOrThatAUserTrashedDoNotYield() throws Exception {
    system.write(origin, 9 * GIB);
    configure(7, DELETE, GROWTH);
    days(3);
    var oldest = valid().getFirst().uuid();
    var context = fixture.on(AgentFixture.host(system));
    context.inspected().add(oldest);
    assertThat(new AutoExtendRun(context).run(system.inventory()).result())
        .isEqualTo(JobRunRecord.Result.REFUSED);

    apply(new Change.Trash(oldest, Duration.ofDays(7)));
    assertThat(grow().result()).isEqualTo(JobRunRecord.Result.REFUSED);
    assertThat(system.contents().snapshotsOf(origin)).hasSize(3);
  }

  /// The volume would grow to 12 GiB, and three stores then need 7.2 GiB.
  @ParameterizedTest
  @CsvSource({"15, 10, 10", "18, 10.6, 10.7", "21, 12, 12"})
  void originGrowsOnlyAsFarAsItsSnapshotsCanStillRotate(int groupGib, double least, double most)
      throws Exception {
    createGroup(groupGib);
    system.write(origin, 9 * GIB);
    configure(7, DELETE, GROWTH);
    days(2);
    grow();

    assertThat((double) system.contents().volume(origin).orElseThrow().sizeBytes() / GIB)
        .isBetween(least, most);
    if (most == 10) {
      assertThat(fixture.records("snapshot.purge")).isEmpty();
      assertThat(fixture.problems().of("host"))
          .anyMatch(problem -> problem.code() == ProblemCode.EXTENSION_FAILED);
    } else {
      days(5);
      assertThat(fixture.results("snapshot.create")).hasSize(8).containsOnly(AuditResult.DONE);
    }
  }

  @Test
  void snapshotsYieldOnceADayToAnExtensionThatKeepsFailing() throws Exception {
    system.write(origin, 9 * GIB);
    configure(7, DELETE, GROWTH);
    days(1);
    var failing =
        new ForwardingStorageSystem(system) {
          @Override
          public PlanOutcome apply(Plan plan, ProgressMonitor progress) throws StorageException {
            if (plan.change() instanceof Change.ExtendVolume) {
              throw new StorageException.CommandFailed("lvextend failed");
            }
            return super.apply(plan, progress);
          }
        };
    for (var hour = 0; hour < 30; hour++) {
      fixture.time.pass(Duration.ofHours(1));
      new AutoExtendRun(fixture.on(AgentFixture.host(failing))).run(system.inventory());
      assertThat(valid()).hasSize(1);
      assertThat(fixture.records("snapshot.purge")).hasSize(1 + hour / 24);
      assertThat(fixture.problems().of("host"))
          .anyMatch(problem -> problem.code() == ProblemCode.EXTENSION_FAILED);
    }

    // A successful extension does not delay the next one.
    fixture.time.pass(Duration.ofDays(1));
    assertThat(grow().result()).isEqualTo(JobRunRecord.Result.DONE);
    fixture.time.pass(Duration.ofHours(1));
    system.write(origin, 5 * GIB / 4);
    assertThat(grow().result()).isEqualTo(JobRunRecord.Result.DONE);
    assertThat(valid().getFirst().sizeBytes()).isGreaterThan(12 * GIB);
  }

  @ParameterizedTest
  @ValueSource(strings = {"pool", "volume"})
  void liveDataDisplacesTheOldestSnapshotsDownToTheMinimum(String target) throws Exception {
    createGroup(31);
    var isPool = target.equals("pool");
    var live =
        isPool
            ? system.thinPool("vg0", "live", 10 * GIB, GIB / 16).thinVolume("live", "y", 50 * GIB)
            : system.thickVolume("vg0", "live", 10 * GIB);
    configure(4, "", "growth: [{name: g, %s: vg0/live, coolDown: 0s}]\n".formatted(target));
    days(4);
    var taken = valid().stream().map(Volume::uuid).toList();
    system.write(live, 19 * GIB / 2);

    assertThat(grow().result()).isEqualTo(JobRunRecord.Result.DONE);
    assertThat(valid()).extracting(Volume::uuid).isEqualTo(taken.subList(1, 4));
    for (var i = 0; i < 4; i++) {
      system.write(live, 2 * GIB);
      grow();
    }
    assertThat(valid()).extracting(Volume::uuid).isEqualTo(taken.subList(2, 4));
  }

  @Test
  void mountPointRuleOnlyWarnsAboutAVolumeThatIsNotMounted() {
    system.setMounted(origin, false);
    var policies = "policies:\n" + policy("p", 7, "");
    var rule = "growth: [{name: g, volume: vg0/*, mountPoint: /srv}]\n";

    assertThat(
            IneffectiveSetting.in(fixture.configure(policies + rule), List.of(system.contents())))
        .noneMatch(IneffectiveSetting::isPermanent)
        .anyMatch(it -> it.message().startsWith("policy 'p' may conflict with a growth rule"));
    assertThat(obstacles(policies + GROWTH))
        .anyMatch(it -> it.startsWith("policy 'p' cannot take effect"));
  }

  @Test
  void whatCannotWorkIsFoundWithTheWayOut() {
    var head = "policies:\n";
    assertThat(obstacles(head + policy("p", 7, ""))).isEmpty();
    assertThat(obstacles(head + policy("p", 8, "enabled: false"))).isEmpty();
    Map.of(
            policy("p", 8, ""),
            "raise snapshot.perOrigin",
            policy("p", 7, "") + policy("q", 4, ""),
            "policies p and q keep up to 11",
            policy("p", 7, "") + GROWTH,
            "snapshot.onOriginGrowth",
            policy("p", 7, "snapshot: {kind: thin}"),
            "set snapshot.kind to 'auto'",
            policy("p", 9, "snapshot: {store: 100%, perOrigin: 9}"),
            "need 90 GiB more in volume group vg0",
            policy("p", 7, "backups: [{name: r}]")
                + "repositories: [{name: r, address: /r, passwordFile: /p}]\n",
            "cannot be replicated or backed up",
            "  - {id: p, volumes: [{name: y}], schedule: '*/15 * * * *', retention: {within: 30d}}\n",
            "raise retention.limit")
        .forEach((sections, wayOut) ->
            assertThat(obstacles(head + sections)).singleElement().asString().contains(wayOut));
  }
}
