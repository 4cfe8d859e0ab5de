package io.lumeo.agent.runs;

import static io.lumeo.agent.AgentFixture.GIB;
import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.agent.AgentFixture;
import io.lumeo.agent.InstallationId;
import io.lumeo.agent.RecurringHostJob;
import io.lumeo.agent.SequentialReplicator;
import io.lumeo.agent.backup.UnownedCopies;
import io.lumeo.audit.AuditResult;
import io.lumeo.block.StorageException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.configuration.Configuration;
import io.lumeo.copies.SnapshotDamage;
import io.lumeo.policies.RetentionCandidate;
import io.lumeo.problem.Problem;
import io.lumeo.problem.ProblemCode;
import io.lumeo.storage.StorageCapability;
import io.lumeo.storage.Volume;
import io.lumeo.storage.content.VolumeDamage;
import io.lumeo.storage.content.VolumeRange;
import io.lumeo.storage.naming.ReplicaTags;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.Change;
import io.lumeo.testing.InMemoryStorageSystem;
import io.lumeo.testing.InMemoryStorageSystem.InjectedFault;
import io.lumeo.testing.SeededTest;
import io.lumeo.testing.Slow;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Verifies that a policy's snapshots are replicated to another host despite network failures.
class SnapshotReplicatorTest {
  private static final String ID = "p.on.backup";
  private static final String HELD = "lumeo.hold=" + ID;
  private static final String BACKUP =
      """
        - name: backup
          kind: lvm
          ssh: backup
      """;
  private static final String POLICY =
      """
      policies:
        - id: p
          volumes:
            - host: host
              name: h*
          schedule: 30 2 * * *
      """;
  private static final String COPIES =
      """
          copies:
            - to: backup
              pool: vg1/copies
              retention: {daily: 5, weekly: 0, monthly: 3}
      """;

  @TempDir Path directory;

  private AgentFixture fixture;
  private Configuration configuration;
  private InMemoryStorageSystem source;
  private InMemoryStorageSystem backup;
  private String home;
  private SequentialReplicator copying;
  private SequentialReplicator copyingOfBackup;
  private SnapshotScheduler protection;
  private SnapshotScheduler protectionOfBackup;

  @BeforeEach
  void begin() throws IOException {
    fixture = new AgentFixture(directory);
    source =
        new InMemoryStorageSystem("host", fixture.time)
            .group("vg0", 100 * GIB)
            .thinPool("vg0", "thin", 50 * GIB, GIB);
    backup =
        new InMemoryStorageSystem("backup", fixture.time)
            .group("vg1", 100 * GIB)
            .thinPool("vg1", "copies", 50 * GIB, GIB);
    home = source.thinVolume("thin", "home", GIB);
    source.overwrite(home, new VolumeRange(0, 1 << 20));
    configure(POLICY + COPIES);
    start();
  }

  private void configure(String policies) {
    configuration = fixture.configure(BACKUP + policies);
  }

  /// Simulates a process start.
  private void start() throws IOException {
    copying = copying(source);
    copyingOfBackup = copying(backup);
    protection = protection(source);
    protectionOfBackup = protection(backup);
  }

  private SequentialReplicator copying(InMemoryStorageSystem system) {
    return new SequentialReplicator(
        fixture.on(AgentFixture.host(system)),
        name -> Optional.of(name).filter("backup"::equals).map(_ -> AgentFixture.host(backup)));
  }

  private SnapshotScheduler protection(InMemoryStorageSystem system) throws IOException {

    return new SnapshotScheduler(fixture.on(AgentFixture.host(system)));
  }

  @AfterEach
  void end() throws IOException {
    fixture.close();
  }

  private void protect() throws Exception {
    for (var host : List.of("host", "backup")) {
      var terms = configuration.policiesOn(host).stream().map(ResolvedPolicy::of).toList();
      (host.equals("host") ? protection : protectionOfBackup).round(terms);
    }
  }

