package io.lumeo.agent.runs;

import static io.lumeo.agent.AgentFixture.GIB;
import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.agent.AgentFixture;
import io.lumeo.agent.ForecastSource;
import io.lumeo.agent.JobRunContext;
import io.lumeo.agent.JobRunRecord;
import io.lumeo.agent.ManagedHost;
import io.lumeo.agent.RecurringHostJob;
import io.lumeo.agent.process.ClockJumpDetector;
import io.lumeo.block.StorageException;
import io.lumeo.changes.JobActionResult;
import io.lumeo.policies.PolicyRunKey;
import io.lumeo.policies.SnapshotTags;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.Plan;
import io.lumeo.testing.InMemoryStorageSystem;
import io.lumeo.testing.Slow;
import io.lumeo.testing.TestRepetitions;
import io.lumeo.testing.TmpfsTempDirFactory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneId;
import java.time.temporal.IsoFields;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Simulates ten years of a policy on one host with the real agent code, including restarts,
/// downtime and clock jumps. No run may be duplicated or lost, no wrong snapshot may be deleted,
/// and dry runs must match real runs.
///
/// Outside the nightly check it simulates 18 months, enough for every retention rule to delete
/// snapshots.
@Execution(ExecutionMode.CONCURRENT)
class LongTermScheduleTest {
  private static final Instant END =
      AgentFixture.START.plus(Duration.ofDays(TestRepetitions.of(550, 3653)));

  /// The state of one simulation.
  private static final class History implements AutoCloseable {
    private final Path directory;
    private final AgentFixture fixture;
    private final InMemoryStorageSystem system;
    private final ManagedHost host;
    private final ResolvedPolicy terms;
    private final ZoneId zone;
    private ClockJumpDetector clock;
    private SnapshotScheduler protection;

    History(String schedule, String zone) throws IOException {
      // Prefer tmpfs, because each of about ten thousand records is synced.
      directory = TmpfsTempDirFactory.create();
      fixture = new AgentFixture(directory);
      system = new InMemoryStorageSystem("host", fixture.time).group("vg0", 100 * GIB);
      system.thinPool("vg0", "thin", 50 * GIB, GIB);
      system.thinVolume("thin", "home", 10 * GIB);
      host = AgentFixture.host(system);
      this.zone = ZoneId.of(zone);
      terms =
          ResolvedPolicy.of(
              fixture
                  .configure(
                      """
                      policies:
                        - id: p
                          volumes:
                            - name: home
                          schedule: %s
                          zone: %s
                          jitter: 5m
                      """
                          .formatted(schedule, zone))
                  .policies()
                  .getFirst());
      start();
    }

    private void start() throws IOException {
      clock = ClockJumpDetector.open(fixture.time, fixture.state().database());
      protection = protection();
    }

    private SnapshotScheduler protection() {
      return new SnapshotScheduler(context(false));
    }

    JobRunContext context(boolean isDry) {
      return new JobRunContext(
          host,
          fixture.state(isDry),
          ForecastSource.none(),
          clock::recentJump,
          Set.of(),
          () -> false);
    }

    Instant round() throws Exception {
      return protection.round(List.of(terms));
    }

    void restart() throws IOException {
      fixture.restart();
      start();
    }

    List<Plan> applied(Class<? extends Change> kind) {
      return system.applied().stream().filter(plan -> kind.isInstance(plan.change())).toList();
    }

    /// Returns the runs that created a snapshot, in order.
    List<PolicyRunKey> made() {
      return applied(Change.CreateSnapshot.class).stream()
          .map(plan -> SnapshotTags.run(((Change.CreateSnapshot) plan.change()).tags()))
          .toList();
    }

    /// Returns the names of the existing snapshots.
    Set<String> present() throws StorageException {
      var names = new TreeSet<String>();
      VolumeSelection.snapshotVolumes(system.inventory())
          .forEach(volume -> names.add(volume.name()));
      return names;
    }

