package io.lumeo.compatibility.policies;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.agent.AgentFixture;
import io.lumeo.agent.ForecastSource;
import io.lumeo.agent.JobRunContext;
import io.lumeo.agent.process.ClockJumpDetector;
import io.lumeo.agent.runs.AutoExtendRun;
import io.lumeo.agent.runs.ResolvedPolicy;
import io.lumeo.agent.runs.SnapshotScheduler;
import io.lumeo.agent.runs.TrashPurger;
import io.lumeo.agent.validation.IneffectiveSetting;
import io.lumeo.configuration.Configuration;
import io.lumeo.configuration.settings.GrowthSettings;
import io.lumeo.configuration.settings.SnapshotSettings;
import io.lumeo.policies.AutoExtendTargetKind;
import io.lumeo.policies.RetentionCalendarPeriod;
import io.lumeo.policies.RetentionPolicy;
import io.lumeo.problem.Problem;
import io.lumeo.problem.ProblemCode;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.SpaceUsage;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.Volume;
import io.lumeo.storage.health.HealthStatus;
import io.lumeo.storage.naming.VolumeTags;
import java.nio.file.Files;
import java.time.Duration;
import java.time.Instant;
import java.time.ZonedDateTime;
import java.time.temporal.ChronoUnit;
import java.time.temporal.IsoFields;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/// Runs the agent's snapshot, retention, trash and growth rounds for a year of writes, outages and
/// restarts, and compares the snapshots after each round with a model of the policy's summary.
final class SimulatedYear {
  /// The most that is overwritten between two polls. A new store has 6 % above its threshold.
  static final int MAX_WRITE_PERCENT = 5;

  private static final Duration YEAR = Duration.ofDays(366);
  private static final Duration MAX_OUTAGE = Duration.ofDays(25);

  private final AgentFixture agent;
  private final SimulatedStorage storage;
  private final Random random;
  private final Configuration configuration;
  private final ResolvedPolicy policy;
  private final Instant start;

  /// Whether the volume group may be too small for all snapshots once their stores have grown.
  private final boolean isTight;

  private StorageSystem system;
  private ClockJumpDetector clock;
  private SnapshotScheduler scheduler;
  private AutoExtendRun growth;
  private Inventory inventory;
  private Instant next = Instant.EPOCH;
  private int runs;

  /// Each measure of state after each run, in the first and in the second half of the year.
  private final List<Map<String, List<Long>>> samples = List.of(new TreeMap<>(), new TreeMap<>());

  /// @param agent configured with one policy for the volume `data`
  SimulatedYear(AgentFixture agent, SimulatedStorage storage, Random random, boolean isTight)
      throws Exception {
    this.agent = agent;
    this.storage = storage;
    this.random = random;
    this.isTight = isTight;
    configuration = agent.state().configuration().get();
    policy = ResolvedPolicy.of(configuration.policies().getFirst());
    agent.time.pass(Duration.ofMinutes(20)); // no run is scheduled or delayed by jitter now
    start = now();
    startAgent();
    inventory = system.inventory();
  }

  private void startAgent() throws Exception {
    system = storage.open();
    clock = ClockJumpDetector.open(agent.time, agent.state().database());
    var context =
        new JobRunContext(
            AgentFixture.host(system),
            agent.state(),
            new BurstForecasts(),
            clock::recentJump,
            Set.of(),
            () -> false);
    scheduler = new SnapshotScheduler(context);
    growth = new AutoExtendRun(context);
  }

  /// Returns why the configuration is refused; empty if it is accepted.
  List<String> obstacles() {
    return IneffectiveSetting.in(configuration, List.of(inventory)).stream()
        .filter(IneffectiveSetting::isPermanent)
        .map(IneffectiveSetting::message)
        .toList();
  }

