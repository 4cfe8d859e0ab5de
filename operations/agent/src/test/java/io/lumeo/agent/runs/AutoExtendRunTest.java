package io.lumeo.agent.runs;

import static io.lumeo.agent.AgentFixture.GIB;
import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.agent.AgentFixture;
import io.lumeo.agent.ForecastSource;
import io.lumeo.agent.JobRunContext;
import io.lumeo.agent.ManagedHost;
import io.lumeo.agent.ProblemStore;
import io.lumeo.audit.AuditResult;
import io.lumeo.block.StorageException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.configuration.settings.GrowthSettings;
import io.lumeo.policies.AutoExtendDecision;
import io.lumeo.policies.AutoExtendTargetKind;
import io.lumeo.policies.SizeOrPercent;
import io.lumeo.problem.Problem;
import io.lumeo.problem.ProblemCode;
import io.lumeo.storage.ForwardingStorageSystem;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Pool;
import io.lumeo.storage.RaidLayout;
import io.lumeo.storage.health.HealthStatus;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.Plan;
import io.lumeo.storage.property.AutoExtend;
import io.lumeo.storage.property.PropertyTable;
import io.lumeo.testing.InMemoryStorageSystem;
import io.lumeo.testing.InMemoryStorageSystem.InjectedFault;
import io.lumeo.testing.ScriptedCommandRunner;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Random;
import java.util.TreeSet;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class AutoExtendRunTest {
  @TempDir Path directory;
  private AgentFixture fixture;
  private InMemoryStorageSystem system;
  private String home;
  private AutoExtendRun growth;
  private ForecastSource forecasts = ForecastSource.none();

  @BeforeEach
  void open() throws IOException {
    fixture = new AgentFixture(directory);
    system = new InMemoryStorageSystem("host", fixture.time).group("vg0", 100 * GIB);
    system.thinPool("vg0", "thin", 10 * GIB, GIB);
    home = system.thinVolume("thin", "home", 20 * GIB);
    growth = growth(false);
  }

  @AfterEach
  void close() throws IOException {
    fixture.close();
  }

  private AutoExtendRun growth(boolean isDry) {
    return new AutoExtendRun(
        new JobRunContext(host(), fixture.state(isDry), new FakeForecasts(), () -> false));
  }

  private ManagedHost host() {
    return AgentFixture.host(
        system,
        ScriptedCommandRunner.answering(command ->
            command.arguments().getLast().matches("/dev/(spare|used)")
                ? ScriptedCommandRunner.success(GIB + "\n")
                : ScriptedCommandRunner.failure(1, "no such device")));
  }

  private JobRunReport grow(String rules) throws Exception {
    return grow(growth, rules);
  }

  private JobRunReport grow(AutoExtendRun with, String rules) throws Exception {
    fixture.configure("growth:\n" + rules);
    return with.run(system.inventory());
  }

  private List<AutoExtendCandidate> items(List<GrowthSettings> settings) throws StorageException {
    return AutoExtendCandidate.of("host", system.inventory(), settings, forecasts);
  }

  private Pool thin() throws StorageException {
    return system.inventory().pool("thin").orElseThrow();
  }

  private List<ProblemCode> problems() {
    return fixture.problems().of("host").stream().map(Problem::code).toList();
  }

  private static final String POOLS =
      """
        - name: pools
          pool: vg0/*
          threshold: 80%
          step: 20%
          maximum: 20GiB
          reserve: 1GiB
      """;

  @Test
  void aPoolGrowsByItsStepWhenItIsFilledToItsThreshold() throws Exception {
    assertThat(grow(POOLS).lines()).isEmpty();
    system.write(home, 8 * GIB);

    var report = grow(POOLS);

    assertThat(report.lines())
        .singleElement()
        .satisfies(line -> {
          assertThat(line.object()).isEqualTo("vg0/thin data");
          assertThat(line.result().isSuccess()).isTrue();
        });
    assertThat(thin().data().sizeBytes()).isEqualTo(12 * GIB);
    assertThat(fixture.records("grow.pool-data").getFirst().entry())
        .satisfies(entry -> {
          assertThat(entry.actor()).isEqualTo("growth:pools");
          assertThat(entry.reason()).contains("vg0/thin data is 80 % full, at or over 80 %");
        });
    assertThat(grow(POOLS).lines()).isEmpty();
  }

  @Test
  void poolThatExtendsItselfFirstCausesNoProblemAndNoBackoff() throws Exception {
    var selfExtending =
        new ForwardingStorageSystem(system) {
          @Override
          public Plan plan(Change change) throws StorageException {
            if (thin().data().sizeBytes() == 10 * GIB) {
              apply(
                  super.plan(new Change.ExtendPoolData(thin().uuid(), 15 * GIB)),
                  ProgressMonitor.none());
              // Like a Lumeo pool. The in-memory system would plan no change.
              throw new StorageException.InvalidArgument("cannot shrink the pool's data");
            }
            return super.plan(change);
          }

          @Override
          public Plan planFromCachedState(Change change) throws StorageException {
            return plan(change);
          }
        };
    growth = new AutoExtendRun(fixture.on(AgentFixture.host(selfExtending)));
    system.write(home, 8 * GIB);

    var report = grow(POOLS);

    assertThat(problems()).isEmpty();
    assertThat(report.detail()).contains("extended in the meantime");
    system.write(home, 4 * GIB);
    grow(POOLS);
    assertThat(thin().data().sizeBytes()).isEqualTo(18 * GIB);
  }

  @Test
  void neverExceedsMaximumAndReportsItHourly() throws Exception {
    for (var i = 0; i < 40; i++) {
      system.write(home, GIB);
      grow(POOLS);
      fixture.time.pass(Duration.ofMinutes(11));
    }
    assertThat(thin().data().sizeBytes()).isEqualTo(20 * GIB);
    grow(POOLS);
    assertThat(growth.isWaiting()).as("for what somebody does on the host").isFalse();
    assertThat(problems()).contains(ProblemCode.EXTENSION_FAILED);
    assertThat(fixture.results("grow.pool-data"))
        .contains(AuditResult.REFUSED)
        .filteredOn(result -> result == AuditResult.REFUSED)
        .hasSizeLessThan(7);

    system.freeData("thin", 15 * GIB);
    grow(POOLS);
    assertThat(problems()).isEmpty();
  }

  @Test
  void deletedObjectClearsProblem() throws Exception {
    system.write(home, 9 * GIB);
    grow(POOLS.replace("maximum: 20GiB", "maximum: 10GiB"));
    assertThat(problems()).contains(ProblemCode.EXTENSION_FAILED);

    fixture.configure("");
    growth.run(system.inventory());
    assertThat(problems()).isEmpty();
  }

  /// The alert advises delegating extension to the storage system, so doing that must resolve it.
  @Test
  void delegatingExtensionToSystemClearsFailure() throws Exception {
    system.write(home, 9 * GIB);
    grow(POOLS.replace("maximum: 20GiB", "maximum: 10GiB"));
    assertThat(problems()).contains(ProblemCode.EXTENSION_FAILED);

    grow(DELEGATED);
    assertThat(problems()).doesNotContain(ProblemCode.EXTENSION_FAILED);
  }

  @Test
  void metadataGrowsWithItsSpareFromSeventyPercentOn() throws Exception {
    system.useMetadata("thin", GIB * 7 / 10 + 1);

    grow(POOLS);

    assertThat(thin().metadata().sizeBytes()).isGreaterThan(GIB);
    assertThat(fixture.results("grow.pool-metadata")).containsExactly(AuditResult.DONE);
  }

  @Test
  void metadataGrowsIntoTheReserveThatDataLeavesFree() throws Exception {
    system = new InMemoryStorageSystem("host", fixture.time).group("vg0", 15 * GIB);
    system.thinPool("vg0", "thin", 10 * GIB, GIB / 2);
    home = system.thinVolume("thin", "home", 20 * GIB);
    growth = growth(false);
    system.useMetadata("thin", GIB * 4 / 10);
    system.write(home, 9 * GIB);

    grow(POOLS.replace("reserve: 1GiB", "reserve: 5GiB"));

    assertThat(thin().metadata().sizeBytes()).isGreaterThan(GIB / 2);
    assertThat(thin().data().sizeBytes()).isEqualTo(10 * GIB);
    assertThat(fixture.results("grow.pool-data")).containsExactly(AuditResult.REFUSED);
  }

  @Test
  void metadataHasARuleOfItsOwnWhenTheConfigurationGivesOne() throws Exception {
    var rules =
        POOLS
            + """
                metadata:
                  threshold: 50%
                  step: 512MiB
                  maximum: 2GiB
            """;
    system.useMetadata("thin", GIB / 2);
    grow(rules);
    assertThat(thin().metadata().sizeBytes()).isEqualTo(GIB * 3 / 2);
  }

  private static ForecastSource dataFullInTwoHours() {
    return new ForecastSource() {
      @Override
      public OptionalLong fillBytesPerHour(
          String system, String uuid, AutoExtendTargetKind target) {
        return OptionalLong.of(0);
      }

      @Override
      public Optional<Duration> timeToFull(
          String system, String uuid, AutoExtendTargetKind target) {
        return target == AutoExtendTargetKind.POOL_DATA
            ? Optional.of(Duration.ofHours(2))
            : Optional.empty();
      }
    };
  }

  /// Returns the forecast that the test has currently set.
  private final class FakeForecasts implements ForecastSource {
    @Override
    public OptionalLong fillBytesPerHour(String system, String uuid, AutoExtendTargetKind target) {
      return forecasts.fillBytesPerHour(system, uuid, target);
    }

    @Override
    public Optional<Duration> timeToFull(String system, String uuid, AutoExtendTargetKind target) {
      return forecasts.timeToFull(system, uuid, target);
    }
  }

  /// Below the threshold only the forecast triggers the extension, both before and after the device
  /// is added.
  @Test
  void aSpareDeviceThatTheForecastWantedIsGrownIntoAtOnce() throws Exception {
    system = new InMemoryStorageSystem("host", fixture.time).group("vg0", 13 * GIB);
    system.thinPool("vg0", "thin", 10 * GIB, GIB / 2);
    home = system.thinVolume("thin", "home", 20 * GIB);
    growth = growth(false);
    forecasts = dataFullInTwoHours();
    system.write(home, 5 * GIB);

    grow(POOLS + "    leadTime: 3h\n    spareDevices: [/dev/spare]\n");

    assertThat(system.applied().stream().map(plan -> plan.change().getClass().getSimpleName()))
        .containsExactly("AddDevices", "ExtendPoolData");
  }

  @Test
  void forecastTriggersExtensionBelowThreshold() throws Exception {
    system.write(home, 5 * GIB);
    forecasts = dataFullInTwoHours();
    grow(POOLS + "    leadTime: 3h\n");

    assertThat(thin().data().sizeBytes()).isEqualTo(12 * GIB);
    assertThat(fixture.records("grow.pool-data").getFirst().entry().reason())
        .contains("may be full in 2 h");
  }

  @Test
  void aSpareDeviceJoinsTheGroupThatHasTooLittleAndThenItGrows() throws Exception {
    system = new InMemoryStorageSystem("host", fixture.time).group("vg0", 13 * GIB);
    system.thinPool("vg0", "thin", 10 * GIB, GIB / 2);
    home = system.thinVolume("thin", "home", 20 * GIB);
    growth = growth(false);
    var rules = POOLS + "    spareDevices: [/dev/nothing, /dev/spare]\n";
    system.write(home, 9 * GIB);

    var report = grow(rules);

    assertThat(report.lines()).hasSize(2);
    assertThat(system.applied().stream().map(plan -> plan.change().getClass().getSimpleName()))
        .containsExactly("AddDevices", "ExtendPoolData");
    assertThat(thin().data().sizeBytes()).isEqualTo(12 * GIB);
    assertThat(system.inventory().devices()).anyMatch(device -> device.path().equals("/dev/spare"));
    // A device that was added is no longer a spare.
    system.write(home, 2 * GIB);
    fixture.time.pass(Duration.ofHours(1));
    grow(rules);
    assertThat(system.applied()).hasSizeLessThanOrEqualTo(3);
    assertThat(problems()).contains(ProblemCode.EXTENSION_FAILED);
    assertThat(fixture.problems().of("host").getFirst().detail()).contains("add a device of");
  }

  @Test
  void nonEmptySpareIsSkippedAndReported() throws Exception {
    system =
        new InMemoryStorageSystem("host", fixture.time)
            .group("vg0", 13 * GIB)
            .deviceInUse("/dev/used");
    system.thinPool("vg0", "thin", 10 * GIB, GIB / 2);
    home = system.thinVolume("thin", "home", 20 * GIB);
    growth = growth(false);
    system.write(home, 9 * GIB);

    grow(POOLS + "    spareDevices: [/dev/used, /dev/spare]\n");
    assertThat(system.inventory().devices()).anyMatch(device -> device.path().equals("/dev/spare"));
    assertThat(thin().data().sizeBytes()).isEqualTo(12 * GIB);
    assertThat(problems()).isEmpty();
    assertThat(fixture.records("grow.pool-data").getFirst().entry().result())
        .isEqualTo(AuditResult.DONE);

    system.write(home, 2 * GIB);
    fixture.time.pass(Duration.ofHours(1));
    var blocked = grow(POOLS + "    spareDevices: [/dev/used, /dev/spare]\n");
    assertThat(growth.isWaiting()).as("for room").isTrue();
    assertThat(fixture.problems().of("host").getFirst().detail())
        .contains("; cannot use spare /dev/used: /dev/used holds something; add a")
        .doesNotContain("/dev/spare");
  }

  @Test
  void twoThatGrowAtOnceLeaveTheReserveOfTheirGroup() throws Exception {
    system = new InMemoryStorageSystem("host", fixture.time).group("vg0", 15 * GIB);
    for (var name : List.of("one", "other")) {
      system.write(system.thickVolume("vg0", name, 5 * GIB), 4 * GIB + GIB / 2);
    }
    growth = growth(false);
    var rules =
        """
          - {name: all, volume: vg0/*, threshold: 80%, step: 3GiB, reserve: 1GiB}
        """;

    grow(rules);

    assertThat(system.applied()).hasSize(2);
    assertThat(system.inventory().pool("vg0").orElseThrow().data().freeBytes()).isEqualTo(GIB);
    assertThat(problems()).isEmpty();
  }

  /// Otherwise the pool would be extended into the LVM driver's reserve, and the spare devices
  /// would stay unused.
  @Test
  void systemReservedSpaceCountsTowardReserve() throws Exception {
    assertThat(items(fixture.configure("growth:\n" + POOLS).growth()).getFirst().rule().reserve())
        .as("1 GiB of 100")
        .isEqualTo(new SizeOrPercent.Percent(5));
    var more = "growth:\n" + POOLS.replace("reserve: 1GiB", "reserve: 8GiB");
    assertThat(items(fixture.configure(more).growth()).getFirst().rule().reserve())
        .isEqualTo(new SizeOrPercent.Bytes(8 * GIB));
  }

  /// The system rounds up to a full stripe and stores each byte once per mirror.
  @Test
  void stripedVolumeRespectsMaximumAndMirroredVolumeRespectsReserve() throws Exception {
    var raw = system.thickVolume("vg0", "raw", 10 * GIB);
    system.write(raw, 9 * GIB);
    var rules =
        fixture
            .configure(
                """
                growth:
                  - {name: raw, volume: vg0/raw, threshold: 80%, step: 1GiB, maximum: 10252MiB}
                """)
            .growth();
    var unit = system.inventory().pool("vg0").orElseThrow().unitBytes();

    assertThat(grown(rules, raw, new RaidLayout(1, 1)).toBytes()).isEqualTo(10 * GIB + (12 << 20));
    assertThat((grown(rules, raw, new RaidLayout(2, 1)).toBytes() - 10 * GIB) % (2 * unit))
        .isZero();
    assertThat(grown(rules, raw, new RaidLayout(1, 2)).allocatedBytes()).isEqualTo(24 << 20);
  }

  private AutoExtendDecision.Grow grown(List<GrowthSettings> rules, String uuid, RaidLayout layout)
      throws StorageException {
    var seen = system.inventory();
    var volume = seen.volume(uuid).orElseThrow();
    var laid = volume.withLayout(layout);
    var inventory =
        new Inventory(
            seen.system(), seen.takenAt(), seen.pools(), List.of(laid), List.of(), List.of());
    return (AutoExtendDecision.Grow)
        AutoExtendCandidate.of("host", inventory, rules, forecasts)
            .getFirst()
            .decide(fixture.time.instant());
  }

  @Test
  void lowSpaceIsReportedEarly() throws Exception {
    system = new InMemoryStorageSystem("host", fixture.time).group("vg0", 12 * GIB);
    system.thinPool("vg0", "thin", 10 * GIB, GIB / 2);
    growth = growth(false);

    grow(POOLS);

    assertThat(problems()).containsOnly(ProblemCode.GROUP_CANNOT_EXTEND);
    system.group("vg1", GIB);
    assertThat(system.applied()).isEmpty();
  }

  private static final String DELEGATED =
      """
        - name: pools
          pool: vg0/*
          mode: delegate
          threshold: 80%
      """;

  @Test
  void aDelegatedPoolIsGivenItsProfile() throws Exception {
    system.write(home, 9 * GIB);
    assertThat(grow(DELEGATED).lines())
        .singleElement()
        .satisfies(line -> assertThat(line.result().isSuccess()).isTrue());

    assertThat(system.applied())
        .singleElement()
        .satisfies(plan ->
            assertThat(plan.change())
                .isEqualTo(
                    Change.SetProperties.of(
                        thin().uuid(),
                        PropertyTable.AUTO_EXTEND,
                        AutoExtend.of(new Pool.AutoExtendRule(80, 20, true, null)))));
    assertThat(fixture.records("grow.delegate").getFirst().entry().reason())
        .contains("which extends it by 20 % when it is 80 % full");
    assertThat(grow(DELEGATED).lines()).isEmpty();
    assertThat(problems()).isEmpty();

    // Simulate an external change.
    system.setAutoExtend("thin", new Pool.AutoExtendRule(70, 30, true, null));
    fixture.time.pass(Duration.ofHours(1));
    grow(DELEGATED);
    assertThat(thin().autoExtend()).isEqualTo(new Pool.AutoExtendRule(80, 20, true, null));
  }

  @Test
  void unmonitoredPoolIsReportedAndReconfiguredHourly() throws Exception {
    grow(DELEGATED);
    // As if dmeventd had died.
    system.setAutoExtend("thin", new Pool.AutoExtendRule(80, 20, false, null));
    grow(DELEGATED);
    fixture.time.pass(Duration.ofMinutes(1));
    grow(DELEGATED);
    assertThat(problems()).containsOnly(ProblemCode.POOL_NOT_MONITORED);
    assertThat(system.applied()).hasSize(1);
    assertThat(fixture.results("grow.pool-data")).containsExactly(AuditResult.REFUSED);

    fixture.time.pass(Duration.ofHours(1));
    grow(DELEGATED);
    assertThat(system.applied()).hasSize(2);
    fixture.time.pass(Duration.ofSeconds(15));
    grow(DELEGATED);
    assertThat(problems()).isEmpty();
  }

  @Test
  void failedDelegationIsAProblem() throws Exception {
    fixture.configure("growth:\n" + DELEGATED);

    var inventory = system.inventory();
    system.unreliable(new Random(1), 1, EnumSet.of(InjectedFault.FAILS));
    growth.run(inventory);
    assertThat(problems()).containsOnly(ProblemCode.POOL_NOT_MONITORED);
    assertThat(fixture.results("grow.delegate")).containsExactly(AuditResult.FAILED);

    system.reliable();
    grow(DELEGATED);
    assertThat(system.applied()).as("it rests for a minute").isEmpty();
    fixture.time.pass(Duration.ofMinutes(1));
    grow(DELEGATED);
    assertThat(thin().autoExtend()).isEqualTo(new Pool.AutoExtendRule(80, 20, true, null));
    fixture.time.pass(Duration.ofSeconds(15));
    grow(DELEGATED);
    assertThat(problems()).isEmpty();
  }

  @Test
  void autoExtendBeyondLimitsIsAProblem() throws Exception {
    system.setAutoExtend("thin", new Pool.AutoExtendRule(80, 20, true, null));
    grow(DELEGATED + "    maximum: 11GiB\n");

    assertThat(system.applied()).isEmpty();
    assertThat(fixture.problems().of("host"))
        .anySatisfy(problem -> {
          assertThat(problem.code()).isEqualTo(ProblemCode.AUTO_EXTEND_BEYOND_LIMIT);
          assertThat(problem.subject()).isEqualTo("vg0/thin data");
          assertThat(problem.detail()).contains("above its maximum of 11 GiB");
        });
    grow(DELEGATED);
    assertThat(problems()).isEmpty();
  }

  @Test
  void twoThatExtendOnePoolAreRefused() throws Exception {
    system.setAutoExtend("thin", new Pool.AutoExtendRule(70, 20, true, null));
    system.write(home, 9 * GIB);
    grow(POOLS);

    assertThat(system.applied()).isEmpty();
    assertThat(fixture.records("grow.pool-data").getFirst().entry().reason())
        .contains("would be extended twice");
  }

  private static final String HOME =
      """
        - name: home
          volume: vg0/raw
          mountPoint: /srv/raw
          fileSystem: grow
          threshold: 80%
          step: 2GiB
          maximum: 30GiB
      """;

  @Test
  void aVolumeGrowsWithItsFileSystem() throws Exception {
    var raw = system.thickVolume("vg0", "raw", 10 * GIB);
    system.write(raw, 9 * GIB);
    grow(HOME);

    var grown = system.inventory().volume(raw).orElseThrow();
    assertThat(grown.sizeBytes()).isEqualTo(12 * GIB);
    assertThat(grown.fileSystem().usage().sizeBytes()).isEqualTo(12 * GIB);
    system.setMounted(raw, false);
    assertThat(items(fixture.configure("growth:\n" + HOME).growth())).isEmpty();
  }

  @Test
  void aVolumeThatIsLargerThanItsFileSystemIsFinished() throws Exception {
    var raw = system.thickVolume("vg0", "raw", 10 * GIB);
    system.apply(
        system.plan(new Change.ExtendVolume(raw, 20 * GIB, Change.FileSystemResize.LEAVE)),
        ProgressMonitor.none());

    grow(HOME);

    var grown = system.inventory().volume(raw).orElseThrow();
    assertThat(grown.fileSystem().usage().sizeBytes()).isEqualTo(20 * GIB);
    assertThat(fixture.records("grow.fill").getFirst().entry().reason())
        .contains("vg0/raw is larger than its file system");
  }

  @Test
  void fullFileSystemGrowsIntoAVolumeThatHasReachedItsMaximum() throws Exception {
    var raw = system.thickVolume("vg0", "raw", 10 * GIB);
    system.write(raw, 9 * GIB);
    system.apply(
        system.plan(new Change.ExtendVolume(raw, 30 * GIB, Change.FileSystemResize.LEAVE)),
        ProgressMonitor.none());

    grow(HOME);

    var grown = system.inventory().volume(raw).orElseThrow();
    assertThat(grown.fileSystem().usage().sizeBytes()).isEqualTo(30 * GIB);
    assertThat(problems()).isEmpty();
  }

  @Test
  void volumeAtItsMaximumIsReportedIfItsFileSystemCannotGrow() throws Exception {
    var raw = system.thickVolume("vg0", "raw", 10 * GIB);
    system.write(raw, 9 * GIB);
    system.apply(
        system.plan(new Change.ExtendVolume(raw, 30 * GIB, Change.FileSystemResize.LEAVE)),
        ProgressMonitor.none());
    fixture.configure("growth:\n" + HOME);
    var inventory = system.inventory();
    system.unreliable(new Random(1), 1, EnumSet.of(InjectedFault.FAILS));

    assertThat(growth.run(inventory).detail()).contains("is at its maximum");
    assertThat(problems()).contains(ProblemCode.EXTENSION_FAILED);
  }

  @Test
  void partlyGrownVolumeRemainsAProblem() throws Exception {
    var raw = system.thickVolume("vg0", "raw", 10 * GIB);
    system.apply(
        system.plan(new Change.ExtendVolume(raw, 20 * GIB, Change.FileSystemResize.LEAVE)),
        ProgressMonitor.none());
    fixture.configure("growth:\n" + HOME);
    var inventory = system.inventory();

    system.unreliable(new Random(1), 1, EnumSet.of(InjectedFault.FAILS));
    growth.run(inventory);
    assertThat(problems()).contains(ProblemCode.EXTENSION_FAILED);
    fixture.time.pass(Duration.ofSeconds(15));
    growth.run(inventory);
    assertThat(problems()).contains(ProblemCode.EXTENSION_FAILED);

    system.reliable();
    fixture.time.pass(Duration.ofHours(1));
    growth.run(inventory);
    growth.run(system.inventory());
    assertThat(problems()).isEmpty();
  }

  private static final String STORES =
      """
        - name: stores
          store: vg0/*
          threshold: 70%
          step: 50%
      """;

  private String rawWithSnapshot() throws StorageException {
    var raw = system.thickVolume("vg0", "raw", 10 * GIB);
    system.apply(
        system.plan(
            new Change.CreateSnapshot(
                raw, "raw-snap", new Change.StoreSize.Bytes(GIB), true, true, new TreeSet<>())),
        ProgressMonitor.none());
    return raw;
  }

  @Test
  void aStoreGrowsBeforeItsSnapshotIsLost() throws Exception {
    var raw = rawWithSnapshot();
    system.write(raw, GIB * 3 / 4);
    grow(STORES);

    var store = system.inventory().volume("vg0/raw-snap").orElseThrow();
    assertThat(store.data().sizeBytes()).isEqualTo(GIB * 3 / 2);
    system.write(raw, 9 * GIB);
    assertThat(grow(STORES).lines()).isEmpty();
  }

  @Test
  void aStoreThatIsLeftToItsSystemIsOneDecision() throws Exception {
    system.write(rawWithSnapshot(), GIB * 3 / 4);
    for (var hour = 0; hour < 5; hour++) {
      assertThat(grow(STORES + "    mode: delegate\n").lines()).isEmpty();
      fixture.time.pass(Duration.ofHours(1));
    }
    growth = growth(false); // as after an agent restart
    grow(STORES + "    mode: delegate\n");

    assertThat(fixture.records("grow.delegate"))
        .singleElement()
        .satisfies(record -> {
          assertThat(record.entry().result()).isEqualTo(AuditResult.DONE);
          assertThat(record.entry().reason())
              .contains("vg0/raw-snap store is 75 % full; extension is delegated");
        });
    assertThat(fixture.results("grow.snapshot-store")).isEmpty();
    assertThat(problems()).isEmpty();
    grow(growth(true), STORES + "    mode: delegate\n");
    assertThat(fixture.results("grow.delegate")).containsExactly(AuditResult.DONE);
  }

  @Test
  void failureIsRetriedWithExponentialBackoff() throws Exception {
    system.write(home, 8 * GIB + 1);
    fixture.configure("growth:\n" + POOLS);

    var inventory = system.inventory();
    system.unreliable(new Random(1), 1, EnumSet.of(InjectedFault.FAILS));
    for (var poll = 0; poll < 4 * 60; poll++) {
      growth.run(inventory);
      fixture.time.pass(Duration.ofSeconds(15));
    }
    // In an hour: at 0, 1, 3, 7, 15, 25, 35, 45 and 55 minutes.
    assertThat(fixture.results("grow.pool-data")).hasSize(9).containsOnly(AuditResult.FAILED);
    assertThat(fixture.problems().of("host"))
        .singleElement()
        .satisfies(
            problem -> assertThat(ProblemStore.since(problem)).isEqualTo(AgentFixture.START));

    system.reliable();
    fixture.time.pass(Duration.ofMinutes(10));
    growth.run(inventory);
    assertThat(problems()).isEmpty();
  }

  @Test
  void aDryRunAddsNoDeviceAndGrowsNothing() throws Exception {
    system = new InMemoryStorageSystem("host", fixture.time).group("vg0", 12 * GIB);
    system.thinPool("vg0", "thin", 10 * GIB, GIB / 2);
    home = system.thinVolume("thin", "home", 20 * GIB);
    system.write(home, 9 * GIB);
    var report = grow(growth(true), POOLS + "    spareDevices: [/dev/spare]\n");

    assertThat(report.lines())
        .singleElement()
        .satisfies(
            line -> assertThat(line.result().message()).isEqualTo("would give /dev/spare to vg0"));
    assertThat(system.applied()).isEmpty();
    assertThat(fixture.results("grow.pool-data")).containsExactly(AuditResult.DRY_RUN);
  }

  @Test
  void aPoolThatTakesNoChangesIsNotExtended() throws Exception {
    system.write(home, 9 * GIB);
    system.setHealth(
        "thin", new HealthStatus(HealthStatus.State.READ_ONLY, "its metadata needs a check"));
    grow(POOLS);

    assertThat(system.applied()).isEmpty();
    assertThat(fixture.problems().of("host"))
        .anyMatch(problem -> problem.detail().contains("its metadata needs a check"));
  }

  @Test
  void theLatestFiguresCountAndNotTheInventorys() throws Exception {
    var old = system.inventory();
    system.write(home, 9 * GIB);
    var fresh = old.withUsage(system.monitoring().usage());

    assertThat(fresh.pool("thin").orElseThrow().data().usedBytes()).isEqualTo(9 * GIB);
    assertThat(fresh.volume(home).orElseThrow().data().usedBytes()).isEqualTo(9 * GIB);
    assertThat(old.withUsage(List.of())).isEqualTo(old);
  }
}