    /// A reference implementation of retention with 7 daily, 4 weekly and 12 monthly snapshots.
    Set<String> kept(List<Instant> instants) {
      var kept = new TreeSet<String>();
      keep(instants, 7, LocalDate::toString, kept);
      keep(
          instants,
          4,
          day ->
              day.get(IsoFields.WEEK_BASED_YEAR) + "/" + day.get(IsoFields.WEEK_OF_WEEK_BASED_YEAR),
          kept);
      keep(instants, 12, day -> day.getYear() + "/" + day.getMonthValue(), kept);
      return kept;
    }

    private void keep(
        List<Instant> instants, int count, Function<LocalDate, String> bucket, Set<String> kept) {
      var newest = new LinkedHashMap<String, Instant>();
      for (var instant : instants.reversed()) {
        newest.putIfAbsent(bucket.apply(instant.atZone(zone).toLocalDate()), instant);
      }
      newest.values().stream()
          .limit(count)
          .map(instant -> new PolicyRunKey("p", instant).snapshotName("home"))
          .forEach(kept::add);
    }

    @Override
    public void close() throws IOException {
      fixture.close();
      try (var files = Files.walk(directory)) {
        for (var file : files.sorted(Comparator.reverseOrder()).toList()) {
          Files.delete(file);
        }
      }
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"Europe/Berlin", "Australia/Lord_Howe"})
  @Slow
  void everyScheduledRunExecutesOnceAndCorrectSnapshotsRemain(String zone) throws Exception {
    try (var history = new History("30 2 * * *", zone)) {
      var next = history.round();
      var days = 0;
      while (next.isBefore(END)) {
        history.fixture.time.passUntil(next);
        days++;
        if (days % 300 == 0) {
          history.restart();
          history.fixture.time.pass(Duration.ofMinutes(15)); // until the clock is trusted
        }
        next = days % 50 == 0 ? foretoldRound(history) : history.round();
        if (days % 50 == 0) {
          assertThat(history.present()).isEqualTo(history.kept(scheduled(history, next)));
        }
      }
      assertThat(history.made().stream().map(PolicyRunKey::scheduledAt).toList())
          .isEqualTo(scheduled(history, next));
      assertThat(history.fixture.isIntact()).isTrue();
    }
  }

  /// Everything that was scheduled since the beginning and is due before `next`.
  private static List<Instant> scheduled(History history, Instant next) {
    var instants = new ArrayList<Instant>();
    var timetable = history.terms.timetable();
    for (var at = timetable.next(AgentFixture.START);
        timetable.dueAt(at).isBefore(next);
        at = timetable.next(at)) {
      instants.add(at);
    }
    return instants;
  }

  /// Runs the next round and verifies that a dry run predicted its new snapshots and the resulting
  /// deletions.
  private static Instant foretoldRound(History history) throws Exception {
    var before = history.present();
    var foretold = foretold(history);
    assertThat(history.present()).as("a dry run changes nothing").isEqualTo(before);
    var next = history.round();
    var after = history.present();
    var happened = new TreeSet<String>();
    after.stream().filter(name -> !before.contains(name)).forEach(name -> happened.add("+" + name));
    before.stream().filter(name -> !after.contains(name)).forEach(name -> happened.add("-" + name));
    assertThat(happened).isEqualTo(foretold);
    return next;
  }

  private static Set<String> foretold(History history) throws Exception {
    var now = history.fixture.time.instant();
    var due = history.terms.timetable().newestDue(now);
    var dry = history.context(true);
    var made =
        history.fixture.runs().isBegun(RecurringHostJob.snapshot("p"), "host", due)
            ? new JobRunReport()
            : new SnapshotPolicyRun(dry, history.terms, due)
                .run(
                    VolumeSelection.uuids(
                        history.terms.volumes("host", history.system.inventory())),
                    history.host.system().basicInventory());
    var deleted = new RetentionRun(dry).runAfter(made, history.terms);
    var foretold = new TreeSet<String>();
    for (var line : made.lines()) {
      if (line.result() instanceof JobActionResult.DryRun(var plan)
          && plan.change() instanceof Change.CreateSnapshot change) {
        foretold.add("+" + change.name());
      }
    }
    deleted.lines().forEach(line -> foretold.add("-" + line.object()));
    return foretold;
  }