  /// Runs the year.
  ///
  /// @param maxRuns about the most snapshots to take; longer outages make up the rest of the year
  void run(int maxRuns) throws Exception {
    round(false);
    while (now().isBefore(start.plus(YEAR))) {
      agent.time.passUntil(next);
      round(true);
      if (maxRuns >= YEAR.toDays()) {
        measure();
      }
      work();
      var behind = Duration.between(now(), start.plus(YEAR.multipliedBy(runs).dividedBy(maxRuns)));
      if (behind.compareTo(MAX_OUTAGE) > 0) {
        outage(MAX_OUTAGE);
      } else if (random.nextInt(40) == 0) {
        outage(random.nextBoolean() ? Duration.ofMinutes(1) : Duration.ofHours(random.nextInt(96)));
      }
    }
    checkState();
  }

  private void measure() throws Exception {
    var trash = inventory.volumes().stream().filter(it -> VolumeTags.isInTrash(it.tags()));
    sample("trash", trash.count());
    sample("volumes", (long) inventory.volumes().size());
    sample("unfinished plans", (long) system.recovery().unfinishedPlans().size());
    sample("unfinished runs", (long) agent.runs().inProgress("host").size());
    var tables =
        agent
            .state()
            .database()
            .read(handle ->
                handle
                    .select("SELECT name FROM sqlite_master WHERE type = 'table'")
                    .mapTo(String.class)
                    .list());
    tables.forEach(table -> sample(table, rows(table)));
  }

  private void sample(String measure, long value) {
    var half = samples.get(now().isBefore(start.plus(YEAR.dividedBy(2))) ? 0 : 1);
    half.computeIfAbsent(measure, _ -> new ArrayList<>()).add(value);
  }

  /// Checks, after a year without omitted runs, that the second half needed no more state than the
  /// first. It compares medians, since an outage can send all snapshots to the trash at once.
  ///
  /// The run history and the audit index are kept for 400 days by design, so they may only grow at
  /// a steady rate. `ledger_end` is pruned to 1,000 rows from time to time.
  void checkPlateau() {
    assertThat(samples.getLast()).containsKeys("trash", "run", "audit_record", "ledger_end");
    samples
        .getLast()
        .forEach((measure, second) -> {
          var first = samples.getFirst().getOrDefault(measure, List.of(0L));
          switch (measure) {
            case "run", "audit_record", "audit_target" ->
                assertThat(second.getLast())
                    .as(measure)
                    .isLessThanOrEqualTo(first.getLast() * 9 / 4);
            case "ledger_end" -> assertThat(median(second)).as(measure).isLessThanOrEqualTo(1200);
            default -> assertThat(median(second)).as(measure).isLessThanOrEqualTo(median(first));
          }
        });
  }

  private static long median(List<Long> values) {
    return values.stream().sorted().toList().get(values.size() / 2);
  }

  /// Most periods are quiet. The agent polls after each write.
  private void work() throws Exception {
    var isBusy = random.nextInt(12) == 0;
    var writes = isBusy ? 4 : 1;
    var pause = Duration.between(now(), next).dividedBy(writes + 1);
    for (var i = 0; i < writes; i++) {
      agent.time.pass(pause);
      storage.write(isBusy ? MAX_WRITE_PERCENT : 1);
      storage.fill(50 + (int) Duration.between(start, now()).toDays() / 5);
      var valid = valid();
      inventory = system.inventory();
      if (isTight) {
        assertThat(valid())
            .as("the newest store does not overflow")
            .containsAll(valid.reversed().stream().limit(1).toList());
      } else if (policy.settings().snapshot().storeMaximum().isEmpty()) {
        assertThat(valid()).as("no store overflows while the agent runs").isEqualTo(valid);
      }
      grow();
    }
    if (random.nextInt(4) == 0) {
      round(false);
    }
  }

  /// Stores may overflow, since nothing extends them.
  private void outage(Duration length) throws Exception {
    agent.time.pass(length);
    storage.write(random.nextInt(30));
    agent.restart();
    startAgent();
    inventory = system.inventory();
    grow();
    round(false);
  }