  /// Replicates until nothing is pending.
  private Instant copy() throws Exception {
    var next = copying.round();
    while (!next.isAfter(fixture.time.instant())) {
      next = copying.round();
    }
    return next;
  }

  private void nextDay() throws Exception {
    fixture.time.pass(Duration.ofDays(1));
    protect();
  }

  private List<Volume> copies() {
    return VolumeSelection.snapshotVolumes(backup.contents()).toList();
  }

  private List<String> held() {
    return source.contents().volumes().stream()
        .filter(volume -> volume.tags().contains(HELD))
        .map(Volume::name)
        .toList();
  }

  @Test
  void aReusedIdLeavesTheCopiesOfOtherVolumes() throws Exception {
    protect();
    for (int day = 0; day < 3; day++) {
      nextDay();
      copy();
    }
    var keepOne =
        COPIES.replace("daily: 5, weekly: 0, monthly: 3", "daily: 1, weekly: 0, monthly: 0");

    configure(POLICY.replace("h*", "mail") + keepOne);
    assertThat(expiredCopies()).isEmpty();
    copy();
    assertThat(expiredCopies()).isEmpty();
    configure(POLICY + keepOne);
    copy();
    assertThat(expiredCopies()).isNotEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aNewVolumeWithAnOldNameLeavesTheOldOnesCopies(boolean changesRetention) throws Exception {
    var byAge =
        COPIES.replace(
            "daily: 5, weekly: 0, monthly: 3", "within: 5d, daily: 0, weekly: 0, monthly: 0");
    configure(POLICY + byAge);
    protect();
    for (int day = 0; day < 4; day++) {
      nextDay();
      copy();
    }
    var old = copies().stream().map(Volume::uuid).toList();

    source.apply(source.plan(new Change.Rename(home, "former")), ProgressMonitor.none());
    source.thinVolume("thin", "home", GIB);
    configure(POLICY + (changesRetention ? byAge.replace("5d", "1d") : byAge));
    for (int day = 0; day < 12; day++) {
      nextDay();
      copy();
    }

    assertThat(copies())
        .map(Volume::uuid)
        .containsAll(old)
        .hasSizeBetween(old.size() + 2, old.size() + 7);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void copiesOfADeletedVolumeExpireOnlyWithItsSnapshots(boolean expiresDeleted) throws Exception {
    var byAge =
        COPIES.replace(
            "daily: 5, weekly: 0, monthly: 3", "within: 5d, daily: 0, weekly: 0, monthly: 0");
    configure(POLICY + (expiresDeleted ? "    retention: {deletedVolumes: 30d}\n" : "") + byAge);
    var pool = source.inventory().volume(home).orElseThrow().pool();
    source.apply(source.plan(new Change.Rename(home, "unselected")), ProgressMonitor.none());
    source.apply(
        source.plan(new Change.CreateVolume(pool, "here", GIB, new TreeSet<>())),
        ProgressMonitor.none());
    var volume = source.inventory().volume("vg0/here").orElseThrow().uuid();
    protect();
    for (int day = 0; day < 4; day++) {
      nextDay();
      copy();
    }
    int before = copies().size();

    source.apply(source.plan(new Change.Delete(volume)), ProgressMonitor.none());
    for (int day = 0; day < 12; day++) {
      nextDay();
      copy();
    }

    assertThat(copies())
        .matches(left -> expiresDeleted ? left.size() < before : left.size() == before);
  }

  @Test
  void aCopyThatIsMarkedAsDamagedIsSentAgainOnce() throws Exception {
    protect();
    nextDay();
    copy();
    var bad = copies().getLast();
    SnapshotDamage.mark(
        backup,
        bad,
        List.of(new VolumeRange(0, 4096)),
        (system, change) -> system.apply(system.plan(change), ProgressMonitor.none()));

    copy();
    copy();

    assertThat(copies())
        .filteredOn(copy -> !VolumeDamage.returnsWrongData(copy))
        .singleElement()
        .matches(copy -> copy.createdAt().equals(bad.createdAt()));
  }

  @Test
  void aCopiedStateDirectorySendsNothingToTheOriginalsTarget() throws Exception {
    protect();
    nextDay();
    copy();
    var state = configuration.state();
    var original =
        Files.move(state.resolve("backup-catalog.json"), directory.resolve("original.json"));
    // Another inode number is what a copy of the directory finds in the file.
    Files.writeString(
        state.resolve("backup-catalog.json"),
        Files.readString(original).replaceFirst("(\"inode\": ?)", "$11"));
    int applied = backup.applied().size();

    nextDay();
    copy();
    assertThat(backup.applied()).hasSize(applied);
    assertThat(fixture.problems().all()).singleElement().asString().contains("this is a copy");

    var target = AgentFixture.host(backup);
    fixture
        .on(target)
        .catalog()
        .takeOver(SnapshotCopyTarget.on(target, Optional.empty()).address());
    nextDay();
    copy();
    assertThat(copies()).hasSize(3);
  }

  /// Neither has a record of the target. They are twins if the state had an ID when it was copied.
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aPoolThatWasCopiedBeforeItsFirstRoundDoesNotBecomeASecondWriter(
      boolean isTwin, @TempDir Path copied) throws Exception {
    var database = fixture.state().database();
    var first =
        InstallationId.open(database, directory, new Random(1)).scope(AgentFixture.host(backup));
    var second =
        (isTwin
                ? InstallationId.open(database, copied, new Random(1))
                : new InstallationId("0123456789abcdef"))
            .scope(AgentFixture.host(backup));
    copying =
        new SequentialReplicator(fixture.on(AgentFixture.host(source)), _ -> Optional.of(first));
    protect();
    nextDay();
    copy();
    int applied = backup.applied().size();

    Files.delete(configuration.state().resolve("backup-catalog.json"));
    copying =
        new SequentialReplicator(fixture.on(AgentFixture.host(source)), _ -> Optional.of(second));
    nextDay();
    copy();
    assertThat(backup.applied()).hasSize(applied);
    assertThat(fixture.problems().all())
        .singleElement()
        .asString()
        .contains("another copy of this pool");

    SnapshotCopyTarget.on(second, Optional.empty()).claim(fixture.on(second).catalog()); // adoption
    nextDay();
    copy();
    assertThat(backup.applied()).hasSizeGreaterThan(applied);
  }

  private List<RetentionCandidate> expiredCopies() throws StorageException {
    var policy = ResolvedPolicy.of(configuration.policiesOn("backup").getLast());
    return RetentionRun.plan(
            policy, backup.inventory(), Set.of(), fixture.time.instant(), Duration.ZERO)
        .deletions();
  }

  @Test
  void aCopiedInstallationLeavesTheOriginalsCopiesUntilItAdoptsThem(@TempDir Path copied)
      throws Exception {
    var database = fixture.state().database();
    var original =
        InstallationId.open(database, directory, new Random(1)).scope(AgentFixture.host(backup));
    var twin =
        InstallationId.open(database, copied, new Random(1)).scope(AgentFixture.host(backup));
    copying =
        new SequentialReplicator(fixture.on(AgentFixture.host(source)), _ -> Optional.of(original));
    protect();
    nextDay();
    copy();
    var first = copies().getFirst().uuid();

    copying =
        new SequentialReplicator(fixture.on(AgentFixture.host(source)), _ -> Optional.of(twin));
    protectionOfBackup = new SnapshotScheduler(fixture.on(twin));
    for (int day = 0; day < 8; day++) {
      nextDay();
      copy();
    }
    assertThat(copies()).map(Volume::uuid).contains(first);
    assertThat(fixture.problems().all())
        .anyMatch(problem -> problem.detail().contains("second writer"));

    UnownedCopies.find(
            "p", configuration.policy("p").copies().getFirst(), twin, twin.system().inventory())
        .adopt((system, change) -> system.apply(system.plan(change), ProgressMonitor.none()));
    nextDay();
    assertThat(copies()).map(Volume::uuid).doesNotContain(first);
  }

  @Test
  void aScheduledComparisonReplacesADamagedCopyAndAlertsUntilItIsDeleted() throws Exception {
    configure(POLICY + COPIES + "        comparison: {schedule: 0 4 * * *}\n");
    protect();
    for (int day = 0; day < 2; day++) {
      nextDay();
      copy();
    }
    var damaged = copies().getLast();
    int count = copies().size();
    backup.corrupt(damaged.uuid(), 0);

    fixture.time.pass(Duration.ofDays(1));
    copy();

    assertThat(copies())
        .hasSize(count)
        .allMatch(copy ->
            source.hasSameContent(
                VolumeTags.copySourceIn(copy.tags()).orElseThrow(), backup, copy.uuid()));
    assertThat(fixture.problems().all())
        .singleElement()
        .asString()
        .contains("differ from their source", damaged.name());

    backup.apply(backup.plan(new Change.Delete(damaged.uuid())), ProgressMonitor.none());
    copy();
    assertThat(fixture.problems().all()).isEmpty();
  }

  /// The job that verifies the target host's own snapshots also verifies the replicated ones.
  @Test
  void copiesAreVerifiedOnTarget() throws Exception {
    configure(POLICY + COPIES + "        verification: {schedule: 0 4 * * *}\n");
    var upkeep = new ScheduledMaintenance(fixture.on(AgentFixture.host(backup)));
    for (int day = 0; day < 3; day++) {
      nextDay();
      copy();
      upkeep.round(
          configuration.policiesOn("backup").stream().map(ResolvedPolicy::of).toList(), List.of());
    }
    assertThat(backup.inspections())
        .isNotEmpty()
        .allMatch(look ->
            copies().stream().map(Volume::uuid).anyMatch(copy -> copy.equals(look.snapshot())));
  }

  @Test
  void policySnapshotsAreReplicatedWithSeparateRetention() throws Exception {
    protect();
    for (int day = 0; day < 8; day++) {
      nextDay();
      copy();
    }
    protect();
    assertThat(copies()).hasSize(6); // five daily snapshots and one earlier monthly snapshot
    var newest = copies().getLast();
    assertThat(newest.name()).isEqualTo("host.home-p-20260309T023000Z");
    assertThat(newest.origin()).isEqualTo(home);
    assertThat(held()).containsExactly("home-p-20260309T023000Z");
    assertThat(fixture.runs().handledUpTo(RecurringHostJob.copy(ID), "host", Instant.MAX))
        .isEqualTo(newest.createdAt());
    assertThat(fixture.problems().all()).isEmpty();
    var trashed = fixture.records("snapshot.delete").getFirst().entry();
    assertThat(trashed.actor()).isEqualTo("policy:" + ID);
    assertThat(trashed.reason()).contains("past the 5 daily that are kept");
  }

  @Test
  void missedSnapshotsAreReplicatedWithinRetention() throws Exception {
    protect();
    for (int day = 0; day < 7; day++) {
      nextDay();
    }
    assertThat(copies()).isEmpty();
    copy();
    assertThat(copies().stream().map(Volume::name))
        .as("the oldest first, and none that would be deleted at once")
        .containsExactly(
            "host.home-p-20260304T023000Z",
            "host.home-p-20260305T023000Z",
            "host.home-p-20260306T023000Z",
            "host.home-p-20260307T023000Z",
            "host.home-p-20260308T023000Z");
  }

  @Test
  void aLineThatIsCutIsTriedAgainWithGrowingPauses() throws Exception {
    protect();
    nextDay();
    backup.unreliable(new Random(1), 1, EnumSet.of(InjectedFault.IS_NOT_REACHED));
    var pauses = new ArrayList<Long>();
    for (int attempt = 0; attempt < 8; attempt++) {
      var next = copy();
      pauses.add(Duration.between(fixture.time.instant(), next).toMinutes());
      assertThat(copying.round()).as("nobody is asked in the meantime").isEqualTo(next);
      fixture.time.passUntil(next);
    }
    assertThat(pauses).containsExactly(1L, 2L, 4L, 8L, 16L, 32L, 60L, 60L);
    assertThat(fixture.problems().of("host"))
        .singleElement()
        .matches(problem -> problem.code() == ProblemCode.COPY_FAILED)
        .matches(problem -> problem.subject().equals(ID))
        .matches(problem -> problem.detail().equals("backup does not answer"));
    assertThat(SnapshotCopyStatus.of(fixture.runs(), configuration.policies().getFirst(), "host"))
        .as("alerts and reports hear of it, though it was never reached")
        .singleElement()
        .matches(standing -> standing.upTo() == null);
    backup.reliable();
    copy();
    assertThat(copies()).hasSize(1);
    assertThat(fixture.problems().all()).isEmpty();
  }

  @Test
  void oneVolumeThatCannotBeCopiedKeepsNoOtherFromIt() throws Exception {
    source.thickVolume("vg0", "huge", GIB);
    source.thinVolume("thin", "hall", GIB);
    protect();
    nextDay();
    copy();
    assertThat(copies()).hasSize(2);
    assertThat(fixture.problems().of("host"))
        .singleElement()
        .extracting(Problem::detail)
        .asString()
        .startsWith("vg0/huge-p-20260302T023000Z is a classic snapshot, and only thin snapshots")
        .endsWith("leave its volume out of this policy");
  }

  @Test
  void obsoleteCopiesAreCleanedUp() throws Exception {
    protect();
    nextDay();
    copy();
    nextDay();
    cutInTheMiddle();
    assertThat(held()).hasSize(2);
    assertThat(half()).hasSize(1);
    configure(POLICY);
    copy();
    copyingOfBackup.round();
    assertThat(held()).isEmpty();
    assertThat(half()).isEmpty();
    assertThat(copies()).as("copies are for a person to delete").hasSize(1);
    assertThat(fixture.records("snapshot.release").getFirst().entry().reason())
        .contains("is no longer held by p.on.backup: policy p is no longer copied to that target");
    assertThat(RetentionRun.orphanedSnapshots(backup.contents(), configuration.policyIds()))
        .containsOnlyKeys(ID);
    assertThat(fixture.problems().all()).isEmpty();
  }

  @Test
  void aSendersPartialCopyStaysUntilTheSenderIsRevoked() throws Exception {
    protect();
    cutInTheMiddle();
    var own = half().getFirst();
    var tags = new TreeSet<>(List.of(ReplicaTags.received("office")));
    tags.addAll(VolumeTags.withoutReserved(own.tags()));
    var begin =
        new Change.BeginCopy(own.pool(), "sent", GIB, null, "s", "v", fixture.time.instant(), tags);
    backup.apply(backup.plan(begin), ProgressMonitor.none());

    configure("senders:\n  - {name: office}\n");
    copyingOfBackup.round();
    assertThat(half()).singleElement().matches(copy -> copy.tags().containsAll(tags));

    configure("");
    copyingOfBackup.round();
    assertThat(half()).isEmpty();
  }

  @Test
  void ofAVolumeThatIsNoLongerThePolicysNothingStaysHeld() throws Exception {
    protect();
    nextDay();
    copy();
    assertThat(held()).hasSize(1);
    configure((POLICY + COPIES).replace("name: h*", "name: other"));
    copy();
    assertThat(held()).isEmpty();
  }

  /// Drops the connection during a transfer.
  private void cutInTheMiddle() throws Exception {
    source.overwrite(home, new VolumeRange(0, 1 << 20));
    fixture.time.pass(Duration.ofDays(1));
    protect();
    var random =
        new Random() {
          private static final long serialVersionUID = 1;

          @Override
          public double nextDouble() {
            return half().isEmpty() ? 1 : 0;
          }
        };
    backup.unreliable(random, 0.5, EnumSet.of(InjectedFault.IS_NOT_REACHED));
    copying.round();
    backup.reliable();
  }

  private List<Volume> half() {
    return backup.contents().volumes().stream()
        .filter(volume -> VolumeTags.isIncompleteCopy(volume.tags()))
        .toList();
  }

  /// Simulates months of failures of every kind on both hosts. After each healthy period, exactly
  /// the retained snapshots must exist, with the correct contents.
  @SeededTest(seeds = 1)
  @Slow
  void monthsOfCutLinesLoseNothingAndLeaveNothingBehind(Random random) throws Exception {
    var made = new TreeMap<Instant, String>();
    protect();
    for (int day = 1; day <= 250; day++) {
      if (random.nextInt(12) == 0) {
        source.overwrite(home, new VolumeRange(random.nextInt(40) * 65536L, 65536));
      }
      nextDay();
      source.contents().volumes().stream()
          .filter(Volume::isSnapshot)
          .forEach(snapshot -> made.put(snapshot.createdAt(), snapshot.uuid()));
      var isBad = day % 6 != 0 && random.nextInt(3) == 0;
      if (isBad) {
        copyBadly(random);
      } else if (day % 6 == 0) {
        settle();
        fixture.time.pass(Duration.ofHours(1)); // deferred transfers are retried
        copy();
        protect();
        expectDesiredCopies(made);
      }
    }
    var completed =
        backup.applied().stream()
            .map(io.lumeo.storage.plan.Plan::change)
            .filter(Change.CompleteCopy.class::isInstance)
            .toList();
    assertThat(completed).hasSizeGreaterThan(110).doesNotHaveDuplicates();
    assertThat(fixture.isIntact()).isTrue();
    assertThat(fixture.results("snapshot.copy")).contains(AuditResult.FAILED, AuditResult.DONE);
  }

  private void copyBadly(Random random) throws Exception {
    for (var system : List.of(source, backup)) {
      system.unreliable(random, 0.1, EnumSet.allOf(InjectedFault.class));
    }
    try {
      copying.round();
    } catch (InMemoryStorageSystem.Crash crash) {
      fixture.restart();
      start();
    } catch (StorageException | RuntimeException failure) {
      assertThat(failure).hasMessageNotContaining("null"); // the agent loop reports it
    } finally {
      source.reliable();
      backup.reliable();
    }
  }

  private void settle() throws Exception {
    for (var system : List.of(source, backup)) {
      assertThat(fixture.state().planRecovery(AgentFixture.host(system)).recover()).isTrue();
    }
  }

  private void expectDesiredCopies(TreeMap<Instant, String> made) {
    var wanted = new TreeSet<String>();
    keep(made, 5, LocalDate::toString, wanted);
    keep(made, 3, day -> day.getYear() + "/" + day.getMonthValue(), wanted);
    var there = new TreeSet<String>();
    for (var copy : copies()) {
      var snapshot = VolumeTags.copySourceIn(copy.tags()).orElseThrow();
      there.add(snapshot);
      if (source.contents().volume(snapshot).isPresent()) {
        assertThat(source.hasSameContent(snapshot, backup, copy.uuid())).isTrue();
      }
    }
    assertThat(there).isEqualTo(wanted);
    assertThat(half()).isEmpty();
    assertThat(held()).hasSize(1);
    assertThat(fixture.problems().all()).isEmpty();
  }

  /// A reference implementation that keeps the newest snapshot of each of the last `count` days or
  /// months.
  private static void keep(
      TreeMap<Instant, String> made,
      int count,
      Function<LocalDate, String> bucket,
      Set<String> wanted) {
    var taken = new TreeSet<String>();
    for (var snapshot : made.descendingMap().entrySet()) {
      var day = snapshot.getKey().atZone(ZoneOffset.UTC).toLocalDate();
      if (taken.size() < count && taken.add(bucket.apply(day))) {
        wanted.add(snapshot.getValue());
      }
    }
  }

  @Test
  void aCopyThatWasMadeWritableIsReleasedAndCopiedAgain() throws Exception {
    protect();
    fixture.time.pass(Duration.ofDays(1));
    protect();
    copy();
    var used = backup.contents().volumes().getFirst().uuid();
    backup.setReadOnly(used, false);

    protect();
    copy();

    assertThat(backup.contents().volumes())
        .hasSize(2)
        .filteredOn(copy -> !VolumeTags.hasPolicy(copy.tags()))
        .extracting(Volume::uuid)
        .containsExactly(used);
  }

  @Test
  void salvagedVolumeIsStillReplicatedAndKeepsItsLastIntactCopy() throws Exception {
    configure(POLICY + COPIES.replace("monthly: 3", "monthly: 0"));
    protect();
    nextDay();
    copy();
    var intact = copies().getLast().uuid();
    var mark = new TreeSet<>(List.of(VolumeTags.SALVAGED));
    source.apply(
        source.plan(new Change.SetTags(home, mark, new TreeSet<>())), ProgressMonitor.none());

    for (int day = 0; day < 8; day++) {
      nextDay();
      copy();
      protect();
    }

    assertThat(copies())
        .as("five days, the last intact one, and one that arrived after retention had run")
        .hasSize(7)
        .filteredOn(copy -> !copy.tags().contains(VolumeTags.SALVAGED))
        .extracting(Volume::uuid)
        .containsExactly(intact);
    assertThat(held()).hasSize(1);
    assertThat(fixture.results("snapshot.copy")).hasSize(9);
  }

  @ParameterizedTest
  @CsvSource({
    "false, '', true",
    "false, '{enabled: false}', false",
    "true, '', false",
    "true, '{}', true"
  })
  void copiesWithoutChecksumsAreComparedMonthlyByDefault(
      boolean hasChecksums, String comparison, boolean isCompared) throws Exception {
    if (!hasChecksums) {
      backup.without(StorageCapability.REPAIR_DATA);
    }
    configure(
        POLICY + COPIES + (comparison.isEmpty() ? "" : "        comparison: " + comparison + "\n"));
    protect();

    passDays(32);

    assertThat(fixture.results("snapshot.compare").isEmpty()).isNotEqualTo(isCompared);
  }

  @Test
  void rotInACopyIsFoundAfterItsSourceHasExpired() throws Exception {
    backup.without(StorageCapability.REPAIR_DATA);
    configure(
        POLICY
            + "    retention: {daily: 2, weekly: 0, monthly: 0, minKeep: 1}\n"
            + COPIES.replace("daily: 5", "daily: 20")
            + "        comparison: {schedule: 0 4 * * *}\n");
    protect();
    passDays(2);
    var old = copies().getFirst();
    source.overwrite(home, new VolumeRange(0, 1 << 20));
    passDays(4);
    var snapshot = VolumeTags.copySourceIn(old.tags()).orElseThrow();
    assertThat(source.contents().volume(snapshot)).isEmpty();

    backup.corruptShared(old.uuid(), 0);
    passDays(1);

    assertThat(VolumeDamage.rangesOf(backup.contents().volume(old.uuid()).orElseThrow()))
        .containsExactly(new VolumeRange(0, 64 << 10));
    assertThat(VolumeDamage.rangesOf(copies().getLast())).isEmpty();
  }

  private void passDays(int days) throws Exception {
    for (int day = 0; day < days; day++) {
      nextDay();
      copy();
    }
  }
}