  @Test
  @Slow
  void downtimeLosesNoRunWithoutSayingSo() throws Exception {
    var random = new Random(42);
    try (var history = new History("30 2 * * *", "Europe/Berlin")) {
      var next = history.round();
      while (next.isBefore(END)) {
        history.fixture.time.passUntil(next);
        var isDown = random.nextInt(20) == 0;
        if (isDown) {
          history.fixture.time.pass(Duration.ofHours(random.nextInt(24 * 40)));
          if (random.nextInt(4) == 0) {
            history.restart();
          }
        }
        next = isDown ? foretoldRound(history) : history.round();
      }
      var made = history.made();
      var all = scheduled(history, next);
      assertThat(made).doesNotHaveDuplicates();
      assertThat(all).containsAll(made.stream().map(PolicyRunKey::scheduledAt).toList());
      assertThat(
              made.size() + history.fixture.runs().skipped(RecurringHostJob.snapshot("p"), "host"))
          .isEqualTo(all.size());
      assertThat(history.present()).hasSizeGreaterThanOrEqualTo(7);
    }
  }

  @Test
  @Slow
  void clockChangesCauseNoDuplicateRunsOrWrongDeletions() throws Exception {
    var random = new Random(7);
    try (var history = new History("0 */6 * * *", "America/New_York")) {
      var trashed = new HashMap<String, Long>();
      var purged = 0;
      var jumps = 0;
      history.round();
      for (var step = 0; step < 1500; step++) {
        history.fixture.time.pass(Duration.ofHours(6));
        var jump = Duration.ZERO;
        if (random.nextInt(30) == 0) {
          jump = Duration.ofHours(random.nextInt(24 * 60) - 24L * 30);
          history.fixture.time.set(history.fixture.time.instant().plus(jump));
          jumps++;
          // After a restart, a forward jump is indistinguishable from downtime.
          if (jump.isNegative() && random.nextInt(2) == 0) {
            history.restart();
          }
        }
        var before = history.system.applied().size();
        if (step % 50 == 0 || !jump.isZero()) {
          foretoldRound(history);
        } else {
          history.round();
        }
        var applied = history.system.applied();
        for (var plan : applied.subList(before, applied.size())) {
          switch (plan.change()) {
            case Change.Trash trash -> {
              assertThat(jump.abs()).isLessThanOrEqualTo(Duration.ofHours(6));
              assertThat(trashed.put(trash.volume(), history.fixture.time.nanos())).isNull();
            }
            case Change.Purge purge -> {
              var since = history.fixture.time.nanos() - trashed.get(purge.volume());
              assertThat(Duration.ofNanos(since)).isGreaterThanOrEqualTo(Duration.ofHours(23));
              purged++;
            }
            default -> assertThat(plan.change()).isInstanceOf(Change.CreateSnapshot.class);
          }
        }
        assertThat(history.present().size()).isGreaterThanOrEqualTo(Math.min(2, step));
      }
      assertThat(jumps).isGreaterThan(25);
      assertThat(history.made()).doesNotHaveDuplicates();
      assertThat(purged).isGreaterThan(100);
      assertThat(history.fixture.runs().inProgress("host")).isEmpty();
      assertThat(
              history
                  .fixture
                  .runs()
                  .latest(RecurringHostJob.snapshot("p"), "host", Integer.MAX_VALUE))
          .allMatch(JobRunRecord::succeeded);
    }
  }

  @Test
  @Slow
  void aSecondAgentOnTheSameStateWouldFindEveryRunBegun() throws Exception {
    try (var history = new History("30 * * * *", "UTC")) {
      var next = history.round();
      for (var hour = 0; hour < 50; hour++) {
        history.fixture.time.passUntil(next);
        next = history.round();
        history.restart();
        assertThat(history.round()).isEqualTo(next);
      }
      assertThat(history.made()).hasSize(50).doesNotHaveDuplicates();
    }
  }
}