  private void grow() throws Exception {
    var before = volume();
    var valid = valid();
    var stores = stores();
    if (!growth.run(inventory).lines().isEmpty()) {
      inventory = system.inventory();
    }
    stores()
        .forEach((uuid, store) -> {
          if (store.sizeBytes() > stores.getOrDefault(uuid, store).sizeBytes()) {
            assertThat(store.ratio()).as("a burst inflates no store").isGreaterThan(0.5);
          }
        });
    var isClassic = before.kind() == Volume.Kind.THICK;
    if (isClassic && volume().sizeBytes() > before.sizeBytes() && !valid.isEmpty()) {
      assertThat(policy.settings().snapshot().onOriginGrowth())
          .contains(SnapshotSettings.OriginGrowth.DELETE);
      assertThat(valid()).as("a new snapshot replaces those that yielded").hasSize(1);
    } else if (isTight) {
      assertThat(valid())
          .hasSizeGreaterThanOrEqualTo(Math.min(valid.size(), policy.retention().minimum()));
    } else {
      assertThat(valid()).isEqualTo(valid);
    }
    var fileSystem = volume().fileSystem();
    var usage = fileSystem == null ? null : fileSystem.usage();
    if (usage != null
        && configuration.growth().stream()
            .anyMatch(rule -> rule.target() instanceof GrowthSettings.VolumeTarget)
        && !(isClassic
            && policy.settings().snapshot().onOriginGrowth().orElseThrow()
                == SnapshotSettings.OriginGrowth.KEEP)) {
      assertThat(usage.ratio()).as("the volume grows in time").isLessThan(0.81);
    }
  }

  private void round(boolean isDue) throws Exception {
    var known = new TreeSet<>(valid());
    next = scheduler.round(List.of(policy), inventory);
    inventory = system.inventory();
    var valid = valid();
    var isNew = known.addAll(valid);
    runs += isNew ? 1 : 0;
    assertThat(isNew || !isDue)
        .as("a snapshot at %s: %s", now(), agent.problems().of("host"))
        .isTrue();
    assertThat(agent.problems().of("host"))
        .as("at %s", now())
        .noneMatch(problem -> problem.code() == ProblemCode.SNAPSHOT_RUN_FAILED);
    var promised = promised(known);
    var isTrusted = clock.recentJump().isZero();
    if (isTight && !valid.containsAll(promised)) {
      assertThat(valid).hasSizeGreaterThanOrEqualTo(policy.retention().minimum());
      assertThat(agent.records("snapshot.purge").getLast().entry().reason())
          .contains("free in the volume group");
    } else if (isNew && isTrusted) {
      assertThat(valid).as("at %s", now()).containsExactlyElementsOf(promised);
    } else {
      assertThat(valid).as("at %s", now()).containsAll(promised);
    }
    if (isTrusted) {
      assertThat(TrashPurger.expired(inventory, now().minusSeconds(1))).isEmpty();
    }
    assertThat(inventory.volumes())
        .filteredOn(it -> it.kind() == Volume.Kind.CLASSIC_SNAPSHOT && it.health().isOk())
        .hasSizeLessThanOrEqualTo(policy.settings().snapshot().perOrigin() + 1);
  }

  /// The model of the retention rules.
  private TreeSet<Instant> promised(TreeSet<Instant> taken) {
    var rules = policy.retention();
    var kept = new TreeSet<Instant>();
    taken.reversed().stream().limit(rules.last()).forEach(kept::add);
    var within = rules.within();
    if (within != null) {
      kept.addAll(taken.tailSet(now().minus(within)));
    }
    rules
        .buckets()
        .forEach((period, count) -> {
          var chosen = new LinkedHashMap<Object, Instant>();
          for (var at : taken.reversed()) {
            chosen.merge(
                bucket(period, at.atZone(rules.zone())),
                at,
                (newer, older) -> rules.pick() == RetentionPolicy.Pick.NEWEST ? newer : older);
          }
          chosen.values().stream().limit(count).forEach(kept::add);
        });
    for (var at : taken.reversed()) {
      if (kept.size() < rules.minimum()) {
        kept.add(at);
      }
    }
    return kept;
  }

  private static Object bucket(RetentionCalendarPeriod period, ZonedDateTime time) {
    return switch (period) {
      case HOUR -> time.truncatedTo(ChronoUnit.HOURS);
      case DAY -> time.toLocalDate();
      case WEEK ->
          time.get(IsoFields.WEEK_BASED_YEAR) + "/" + time.get(IsoFields.WEEK_OF_WEEK_BASED_YEAR);
      case MONTH -> time.toLocalDate().withDayOfMonth(1);
      case QUARTER -> time.getYear() + "/" + time.get(IsoFields.QUARTER_OF_YEAR);
      case YEAR -> time.getYear();
    };
  }

  /// Only the run history and the audit log may grow, and only with the runs.
  private void checkState() throws Exception {
    agent.time.pass(Duration.ofHours(2));
    round(false);
    assertThat(valid()).hasSizeLessThanOrEqualTo(policy.retention().maxKept(policy.timetable()));
    assertThat(system.recovery().unfinishedPlans()).isEmpty();
    assertThat(agent.runs().inProgress("host")).isEmpty();
    assertThat(agent.recorder().open("host")).isEmpty();
    assertThat(agent.problems().of("host"))
        .hasSizeLessThanOrEqualTo(policy.settings().snapshot().perOrigin() + 1)
        .extracting(Problem::code)
        .doesNotContain(ProblemCode.SNAPSHOT_CLEAN_UP_FAILED);
    assertThat(rows("run")).isLessThanOrEqualTo(3L * runs);
    assertThat(rows("audit_record")).isLessThanOrEqualTo(25L * runs);
    assertThat(rows("ledger_holder")).isZero();
    try (var files = Files.walk(Files.createDirectories(storage.state()))) {
      assertThat(files.filter(Files::isRegularFile).count())
          .as("the last 200 plans, and locks")
          .isLessThan(210);
    }
    assertThat(storage.catalogBytes()).isLessThan(256 << 10);
  }

  private long rows(String table) {
    return agent
        .state()
        .database()
        .read(handle -> handle.select("SELECT count(*) FROM " + table).mapTo(Long.class).one());
  }

  /// The creation times of the snapshots that can be restored, outside the trash.
  private List<Instant> valid() {
    return inventory.volumes().stream()
        .filter(it -> it.isSnapshot() && !VolumeTags.isInTrash(it.tags()))
        .filter(it -> it.health().state() != HealthStatus.State.INVALID)
        .map(it -> Objects.requireNonNull(it.createdAt()))
        .sorted()
        .toList();
  }

  /// The usage of each classic snapshot's store, by uuid.
  private Map<String, SpaceUsage> stores() {
    return inventory.volumes().stream()
        .filter(it -> it.kind() == Volume.Kind.CLASSIC_SNAPSHOT && it.data() != null)
        .collect(Collectors.toMap(Volume::uuid, it -> Objects.requireNonNull(it.data())));
  }

  private Volume volume() {
    return inventory.volumes().stream()
        .filter(it -> it.name().equals("data"))
        .findFirst()
        .orElseThrow();
  }

  private Instant now() {
    return agent.time.instant();
  }

  /// The worst case for stores: each poll finds a burst that overwrites 1 % of the volume a minute.
  private final class BurstForecasts implements ForecastSource {
    @Override
    public OptionalLong fillBytesPerHour(String host, String uuid, AutoExtendTargetKind target) {
      return target == AutoExtendTargetKind.SNAPSHOT_STORE
          ? OptionalLong.of(bytesPerMinute() * 60)
          : OptionalLong.empty();
    }

    @Override
    public Optional<Duration> timeToFull(String host, String uuid, AutoExtendTargetKind target) {
      return Optional.ofNullable(stores().get(uuid))
          .map(store -> (store.sizeBytes() - store.usedBytes()) * 60 / bytesPerMinute())
          .map(Duration::ofSeconds);
    }

    private long bytesPerMinute() {
      return volume().sizeBytes() / 100;
    }
  }
}
