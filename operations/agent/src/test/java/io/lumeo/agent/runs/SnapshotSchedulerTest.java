package io.lumeo.agent.runs;

import static io.lumeo.agent.AgentFixture.GIB;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.agent.AgentFixture;
import io.lumeo.agent.ForecastSource;
import io.lumeo.agent.JobRunContext;
import io.lumeo.agent.JobRunRecord;
import io.lumeo.agent.ManagedHost;
import io.lumeo.agent.RecurringHostJob;
import io.lumeo.audit.AuditResult;
import io.lumeo.block.StorageException;
import io.lumeo.changes.AdmissionCheck;
import io.lumeo.changes.JobActionResult;
import io.lumeo.commands.HostCommand;
import io.lumeo.commands.HostCommandException;
import io.lumeo.commands.LocalCommandRunner;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.policies.PolicyRunKey;
import io.lumeo.policies.SnapshotTags;
import io.lumeo.problem.Message;
import io.lumeo.problem.ProblemCode;
import io.lumeo.storage.ForwardingDataAccess;
import io.lumeo.storage.ForwardingStorageSystem;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.InventoryScope;
import io.lumeo.storage.Pool;
import io.lumeo.storage.ReplicatedSpace;
import io.lumeo.storage.StorageCapability;
import io.lumeo.storage.Volume;
import io.lumeo.storage.VolumeDataAccess;
import io.lumeo.storage.content.VolumeRange;
import io.lumeo.storage.naming.VolumeNameResolver;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.Plan;
import io.lumeo.storage.plan.PlanOutcome;
import io.lumeo.testing.InMemoryStorageSystem;
import io.lumeo.testing.InMemoryStorageSystem.InjectedFault;
import io.lumeo.testing.RecordCopy;
import io.lumeo.testing.ScriptedCommandRunner;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// End-to-end tests of scheduled snapshots and retention on one host.
class SnapshotSchedulerTest {
  @TempDir Path directory;
  private AgentFixture fixture;
  private InMemoryStorageSystem system;
  private String home;
  private String mail;
  private Duration clockMoved = Duration.ZERO;
  private boolean isStopping;
  private final Set<String> inspected = ConcurrentHashMap.newKeySet();
  private final List<String> hooks = new ArrayList<>();

  @BeforeEach
  void open() throws IOException {
    fixture = new AgentFixture(directory);
    system = new InMemoryStorageSystem("host", fixture.time).group("vg0", 100 * GIB);
    system.thinPool("vg0", "thin", 50 * GIB, GIB);
    home = system.thinVolume("thin", "home", 10 * GIB);
    mail = system.thinVolume("thin", "mail", 10 * GIB);
  }

  @AfterEach
  void close() throws IOException {
    fixture.close();
  }

  private ManagedHost host() {
    return AgentFixture.host(
        system,
        ScriptedCommandRunner.answering(command -> {
          hooks.add(command.program());
          return command.program().endsWith("fails")
              ? ScriptedCommandRunner.failure(3, "not now")
              : ScriptedCommandRunner.success("");
        }));
  }

  /// Starts on March 1.
  private void runNightly(SnapshotScheduler protection, List<ResolvedPolicy> terms, int lastDay)
      throws Exception {
    protection.round(terms);
    for (var day = 2; day <= lastDay; day++) {
      at("2026-03-0%dT01:00:00Z".formatted(day));
      protection.round(terms);
    }
  }

  private SnapshotScheduler protection() {
    return protection(host());
  }

  private SnapshotScheduler protection(ManagedHost host) {
    return new SnapshotScheduler(
        new JobRunContext(
            host,
            fixture.state(),
            ForecastSource.none(),
            () -> clockMoved,
            inspected,
            () -> isStopping));
  }

  private List<ResolvedPolicy> policies(String policies) {
    return fixture.configure("policies:\n" + policies).policies().stream()
        .map(ResolvedPolicy::of)
        .toList();
  }

  private List<ResolvedPolicy> nightly() {
    return policies(
        """
          - id: nightly
            volumes:
              - name: home
            schedule: 0 1 * * *
            retention:
              daily: 3
              weekly: 0
              monthly: 0
        """);
  }

  private List<Volume> snapshots() throws StorageException {
    return VolumeSelection.snapshotVolumes(system.inventory()).toList();
  }

  private List<String> names() throws StorageException {
    return snapshots().stream().map(Volume::name).toList();
  }

  private void at(String instant) {
    fixture.time.passUntil(Instant.parse(instant));
  }

  @Test
  void policyCreatesSnapshotOnceWhenDue() throws Exception {
    var protection = protection();
    var terms = nightly();

    assertThat(protection.round(terms)).isEqualTo("2026-03-02T01:00:00Z");
    assertThat(snapshots()).isEmpty();
    at("2026-03-02T01:00:00Z");
    assertThat(protection.round(terms)).isEqualTo("2026-03-03T01:00:00Z");
    protection.round(terms);

    assertThat(snapshots())
        .singleElement()
        .satisfies(snapshot -> {
          assertThat(snapshot.name()).isEqualTo("home-nightly-20260302T010000Z");
          assertThat(snapshot.readOnly()).isTrue();
          assertThat(SnapshotTags.run(snapshot.tags()))
              .isEqualTo(new PolicyRunKey("nightly", Instant.parse("2026-03-02T01:00:00Z")));
        });
    assertThat(fixture.runs().lastSuccess(RecurringHostJob.snapshot("nightly"), "host"))
        .get()
        .satisfies(run -> {
          assertThat(run.scheduledAt()).isEqualTo("2026-03-02T01:00:00Z");
          assertThat(run.end().orElseThrow().at()).isEqualTo(run.begunAt());
          assertThat(run.succeeded()).isTrue();
        });
  }

  @Test
  void aRenamedOrWritableSnapshotIsReleasedWithAWarningAndNeverDeleted() throws Exception {
    var protection = protection();
    var terms = nightly();
    runNightly(protection, terms, 3);
    var uuids = snapshots().stream().map(Volume::uuid).toList();
    system.apply(
        system.plan(new Change.Rename(uuids.getFirst(), "wanted")), ProgressMonitor.none());
    system.setReadOnly(uuids.getLast(), false);

    for (var day = 4; day <= 9; day++) {
      at("2026-03-0%dT01:00:00Z".formatted(day));
      protection.round(terms);
    }

    assertThat(snapshots())
        .hasSize(5)
        .filteredOn(snapshot -> !VolumeTags.hasPolicy(snapshot.tags()))
        .extracting(Volume::uuid)
        .containsExactlyInAnyOrderElementsOf(uuids);
    assertThat(fixture.results("snapshot.release"))
        .containsExactly(AuditResult.DONE, AuditResult.DONE);
    assertThat(fixture.records("snapshot.release").getFirst().entry().reason())
        .contains("warning: wanted was renamed or made writable");
  }

  @Test
  void aSnapshotThatWasWrittenAndIsReadOnlyAgainIsReleased() throws Exception {
    var protection = protection();
    runNightly(protection, nightly(), 3);
    var written = snapshots().getFirst().uuid();
    system.overwrite(written, new VolumeRange(0, 64 << 10));

    for (var day = 4; day <= 9; day++) {
      at("2026-03-0%dT01:00:00Z".formatted(day));
      protection.round(nightly());
    }

    assertThat(snapshots())
        .filteredOn(snapshot -> !VolumeTags.hasPolicy(snapshot.tags()))
        .extracting(Volume::uuid)
        .containsExactly(written);
    assertThat(fixture.results("snapshot.release")).containsExactly(AuditResult.DONE);
  }

  @Test
  void aSnapshotThatCannotBeCheckedForWritesIsDeletedOnlyToFreeSpace() throws Exception {
    var unreadable =
        new ForwardingStorageSystem(system) {
          @Override
          public VolumeDataAccess data() {
            return new ForwardingDataAccess(system) {
              @Override
              public boolean wasWritten(String snapshot) throws StorageException {
                throw new StorageException.CommandFailed("thin_dump is missing");
              }
            };
          }
        };
    var protection = protection(AgentFixture.host(unreadable));
    runNightly(protection, nightly(), 9);
    assertThat(snapshots()).hasSize(8).noneMatch(it -> VolumeTags.isInTrash(it.tags()));

    system.write(home, 5 * GIB);
    at("2026-03-10T01:00:00Z");
    protection.round(
        policies(
            "- {id: nightly, volumes: [{name: home}], schedule: 0 1 * * *, minimumFree: {amount: 99%, action: delete-oldest}, retention: {minKeep: 1}}"));

    assertThat(names()).containsExactly("home-nightly-20260309T010000Z");
  }

  @Test
  void aModifiedSnapshotIsNotDeletedToFreeSpace() throws Exception {
    runNightly(protection(), nightly(), 4);
    var oldest = snapshots().getFirst();
    system.setReadOnly(oldest.uuid(), false);
    system.write(home, 5 * GIB);
    var terms =
        policies(
            "- {id: nightly, volumes: [{name: home}], schedule: 0 1 * * *, minimumFree: {amount: 99%, action: delete-oldest}, retention: {minKeep: 1}}");

    at("2026-03-05T01:00:00Z");
    protection().round(terms);

    assertThat(names()).containsExactly(oldest.name(), "home-nightly-20260304T010000Z");
  }

  @Test
  void aClusterWhoseDatanodesAreUnresponsiveLosesNoSnapshots() throws Exception {
    var cluster =
        new ForwardingStorageSystem(system) {
          @Override
          public Inventory inventory() throws StorageException {
            return withoutCapacity(super.inventory());
          }

          @Override
          public Inventory inventory(InventoryScope scope) throws StorageException {
            return withoutCapacity(super.inventory(scope));
          }
        };

    runNightly(
        protection(AgentFixture.host(cluster)),
        policies(
            "- {id: nightly, volumes: [{name: home}], schedule: 0 1 * * *, minimumFree: {amount: 10%, action: delete-oldest}, retention: {minKeep: 1}}"),
        4);

    assertThat(names()).hasSize(3);
  }

  private static Inventory withoutCapacity(Inventory inventory) {
    var full = new ReplicatedSpace(GIB, GIB, 0, 1);
    return inventory.withPools(
        inventory.pools().stream().map(pool -> pool.withUsable(full)).toList());
  }

  @Test
  void snapshotsThatAPolicyCreatesWritableExpire() throws Exception {
    runNightly(
        protection(),
        policies(
            "- {id: p, volumes: [{name: home}], schedule: 0 1 * * *, snapshot: {readOnly: false}, retention: {daily: 1, weekly: 0, monthly: 0}}"),
        4);

    assertThat(names()).containsExactly("home-p-20260303T010000Z", "home-p-20260304T010000Z");
  }

  @Test
  void aNameRepeatsTheVolumeOnlyToAvoidACollision() throws Exception {
    runNightly(
        protection(),
        policies(
            """
            - {id: home, volumes: [{name: home}], schedule: 0 1 * * *}
            - {id: home-2, volumes: [{name: home}], schedule: 0 1 * * *}
            - {id: mail-daily, volumes: [{name: mail}], schedule: 0 1 * * *}
            - {id: daily, volumes: [{name: mail}], schedule: 0 1 * * *}
            """),
        2);

    assertThat(names())
        .map(name -> name.replace("-20260302T010000Z", ""))
        .containsExactlyInAnyOrder("home", "home-2", "mail-mail-daily", "mail-daily");
  }

  @Test
  void restartRepeatsNoRunAndRecordsMissedRuns() throws Exception {
    var terms = nightly();
    protection().round(terms);
    at("2026-03-02T01:00:00Z");
    protection().round(terms);
    fixture.restart();
    protection().round(terms);
    assertThat(names()).hasSize(1);

    at("2026-03-06T05:00:00Z");
    fixture.restart();
    protection().round(terms);

    assertThat(names())
        .containsExactly("home-nightly-20260302T010000Z", "home-nightly-20260306T010000Z");
    assertThat(fixture.runs().skipped(RecurringHostJob.snapshot("nightly"), "host")).isEqualTo(3);
    assertThat(fixture.records("snapshot.skip"))
        .singleElement()
        .satisfies(one -> {
          assertThat(one.entry().result()).isEqualTo(AuditResult.REFUSED);
          assertThat(one.entry().reason()).contains("3 missed");
        });
  }

  @Test
  void deletedSnapshotStaysInTrashForConfiguredTime() throws Exception {
    var terms = nightly();
    var protection = protection();
    fixture.configure("trash: {thin: 3h, classic: 0s}");
    runNightly(protection, terms, 5);
    var until =
        system.inventory().volumes().stream()
            .flatMap(volume -> VolumeTags.trashedUntilIn(volume.tags()).stream())
            .toList();
    assertThat(until).containsExactly(Instant.parse("2026-03-05T04:00:00Z"));
  }

  @Test
  void expiredSnapshotsAreTrashedThenPurged() throws Exception {
    var protection = protection();
    var terms = nightly();
    runNightly(protection, terms, 6);

    assertThat(names())
        .containsExactly(
            "home-nightly-20260304T010000Z",
            "home-nightly-20260305T010000Z",
            "home-nightly-20260306T010000Z");
    assertThat(fixture.results("snapshot.delete"))
        .containsExactly(AuditResult.DONE, AuditResult.DONE);
    assertThat(fixture.records("snapshot.delete").getFirst().entry().reason())
        .contains("day 2026-03-02 is past the 3 daily that are kept");
    assertThat(fixture.results("trash.purge")).containsExactly(AuditResult.DONE);
    assertThat(fixture.runs().last(RecurringHostJob.retention("nightly"), "host"))
        .get()
        .matches(JobRunRecord::succeeded);
    at("2026-03-07T00:59:00Z");
    assertThat(system.inventory().volumes()).hasSize(2 + 3 + 1);
  }

  @Test
  void trashIsPurgedEarlyInNearlyFullPool() throws Exception {
    var protection = protection();
    var terms = nightly();
    runNightly(protection, terms, 6);
    var thrownAway = system.inventory().volumes().size() - 2 - 3;
    assertThat(thrownAway).isEqualTo(1);
    system.write(mail, 40 * GIB);
    protection.round(terms);
    assertThat(fixture.results("trash.purge")).as("at 80 % it has its time").hasSize(1);

    system.write(mail, 8 * GIB);
    protection.round(terms);
    assertThat(fixture.results("trash.purge")).hasSize(2);
    assertThat(fixture.records("trash.purge").getLast().entry().reason())
        .contains("early because its pool is nearly full");
    assertThat(names()).as("what is wanted stays").hasSize(3);

    var removed = snapshots().getFirst().uuid();
    system.apply(
        system.plan(new Change.Trash(removed, Duration.ofDays(7))), ProgressMonitor.none());
    protection.round(terms);
    assertThat(fixture.results("trash.purge")).as("who removed it was told of a week").hasSize(2);
  }

  @Test
  void nothingExpiresWhileTheSystemHasPausedExpiry() throws Exception {
    system.apply(
        system.plan(new Change.CreateSnapshot(mail, "old", null, false, true, new TreeSet<>())),
        ProgressMonitor.none());
    var old = system.contents().volume("vg0/old").orElseThrow().uuid();
    system.apply(system.plan(new Change.Trash(old, Duration.ofMinutes(1))), ProgressMonitor.none());
    var paused =
        new ForwardingStorageSystem(system) {
          @Override
          public boolean isExpiryPaused() {
            return true;
          }
        };

    runNightly(protection(AgentFixture.host(paused, host().commands())), nightly(), 6);

    assertThat(names()).hasSize(5);
    assertThat(fixture.results("trash.purge")).isEmpty();
    protection().round(nightly());
    assertThat(names()).hasSize(3);
    assertThat(system.contents().volume(old)).isEmpty();
  }

  @Test
  void restoredSnapshotSurvivesEarlyPurge() throws Exception {
    var uuids = new ArrayList<String>();
    for (var name : List.of("expired", "wanted")) {
      var tags = new TreeSet<>(Set.of("lumeo.policy=nightly"));
      var taken = new Change.CreateSnapshot(home, name, null, false, true, tags);
      system.apply(system.plan(taken), ProgressMonitor.none());
      var uuid = system.contents().volume("vg0/" + name).orElseThrow().uuid();
      var trash = new Change.Trash(uuid, Duration.ofMinutes(uuids.size()));
      system.apply(system.plan(trash), ProgressMonitor.none());
      uuids.add(uuid);
    }
    system.write(mail, 48 * GIB);
    var before = system.inventory();
    system.apply(system.plan(new Change.RestoreFromTrash(uuids.getLast())), ProgressMonitor.none());

    new TrashPurger(fixture.on(host())).run(before, fixture.time.instant());

    assertThat(names()).containsExactly("wanted");
  }

  @Test
  void dryRunMatchesActualRun() throws Exception {
    var protection = protection();
    var terms = nightly();
    runNightly(protection, terms, 4);
    at("2026-03-05T01:00:00Z");
    var key = new PolicyRunKey("nightly", Instant.parse("2026-03-05T01:00:00Z"));
    var dry = run(true, terms.getFirst(), key, Set.of(home));
    assertThat(dry.lines())
        .singleElement()
        .satisfies(line ->
            assertThat(line.result().message())
                .isEqualTo("would take the thin snapshot home-nightly-20260305T010000Z"));
    var gone = new RetentionRun(fixture.on(host(), true)).runAfter(dry, terms.getFirst());
    assertThat(gone.lines())
        .as("it goes because of the new one")
        .extracting(JobRunReport.Line::object)
        .containsExactly("home-nightly-20260302T010000Z");
    assertThat(names()).hasSize(3);

    protection.round(terms);
    assertThat(names()).hasSize(3).last().isEqualTo("home-nightly-20260305T010000Z");
  }

  private JobRunReport run(
      boolean isDry, ResolvedPolicy terms, PolicyRunKey key, Set<String> volumes) throws Exception {
    return new SnapshotPolicyRun(fixture.on(host(), isDry), terms, key.scheduledAt())
        .run(new TreeSet<>(volumes), system.basicInventory());
  }

  @Test
  void heldOpenOrVerifyingSnapshotsAreKept() throws Exception {
    var protection = protection();
    var terms = nightly();
    protection.round(terms);
    var restores = new SnapshotOperations(fixture.changes(), fixture.recorder(), "uid:0", "local");
    for (var day = 2; day <= 9; day++) {
      at("2026-03-0%dT01:00:00Z".formatted(day));
      protection.round(terms);
      var newest = snapshots().getLast();
      switch (day) {
        case 2 -> assertThat(restores.hold(host(), newest, "audit-2026").isSuccess()).isTrue();
        case 3 -> system.setOpen(newest.uuid(), true);
        case 4 -> inspected.add(newest.uuid());
        default -> {}
      }
    }
    assertThat(names()).hasSize(6);

    assertThat(restores.release(host(), snapshots().getFirst(), "audit-2026").isSuccess()).isTrue();
    system.setOpen(snapshots().get(1).uuid(), false);
    inspected.clear();
    fixture.time.pass(Duration.ofHours(1));
    protection.round(terms);
    assertThat(names()).hasSize(3);
    assertThat(fixture.results("snapshot.hold")).containsExactly(AuditResult.DONE);
    assertThat(restores.hold(host(), snapshots().getFirst(), "no way!"))
        .isInstanceOf(JobActionResult.Refused.class);
  }

  @Test
  void snapshotRecordsRetentionClassesItStarted() throws Exception {
    var protection = protection();
    var terms =
        policies(
            """
              - id: often
                volumes:
                  - name: home
                schedule: 0 */12 * * *
                retention:
                  last: 10
                  daily: 7
                  weekly: 4
                  monthly: 0
            """);
    protection.round(terms);
    for (var at : List.of("2026-03-02T00:00:00Z", "2026-03-02T12:00:00Z", "2026-03-03T00:00:00Z")) {
      at(at);
      protection.round(terms);
    }
    assertThat(snapshots().stream().map(one -> VolumeSelection.facts(one).classes()))
        .as("on a Monday at midnight, at noon, and on the next day")
        .containsExactly(
            new TreeSet<>(Set.of("daily", "weekly")),
            new TreeSet<>(),
            new TreeSet<>(Set.of("daily")));
  }

  /// After a volume is renamed, for example, the policy's retention still applies to its snapshots.
  @Test
  void reusedIdLeavesTheSnapshotsOfOtherVolumes() throws Exception {
    var pool = system.inventory().volume(home).orElseThrow().pool();
    system.apply(
        system.plan(new Change.CreateVolume(pool, "old", GIB, new TreeSet<>())),
        ProgressMonitor.none());
    var old = new VolumeNameResolver(system.inventory()).volume("old").uuid();
    var protection = protection();
    runNightly(
        protection, policies("  - {id: nightly, volumes: [{name: old}], schedule: 0 1 * * *}"), 4);
    assertThat(fixture.runs().selected(RecurringHostJob.snapshot("nightly"), "host")).hasValue(1);
    assertThat(names()).hasSize(3);

    var renamed =
        policies(
            """
              - id: nightly
                volumes:
                  - name: houses
                schedule: 0 1 * * *
                retention:
                  daily: 2
                  weekly: 0
                  monthly: 0
            """);
    at("2026-03-05T01:00:00Z");
    protection.round(renamed);
    protection.round(renamed);

    assertThat(names()).hasSize(3);
    assertThat(fixture.runs().selected(RecurringHostJob.snapshot("nightly"), "host")).hasValue(0);

    system.apply(system.plan(new Change.Trash(old, Duration.ofDays(1))), ProgressMonitor.none());
    protection().round(renamed);
    assertThat(names()).as("of a volume in the trash").hasSize(3);

    system.apply(system.plan(new Change.Delete(old)), ProgressMonitor.none());
    protection().round(renamed);
    assertThat(names()).as("of a deleted volume").hasSize(3);
  }

  @Test
  void nothingIsDeletedWhileTheClockIsNotBelieved() throws Exception {
    var protection = protection();
    var terms = nightly();
    protection.round(terms);
    clockMoved = Duration.ofHours(7);
    for (var day = 2; day <= 6; day++) {
      at("2026-03-0%dT01:00:00Z".formatted(day));
      protection.round(terms);
    }
    assertThat(names()).hasSize(5);

    clockMoved = Duration.ZERO;
    fixture.time.pass(Duration.ofHours(1));
    protection.round(terms);
    assertThat(names()).hasSize(3);
  }

  @Test
  void hooksRunAroundTheSnapshotsAndThoseAfterWhateverHappens() throws Exception {
    var terms =
        policies(
            """
              - id: hooked
                volumes:
                  - name: home
                schedule: 0 1 * * *
                before:
                  - command: [/bin/one]
                  - command: [/bin/fails]
                  - command: [/bin/never]
                after:
                  - command: [/bin/fails]
                  - command: [/bin/last]
            """);
    protection().round(terms);
    at("2026-03-02T01:00:00Z");
    protection().round(terms);

    assertThat(hooks).containsExactly("/bin/one", "/bin/fails", "/bin/fails", "/bin/last");
    assertThat(snapshots()).isEmpty();
    assertThat(fixture.results("hook.before"))
        .containsExactly(AuditResult.DONE, AuditResult.FAILED);
    assertThat(fixture.problems().of("host"))
        .singleElement()
        .satisfies(problem -> {
          assertThat(problem.code()).isEqualTo(ProblemCode.SNAPSHOT_RUN_FAILED);
          assertThat(problem.detail()).contains("hook /bin/fails exited with status 3: not now");
        });
    assertThat(
            fixture
                .runs()
                .last(RecurringHostJob.snapshot("hooked"), "host")
                .orElseThrow()
                .end()
                .orElseThrow()
                .result())
        .isEqualTo(JobRunRecord.Result.FAILED);
  }

  @Test
  void domainIsFrozenAndThawed() throws Exception {
    assertThat(runWithDomain("", "name: '*'")).isEmpty();
    assertThat(virshCalls()).containsExactly("dumpxml", "domstate", "domfsfreeze", "domfsthaw");
    assertThat(snapshots()).hasSize(2);
    assertThat(fixture.results("hook.freeze")).containsExactly(AuditResult.DONE);
  }

  @Test
  void domainThatIsShutOffIsNotFrozen() throws Exception {
    assertThat(runWithDomain("domstate) echo shut off ;;", "name: '*'")).isEmpty();
    assertThat(virshCalls()).doesNotContain("domfsfreeze");
    assertThat(snapshots()).hasSize(2);
  }

  @Test
  void failedFreezeIsThawedAndGivesNoSnapshots() throws Exception {
    assertThat(runWithDomain("domfsfreeze) echo error: no agent >&2; exit 1 ;;", "name: '*'"))
        .contains("cannot freeze domain web: no agent");
    assertThat(virshCalls()).endsWith("domfsthaw");
    assertThat(snapshots()).isEmpty();
  }

  @Test
  void thawIsRepeatedWhileTheGuestAgentRestarts() throws Exception {
    var thaw = "domfsthaw) mkdir $0.failed 2>/dev/null && exit 1; echo Thawed 2 filesystems ;;";
    assertThat(runWithDomain(thaw, "name: '*'")).isEmpty();
    assertThat(virshCalls()).endsWith("domfsthaw", "domfsthaw");
  }

  @Test
  void snapshotsOfAGuestThatWasThawedEarlyAreDeleted() throws Exception {
    assertThat(runWithDomain("domfsthaw) echo Thawed 0 filesystems ;;", "name: '*'"))
        .contains("was thawed before the snapshots were complete");
    assertThat(snapshots()).isEmpty();
    assertThat(fixture.results("hook.freeze")).containsExactly(AuditResult.FAILED);
  }

  @Test
  void diskThatThePolicyDoesNotSelectIsReported() throws Exception {
    assertThat(runWithDomain("", "name: home")).contains("mail: it is disk vdb of domain web");
    assertThat(snapshots()).hasSize(1);
  }

  @Test
  void domainOfAnInterruptedRunIsThawed() throws Exception {
    var terms = domainPolicy("name: '*'");
    protection().round(terms);
    at("2026-03-02T01:00:00Z");
    var dying =
        ScriptedCommandRunner.answering(_ -> {
          throw new IllegalStateException("the agent crashes");
        });
    assertThatThrownBy(() -> protection(AgentFixture.host(system, dying)).round(terms))
        .hasMessage("the agent crashes");

    protection(hostWithVirsh("")).round(terms);
    assertThat(virshCalls()).startsWith("domstate", "domfsthaw");
  }

  @Test
  void failedThawAfterACrashIsReportedAndRepeated() throws Exception {
    var terms = interruptAfterTheSnapshots();
    var thaw = "domfsthaw) test -e $0.answers || exit 1; echo Thawed 2 filesystems ;;";
    var scheduler = protection(hostWithVirsh(thaw));

    assertThat(scheduler.round(terms)).isEqualTo(fixture.time.instant().plusSeconds(60));
    assertThat(fixture.problems().of("host"))
        .singleElement()
        .satisfies(it -> assertThat(it.detail()).contains("domain web may still be frozen"));
    assertThat(snapshots()).isEmpty();

    Files.createFile(directory.resolve("virsh.answers"));
    scheduler.round(terms);
    assertThat(virshCalls()).startsWith("domstate", "domfsthaw", "domstate", "domfsthaw");
    assertThat(fixture.problems().of("host")).isEmpty();
    assertThat(snapshots()).hasSize(2);
  }

  @Test
  void completeGroupOfAnInterruptedFreezeIsTakenAgain() throws Exception {
    var terms = interruptAfterTheSnapshots();

    protection(hostWithVirsh("")).round(terms);

    assertThat(virshCalls()).endsWith("domfsfreeze", "domfsthaw");
    assertThat(snapshots())
        .extracting(Volume::createdAt)
        .containsExactly(fixture.time.instant(), fixture.time.instant());
  }

  /// Leaves a run of a policy with a domain in progress, with a complete group.
  private List<ResolvedPolicy> interruptAfterTheSnapshots() throws Exception {
    var terms = domainPolicy("name: '*'");
    protection().round(terms);
    at("2026-03-02T01:00:00Z");
    var scheduled = fixture.time.instant();
    fixture.runs().begin(RecurringHostJob.snapshot("web"), "host", scheduled, scheduled, scheduled);
    var context =
        new JobRunContext(hostWithVirsh(""), fixture.state(), ForecastSource.none(), () -> false);
    new SnapshotPolicyRun(context, terms.getFirst(), scheduled)
        .run(List.of(home, mail), system.inventory());
    assertThat(snapshots()).hasSize(2);
    Files.delete(directory.resolve("virsh.calls"));
    at("2026-03-02T01:20:00Z");
    return terms;
  }

  /// Runs a policy with a domain once, and returns its problems.
  private String runWithDomain(String cases, String selector) throws Exception {
    var terms = domainPolicy(selector);
    protection().round(terms);
    at("2026-03-02T01:00:00Z");
    protection(hostWithVirsh(cases)).round(terms);
    return String.join(
        "; ", fixture.problems().of("host").stream().map(it -> it.detail()).toList());
  }

  private List<ResolvedPolicy> domainPolicy(String selector) throws Exception {
    return policies(
        "  - {id: web, volumes: [{%s}], schedule: 0 1 * * *, domain: {name: web}}\n"
            .formatted(selector));
  }

  /// @param cases clauses of the shell's `case` that override how `virsh` answers a command
  private ManagedHost hostWithVirsh(String cases) throws IOException {
    var script =
        """
        echo "$3" >>"$0.calls"
        case $3 in
          %s
          dumpxml) echo "<domain><devices>
            <disk><source dev='/dev/vg0/home'/><target dev='vda'/></disk>
            <disk><source dev='/dev/vg0/mail'/><target dev='vdb'/></disk></devices></domain>" ;;
          domstate) echo running ;;
          domfsfreeze) echo Froze 2 filesystems ;;
          domfsthaw) echo Thawed 2 filesystems ;;
        esac
        """;
    var virsh = Files.writeString(directory.resolve("virsh"), script.formatted(cases));
    Files.setPosixFilePermissions(virsh, PosixFilePermissions.fromString("rwx------"));
    return AgentFixture.host(
        system,
        ScriptedCommandRunner.answering(command -> {
          var arguments = new ArrayList<>(List.of("env", "PATH=" + directory + ":/usr/bin:/bin"));
          arguments.addAll(command.arguments());
          return LocalCommandRunner.direct()
              .run(
                  new HostCommand(
                      arguments,
                      command.timeout(),
                      command.outputLimitBytes(),
                      null,
                      command.environment(),
                      false,
                      command.streams()));
        }));
  }

  private List<String> virshCalls() throws IOException {
    return Files.readAllLines(directory.resolve("virsh.calls"));
  }

  @Test
  void hookReceivesItsContext() throws Exception {
    var heard = new ArrayList<HostCommand>();
    var host =
        AgentFixture.host(
            system,
            ScriptedCommandRunner.answering(command -> {
              heard.add(command);
              throw new HostCommandException.TimedOut("it took too long");
            }));
    var terms =
        policies(
            """
              - id: hooked
                volumes:
                  - name: home
                schedule: 0 1 * * *
                before:
                  - command: [/bin/one, main]
                    deadline: 20s
            """);
    protection(host).round(terms);
    at("2026-03-02T01:00:00Z");
    protection(host).round(terms);

    assertThat(heard)
        .singleElement()
        .satisfies(command -> {
          assertThat(command.arguments()).containsExactly("/bin/one", "main");
          assertThat(command.timeout()).isEqualTo(Duration.ofSeconds(20));
          assertThat(command.environment())
              .containsEntry("LUMEO_POLICY", "hooked")
              .containsEntry("LUMEO_HOST", "host")
              .containsEntry("LUMEO_SCHEDULED", "2026-03-02T01:00:00Z");
        });
    assertThat(snapshots()).isEmpty();
  }

  private List<ResolvedPolicy> together() {
    return policies(
        """
          - id: pair
            together: true
            volumes:
              - name: home
              - name: mail
            schedule: 0 1 * * *
        """);
  }

  @Test
  void aGroupIsTakenTogetherOrNotAtAll() throws Exception {
    protection().round(together());
    at("2026-03-02T01:00:00Z");
    protection().round(together());
    assertThat(names()).containsExactly("home-pair-20260302T010000Z", "mail-pair-20260302T010000Z");

    // The second snapshot's name is taken, so the first is rolled back.
    at("2026-03-03T00:00:00Z");
    var second = system.contents().volume("vg0/mail").orElseThrow().uuid();
    var taken =
        new Change.CreateSnapshot(
            second, "mail-pair-20260303T010000Z", null, false, true, new TreeSet<>());
    system.apply(system.plan(taken), ProgressMonitor.none());
    at("2026-03-03T01:00:00Z");
    protection().round(together());
    assertThat(names())
        .containsExactly("home-pair-20260302T010000Z", "mail-pair-20260302T010000Z", taken.name());
    assertThat(fixture.records("snapshot.purge").getLast().entry().reason())
        .contains("its group is not complete: vg0/mail failed");
  }

  @Test
  void aGroupIsOnePlanWhereThePoolsTakeSnapshotsAtOneInstant() throws Exception {
    var applied = new ArrayList<Change>();
    var able =
        new ForwardingStorageSystem(system) {
          @Override
          public Inventory basicInventory() throws StorageException {
            var seen = system.inventory();
            var can =
                Set.of(StorageCapability.THIN_SNAPSHOT, StorageCapability.CROSS_POOL_SNAPSHOTS);
            var pools =
                seen.pools().stream()
                    .map(it -> RecordCopy.of(it).set(Pool::capabilities).to(can).build());
            return RecordCopy.of(seen).set(Inventory::pools).to(pools.toList()).build();
          }

          @Override
          public Plan planFromCachedState(Change change) throws StorageException {
            var first = ((Change.CreateSnapshots) change).snapshots().getFirst();
            return system.plan(first).withChange(change);
          }

          @Override
          public PlanOutcome apply(Plan plan, ProgressMonitor progress) throws StorageException {
            applied.add(plan.change());
            var outcomes = new ArrayList<PlanOutcome>();
            for (var one : ((Change.CreateSnapshots) plan.change()).snapshots()) {
              outcomes.add(system.apply(system.plan(one), progress));
            }
            return outcomes.getLast();
          }
        };
    protection(host().with(able)).round(together());
    at("2026-03-02T01:00:00Z");

    protection(host().with(able)).round(together());

    assertThat(applied).hasSize(1);
    assertThat(names()).containsExactly("home-pair-20260302T010000Z", "mail-pair-20260302T010000Z");
    assertThat(SnapshotTags.isCompleteGroup(snapshots().stream().map(Volume::tags).toList()))
        .isTrue();
    assertThat(fixture.records("snapshot.create").getLast().entry().targets())
        .containsExactly(home, mail);
  }

  @Test
  void groupIsRecreatedAfterCrashDuringRollback() throws Exception {
    var terms = together();
    protection().round(terms);
    at("2026-03-02T01:00:00Z");
    var scheduled = fixture.time.instant();
    fixture
        .runs()
        .begin(RecurringHostJob.snapshot("pair"), "host", scheduled, scheduled, scheduled);
    run(false, terms.getFirst(), new PolicyRunKey("pair", scheduled), Set.of(home));
    var trash = new Change.Trash(snapshots().getFirst().uuid(), Duration.ZERO);
    system.apply(system.plan(trash), ProgressMonitor.none());
    fixture.restart();
    protection().round(terms);

    assertThat(names()).containsExactly("home-pair-20260302T010000Z", "mail-pair-20260302T010000Z");
    assertThat(
            fixture
                .runs()
                .last(RecurringHostJob.snapshot("pair"), "host")
                .orElseThrow()
                .succeeded())
        .isTrue();
  }

  @Test
  void aGroupThatWasInterruptedIsOfOneMomentAllTheSame() throws Exception {
    var terms = together();
    protection().round(terms);
    at("2026-03-02T01:00:00Z");
    var scheduled = fixture.time.instant();
    fixture
        .runs()
        .begin(RecurringHostJob.snapshot("pair"), "host", scheduled, scheduled, scheduled);
    run(false, terms.getFirst(), new PolicyRunKey("pair", scheduled), Set.of(home, mail));
    system.apply(
        system.plan(new Change.Trash(snapshots().getLast().uuid(), Duration.ZERO)),
        ProgressMonitor.none());
    fixture.restart();
    at("2026-03-02T01:20:00Z");
    protection().round(terms);

    assertThat(names()).containsExactly("home-pair-20260302T010000Z", "mail-pair-20260302T010000Z");
    assertThat(snapshots()).extracting(Volume::createdAt).containsOnly(fixture.time.instant());
    assertThat(
            fixture
                .runs()
                .last(RecurringHostJob.snapshot("pair"), "host")
                .orElseThrow()
                .succeeded())
        .isTrue();
  }

  @Test
  void aRunThatFailsLeavesTheGroupOfAnotherRunOfTheSameSecond() throws Exception {
    var policy = together().getFirst();
    var now = fixture.time.instant();
    var seenByBoth = system.basicInventory();
    run(false, policy, new PolicyRunKey("pair", now), Set.of(home, mail));
    var group = names();

    var late =
        new SnapshotPolicyRun(fixture.on(host()), policy, now).run(List.of(home, mail), seenByBoth);

    assertThat(late.result()).isEqualTo(JobRunRecord.Result.REFUSED);
    assertThat(names()).hasSize(2).isEqualTo(group);
  }

  @Test
  void aNewRunLeavesHalfAGroupToTheRunThatIsMakingIt() throws Exception {
    var policy = together().getFirst();
    var now = fixture.time.instant();
    run(false, policy, new PolicyRunKey("pair", now), Set.of(home, mail));
    var notYetMade = snapshots().getLast();
    system.apply(system.plan(new Change.Delete(notYetMade.uuid())), ProgressMonitor.none());
    var half = names();

    var late = run(false, policy, new PolicyRunKey("pair", now), Set.of(home, mail));

    assertThat(late.result()).isEqualTo(JobRunRecord.Result.REFUSED);
    assertThat(names()).hasSize(1).isEqualTo(half);
  }

  /// The run is interrupted after the last snapshot, before its completion is recorded.
  @Test
  void completeGroupIsKeptDespiteSelectionChanges() throws Exception {
    protection().round(together());
    at("2026-03-02T01:00:00Z");
    var scheduled = fixture.time.instant();
    fixture
        .runs()
        .begin(RecurringHostJob.snapshot("pair"), "host", scheduled, scheduled, scheduled);
    run(false, together().getFirst(), new PolicyRunKey("pair", scheduled), Set.of(home, mail));
    var made = snapshots();
    fixture.restart();
    at("2026-03-02T01:20:00Z");
    system.thinVolume("thin", "late", GIB);
    protection()
        .round(
            policies(
                """
                  - id: pair
                    together: true
                    volumes:
                      - name: home
                      - name: mail
                      - name: late
                    schedule: 0 1 * * *
                """));

    assertThat(snapshots()).isEqualTo(made);
    assertThat(
            fixture
                .runs()
                .last(RecurringHostJob.snapshot("pair"), "host")
                .orElseThrow()
                .succeeded())
        .isTrue();
  }

  /// Each snapshot is examined once, regardless of the number of volumes.
  @Test
  void aSnapshotIsReadOnceForAllVolumes() throws Exception {
    var take = new Change.CreateSnapshot(home, "one", null, true, false, new TreeSet<>());
    system.apply(system.plan(take), ProgressMonitor.none());
    var inventory = system.inventory();
    var many = new ArrayList<>(inventory.volumes());
    many.addAll(Collections.nCopies(999, snapshots().getFirst()));
    var read = new AtomicInteger();
    var snapshots =
        SnapshotIndex.of(
            new Inventory(
                inventory.system(),
                inventory.takenAt(),
                inventory.pools(),
                many,
                inventory.devices(),
                inventory.warnings()),
            volume -> {
              read.incrementAndGet();
              return VolumeSelection.facts(volume);
            });
    for (var volume : inventory.volumes()) {
      assertThat(snapshots.of(volume.uuid())).hasSize(volume.uuid().equals(home) ? 1000 : 0);
    }
    assertThat(read).hasValue(1000);
  }

  @Test
  void aGroupOfWhichOneIsRefusedIsNotBegun() throws Exception {
    system.thickVolume("vg0", "raw", GIB);
    var terms =
        policies(
            """
              - id: pair
                together: true
                volumes:
                  - name: home
                  - name: raw
                schedule: 0 1 * * *
                snapshot:
                  kind: thin
                before:
                  - command: [/bin/one]
            """);
    protection().round(terms);
    at("2026-03-02T01:00:00Z");
    protection().round(terms);

    assertThat(names()).isEmpty();
    assertThat(hooks).isEmpty();
    assertThat(fixture.results("snapshot.create"))
        .containsExactly(AuditResult.REFUSED, AuditResult.REFUSED);
  }

  @Test
  void aClassicSnapshotIsSizedAndLimitedPerOrigin() throws Exception {
    var raw = system.thickVolume("vg0", "raw", 10 * GIB);
    var terms =
        policies(
            """
              - id: raw
                volumes:
                  - name: raw
                schedule: 0 * * * *
                retention:
                  last: 5
                  daily: 0
                  weekly: 0
                  monthly: 0
                snapshot:
                  kind: classic
                  perOrigin: 2
                  storeMaximum: 1GiB
            """);
    protection().round(terms);
    for (var hour = 13; hour <= 15; hour++) {
      at("2026-03-01T%d:00:00Z".formatted(hour));
      protection().round(terms);
    }

    assertThat(snapshots())
        .hasSize(2)
        .allSatisfy(snapshot -> {
          assertThat(snapshot.kind()).isEqualTo(Volume.Kind.CLASSIC_SNAPSHOT);
          assertThat(snapshot.data().sizeBytes()).isEqualTo(GIB);
          assertThat(snapshot.origin()).isEqualTo(raw);
        });
    assertThat(fixture.results("snapshot.create")).hasSize(3).containsOnly(AuditResult.DONE);
    assertThat(fixture.records("snapshot.delete").getLast().entry().reason())
        .contains("T130000Z: snapshot.perOrigin allows only 2 classic snapshots");
  }

  @Test
  void aPoolThatIsTooFullForAnotherSnapshotGetsNoneOrAWarning() throws Exception {
    var rules =
        """
          - id: hourly
            volumes:
              - name: home
            schedule: 0 * * * *
            before:
              - command: [/bin/stop]
        overProvisioning: {free: 30%%, action: %s}
        """;
    protection().round(policies(rules.formatted("refuse")));
    system.write(home, 9 * GIB);
    system.write(mail, 27 * GIB);
    at("2026-03-01T13:00:00Z");
    protection().round(policies(rules.formatted("refuse")));
    assertThat(snapshots()).isEmpty();
    assertThat(hooks).isEmpty();
    assertThat(fixture.records("snapshot.create").getFirst().entry())
        .satisfies(entry -> {
          assertThat(entry.result()).isEqualTo(AuditResult.REFUSED);
          assertThat(entry.reason()).contains("in pool thin");
        });
    assertThat(fixture.problems().of("host"))
        .anyMatch(problem -> problem.code() == ProblemCode.SNAPSHOT_RUN_FAILED);

    at("2026-03-01T14:00:00Z");
    protection().round(policies(rules.formatted("warn")));
    assertThat(snapshots()).hasSize(1);
    assertThat(fixture.records("snapshot.create").getLast().entry().reason())
        .contains("warning: in pool thin");
  }

  /// Each store would fit alone. No application is paused for a group that does not fit.
  @Test
  void storesThatDoNotFitTogetherAreRefusedBeforeTheHooks() throws Exception {
    var names = new ArrayList<String>();
    for (var number = 0; number < 5; number++) {
      system.thickVolume("vg0", "raw" + number, 6 * GIB);
      names.add("      - name: raw%d\n".formatted(number));
    }
    var rules =
        """
          - id: raw
            volumes:
        %s    schedule: 0 1 * * *
            before:
              - command: [/bin/stop]
            snapshot:
              kind: classic
              store: %s
        """;
    var free = system.inventory().pool("vg0").orElseThrow().data().freeBytes() - 5 * GIB;
    var store = free * 2 / 7;
    var small = String.join("", names);
    protection().round(policies(rules.formatted(small, "%dB".formatted(store))));
    at("2026-03-02T01:00:00Z");
    protection().round(policies(rules.formatted(small, "%dB".formatted(store))));

    assertThat(snapshots()).hasSize(3);
    assertThat(hooks).containsExactly("/bin/stop");
    assertThat(fixture.results("snapshot.create"))
        .containsExactly(
            AuditResult.REFUSED,
            AuditResult.REFUSED,
            AuditResult.DONE,
            AuditResult.DONE,
            AuditResult.DONE);
  }

  @Test
  void snapshotRejectionIsPredicted() throws Exception {
    var choices =
        List.of(
            refusal("kind: classic", "home", "home is thin"),
            refusal("kind: thin", "raw", "raw does not support thin snapshots"));
    assertThat(choices).allMatch(SnapshotCreationDecision.Refused.class::isInstance);

    system.setAutoExtend("thin", new Pool.AutoExtendRule(70, 20, true, null));
    system.write(home, 8 * GIB);
    system.write(mail, 10 * GIB);
    for (var i = 0; i < 20; i++) {
      system.write(home, GIB);
    }
    assertThat(
            ((SnapshotCreationDecision.Refused) choice("kind: auto", "home", "")).reason().text())
        .contains("above the 70 % auto-extend threshold");
  }

  private SnapshotCreationDecision refusal(String kind, String volume, String arguments)
      throws Exception {
    if (system.inventory().volume("vg0/raw").isEmpty()) {
      system.thickVolume("vg0", "raw", GIB);
    }
    var choice = choice(kind, volume, "");
    assertThat(((SnapshotCreationDecision.Refused) choice).reason().text()).contains(arguments);
    return choice;
  }

  private SnapshotCreationDecision choice(String snapshot, String volume, String more)
      throws Exception {
    var terms =
        policies(
                """
                  - id: p
                    volumes:
                      - name: %s
                    schedule: 0 1 * * *
                    snapshot:
                      %s
                %s
                """
                    .formatted(volume, snapshot, more))
            .getFirst();
    var inventory = system.inventory();
    return SnapshotCreationDecision.of(
        fixture.on(host()),
        terms,
        new PolicyRunKey("p", Instant.parse("2026-03-02T01:00:00Z")),
        SnapshotIndex.of(inventory),
        inventory.volume("vg0/" + volume).orElseThrow(),
        0);
  }

  @Test
  void theFirstStoreHoldsItsWholeOriginUnlessItIsConfigured() throws Exception {
    system.thickVolume("vg0", "raw", 10 * GIB);

    assertThat(((SnapshotCreationDecision.Create) choice("kind: auto", "raw", "")).change().store())
        .isEqualTo(new Change.StoreSize.Bytes(10 * GIB + (44L << 20)));
    assertThat(((SnapshotCreationDecision.Create) choice("store: 10%", "raw", "")).change().store())
        .isEqualTo(new Change.StoreSize.Bytes(GIB));
    assertThat(((SnapshotCreationDecision.Create) choice("store: 10%", "raw", "")).reason())
        .contains("a store of 1 GiB");
  }

  @Test
  void oldestIsPurgedWhenSpaceIsLow() throws Exception {
    var terms =
        policies(
            """
              - id: nightly
                volumes:
                  - name: home
                schedule: 0 1 * * *
                minimumFree:
                  amount: 50%
                  action: delete-oldest
            """);
    protection().round(terms);
    for (var day = 2; day <= 5; day++) {
      at("2026-03-0%dT01:00:00Z".formatted(day));
      protection().round(terms);
    }
    assertThat(names()).hasSize(4);
    for (var i = 0; i < 26; i++) {
      system.write(home, GIB);
    }
    at("2026-03-06T01:00:00Z");
    protection().round(terms);

    // No space was freed, so deletion continued to the minimum of 2 and the snapshot was then
    // rejected.
    assertThat(names()).hasSize(2).first().isEqualTo("home-nightly-20260304T010000Z");
    assertThat(fixture.results("snapshot.purge"))
        .containsExactly(AuditResult.DONE, AuditResult.DONE);
    assertThat(fixture.records("snapshot.create").getLast().entry().reason())
        .contains("no snapshot can be deleted");

    var dry =
        run(
            true,
            terms.getFirst(),
            new PolicyRunKey("nightly", Instant.parse("2026-03-07T01:00:00Z")),
            Set.of(home));
    assertThat(dry.result()).isEqualTo(JobRunRecord.Result.REFUSED);
  }

  @Test
  void runsStayDueWhileHostIsUnreachable() throws Exception {
    var terms = nightly();
    protection().round(terms);
    at("2026-03-02T01:00:00Z");
    system.unreliable(new Random(1), 1, EnumSet.of(InjectedFault.IS_NOT_REACHED));
    assertThatThrownBy(() -> protection().round(terms))
        .isInstanceOf(StorageException.Unavailable.class);
    system.reliable();
    fixture.time.pass(Duration.ofMinutes(10));
    protection().round(terms);

    assertThat(names()).containsExactly("home-nightly-20260302T010000Z");
  }

  @Test
  void interruptedRunResumes() throws Exception {
    var terms =
        policies(
            """
              - id: two
                volumes:
                  - name: home
                  - name: mail
                schedule: 0 1 * * *
                before:
                  - command: [/bin/stop]
                after:
                  - command: [/bin/go]
            """);
    protection().round(terms);
    at("2026-03-02T01:00:00Z");
    var calls = new int[1];
    var crashing =
        AgentFixture.host(
            system,
            ScriptedCommandRunner.answering(command -> {
              hooks.add(command.program());
              if (calls[0]++ == 0) {
                return ScriptedCommandRunner.success("");
              }
              throw new AssertionError("the process ends here");
            }));
    assertThatThrownBy(() -> protection(crashing).round(terms)).isInstanceOf(AssertionError.class);
    assertThat(names()).hasSize(2);
    assertThat(fixture.runs().inProgress("host")).hasSize(1);
    fixture.restart();
    hooks.clear();
    protection().round(terms);

    assertThat(names()).hasSize(2);
    assertThat(fixture.runs().inProgress("host")).isEmpty();
    assertThat(fixture.runs().latest(RecurringHostJob.snapshot("two"), "host", 9)).hasSize(1);
    // The paused application is resumed even though no snapshot remained to be taken.
    assertThat(hooks).containsExactly("/bin/go");
  }

  @Test
  void hooksAfterAnInterruptedRunAreRunOnceHoweverLongTheStorageDoesNotAnswer() throws Exception {
    var terms =
        policies(
            """
              - id: old
                volumes:
                  - name: home
                schedule: 0 1 * * *
                after:
                  - command: [/bin/go]
            """);
    var task = RecurringHostJob.snapshot("old");
    protection().round(terms);
    var scheduled = Instant.parse("2026-03-02T01:00:00Z");
    at("2026-03-02T01:00:00Z");
    fixture.runs().begin(task, "host", scheduled, fixture.time.instant(), scheduled);
    var protection = protection();
    var seen = system.inventory();
    system.unreliable(new Random(1), 1, EnumSet.of(InjectedFault.IS_NOT_REACHED));
    for (var minute = 0; minute < 5; minute++) {
      assertThatThrownBy(() -> protection.round(terms, seen)).isInstanceOf(StorageException.class);
      fixture.time.pass(Duration.ofMinutes(1));
    }
    assertThat(hooks).containsExactly("/bin/go");

    system.reliable();
    protection.round(terms);
    assertThat(names()).hasSize(1);
    assertThat(hooks).as("and after the snapshot").containsExactly("/bin/go", "/bin/go");
  }

  @Test
  void aHookThatIsInterruptedIsInTheRecord() throws Exception {
    var terms =
        policies(
            """
              - id: two
                volumes:
                  - name: home
                schedule: 0 1 * * *
                before:
                  - command: [/bin/stop]
            """);
    protection().round(terms);
    at("2026-03-02T01:00:00Z");
    var stopped =
        AgentFixture.host(
            system,
            ScriptedCommandRunner.answering(_ -> {
              throw new InterruptedException("the agent ends");
            }));
    assertThatThrownBy(() -> protection(stopped).round(terms))
        .isInstanceOf(InterruptedException.class);
    assertThat(fixture.records("hook.before"))
        .singleElement()
        .satisfies(record -> {
          assertThat(record.entry().result()).isEqualTo(AuditResult.FAILED);
          assertThat(record.entry().reason()).contains("/bin/stop was interrupted");
        });
  }

  @Test
  void stoppingAgentDefersDeletionsToNextAgent() throws Exception {
    var terms = nightly();
    for (var day = 2; day < 9; day++) {
      isStopping = day > 5;
      at("2026-03-0%dT01:00:00Z".formatted(day));
      protection().round(terms);
    }
    assertThat(names()).hasSize(6);
    isStopping = false;
    fixture.time.pass(Duration.ofHours(2));
    protection().round(terms);
    assertThat(names()).hasSize(3);
  }

  @Test
  void aRunThatWasInterruptedTooLongAgoIsEndedAndItsHooksAfterRun() throws Exception {
    var terms =
        policies(
            """
              - id: old
                volumes:
                  - name: home
                schedule: 0 1 * * *
                catchUp: 1h
                after:
                  - command: [/bin/go]
            """);
    var task = RecurringHostJob.snapshot("old");
    protection().round(terms);
    var scheduled = Instant.parse("2026-03-02T01:00:00Z");
    at("2026-03-02T01:00:00Z");
    fixture.runs().begin(task, "host", scheduled, fixture.time.instant(), scheduled);
    at("2026-03-02T05:00:00Z");
    protection().round(terms);

    assertThat(names()).isEmpty();
    assertThat(hooks).containsExactly("/bin/go");
    assertThat(fixture.runs().last(task, "host").orElseThrow().end().orElseThrow())
        .satisfies(end -> {
          assertThat(end.result()).isEqualTo(JobRunRecord.Result.FAILED);
          assertThat(end.detail()).contains("too late to resume");
        });

    fixture
        .runs()
        .begin(RecurringHostJob.snapshot("gone"), "host", scheduled, scheduled, scheduled);
    protection().round(terms);
    assertThat(
            fixture
                .runs()
                .last(RecurringHostJob.snapshot("gone"), "host")
                .orElseThrow()
                .end()
                .orElseThrow()
                .detail())
        .contains("its policy no longer exists");
  }

  @Test
  void failedCleanupIsAProblemUntilItSucceeds() throws Exception {
    var protection = protection();
    var terms = nightly();
    runNightly(protection, terms, 4);
    // Without its ownership tag, the system treats the snapshot as foreign and does not remove it.
    var failing = new FailingTrash(system);
    at("2026-03-05T01:00:00Z");
    protection(AgentFixture.host(failing)).round(terms);
    assertThat(fixture.problems().of("host"))
        .singleElement()
        .satisfies(
            problem -> assertThat(problem.code()).isEqualTo(ProblemCode.SNAPSHOT_CLEAN_UP_FAILED));
    assertThat(names()).hasSize(4);

    fixture.time.pass(Duration.ofHours(1));
    protection.round(terms);
    assertThat(fixture.problems().of("host")).isEmpty();
    assertThat(names()).hasSize(3);
  }

  @Test
  void heldSnapshotStaysInTrashSilently() throws Exception {
    var terms = nightly();
    protection().round(terms);
    for (var day = 2; day < 6; day++) {
      at("2026-03-0%dT01:00:00Z".formatted(day));
      protection().round(terms);
    }
    var trashed =
        system.inventory().volumes().stream()
            .filter(volume -> VolumeTags.isInTrash(volume.tags()))
            .findFirst()
            .orElseThrow();
    system.apply(
        system.plan(
            new Change.SetTags(
                trashed.uuid(), new TreeSet<>(Set.of("lumeo.hold=me")), new TreeSet<>())),
        ProgressMonitor.none());
    fixture.time.pass(Duration.ofHours(30));
    for (var round = 0; round < 3; round++) {
      protection().round(List.of());
      fixture.time.pass(Duration.ofMinutes(5));
    }
    assertThat(system.inventory().volume(trashed.uuid())).isPresent();
    assertThat(fixture.records("trash.purge")).isEmpty();
    assertThat(fixture.problems().of("host")).isEmpty();
  }

  @Test
  void failedPurgeIsAProblemUntilItSucceeds() throws Exception {
    var protection = protection();
    var terms = nightly();
    runNightly(protection, terms, 5);
    var gone =
        system.inventory().volumes().stream()
            .filter(volume -> VolumeTags.isInTrash(volume.tags()))
            .findFirst()
            .orElseThrow()
            .uuid();
    system.setOpen(gone, true);
    at("2026-03-06T02:00:00Z");
    protection.round(terms);
    assertThat(fixture.problems().of("host"))
        .singleElement()
        .satisfies(problem -> {
          assertThat(problem.code()).isEqualTo(ProblemCode.SNAPSHOT_CLEAN_UP_FAILED);
          assertThat(problem.detail()).contains("is open");
        });

    for (var round = 0; round < 12; round++) {
      fixture.time.pass(Duration.ofMinutes(5));
      protection.round(terms);
    }
    assertThat(purges(gone)).as("it is said once").isEqualTo(1);
    at("2026-03-07T02:00:00Z");
    protection.round(terms);
    assertThat(purges(gone)).as("and once a day").isEqualTo(2);
    assertThat(fixture.problems().of("host")).hasSize(1);

    system.setOpen(gone, false);
    protection.round(terms);
    assertThat(fixture.problems().of("host")).isEmpty();
    assertThat(system.inventory().volume(gone)).isEmpty();
  }

  @Test
  void ofAPolicyThatIsGoneNothingIsWrongAnyMore() throws Exception {
    var terms =
        policies(
            """
              - id: nightly
                volumes:
                  - name: home
                schedule: 0 1 * * *
                before:
                  - command: [/bin/fails]
            """);
    protection().round(terms);
    at("2026-03-02T01:00:00Z");
    protection().round(terms);
    assertThat(fixture.problems().of("host"))
        .singleElement()
        .satisfies(
            problem -> assertThat(problem.code()).isEqualTo(ProblemCode.SNAPSHOT_RUN_FAILED));

    protection().round(List.of());
    assertThat(fixture.problems().of("host")).isEmpty();
  }

  private long purges(String uuid) {
    return fixture.records("trash.purge").stream()
        .filter(one -> one.entry().targets().contains(uuid))
        .count();
  }

  @Test
  void recentlyPolledHostIsNotQueriedWhileNothingIsDue() throws Exception {
    var seen = system.inventory();
    system.unreliable(new Random(1), 1, EnumSet.of(InjectedFault.IS_NOT_REACHED));
    protection().round(nightly(), seen);
    assertThat(fixture.runs().firstSeen(RecurringHostJob.snapshot("nightly"), "host")).isPresent();
  }

  @Test
  void aPolicyThatIsOffDoesNothing() throws Exception {
    var terms =
        policies(
            """
              - id: off
                enabled: false
                volumes:
                  - name: home
                schedule: 0 1 * * *
            """);
    assertThat(protection().round(terms)).isEqualTo(Instant.MAX);
    at("2026-03-05T01:00:00Z");
    assertThat(protection().round(terms)).isEqualTo(Instant.MAX);
    assertThat(names()).isEmpty();
  }

  @Test
  void aPolicyForOtherHostsOrVolumesIsNotThisOnes() throws Exception {
    var terms =
        policies(
            """
              - id: others
                volumes:
                  - name: nothing
                  - pool: vg0
                except:
                  - pool: thin
                schedule: 0 1 * * *
            """);
    assertThat(protection().round(terms)).isEqualTo(Instant.MAX);
    assertThat(fixture.runs().firstSeen(RecurringHostJob.snapshot("others"), "host")).isEmpty();
  }

  @Test
  void restoresAreExecutedAndAuditedAsRequestingUser() throws Exception {
    var terms = nightly();
    protection().round(terms);
    system.write(home, GIB);
    at("2026-03-02T01:00:00Z");
    protection().round(terms);
    var snapshot = snapshots().getFirst();
    var restores = new SnapshotOperations(fixture.changes(), fixture.recorder(), "uid:0", "local");
    var warning =
        fixture
            .changes()
            .guardedBy((_, _) -> new AdmissionCheck.Warned(Message.of("the pool is small")));

    assertThat(
            new SnapshotOperations(warning, fixture.recorder(), "uid:0", "local")
                .createClone(host(), snapshot, "home-as-it-was", ProgressMonitor.none())
                .isSuccess())
        .isTrue();
    assertThat(
            restores
                .restoreFiles(
                    host(),
                    snapshot,
                    List.of("/etc/passwd"),
                    Path.of("/tmp/out"),
                    false,
                    ProgressMonitor.none())
                .copied())
        .containsExactly("/tmp/out/passwd");

    assertThat(fixture.results("snapshot.copy-out")).containsExactly(AuditResult.DONE);

    var dry =
        new SnapshotOperations(
            fixture.changes().dryRun(true), fixture.recorder(), "uid:0", "local");
    assertThat(
            dry.restoreFiles(
                    host(), snapshot, List.of("/x"), Path.of("/tmp"), false, ProgressMonitor.none())
                .copied())
        .isEmpty();
    var gone = system.inventory().volume("vg0/home-as-it-was").orElseThrow();
    system.unreliable(new Random(1), 1, EnumSet.of(InjectedFault.IS_NOT_REACHED));
    assertThatThrownBy(() ->
            restores.restoreFiles(
                host(), gone, List.of("/x"), Path.of("/tmp"), false, ProgressMonitor.none()))
        .isInstanceOf(StorageException.Unavailable.class);
    assertThat(fixture.results("snapshot.copy-out"))
        .containsExactly(AuditResult.DONE, AuditResult.DRY_RUN, AuditResult.FAILED);
  }

  @Test
  void snapshotsOfDeletedVolumesExpireUnlessTheTrashAHoldOrTheClockObjects() throws Exception {
    var pool = system.inventory().volume(home).orElseThrow().pool();
    system.apply(
        system.plan(new Change.CreateVolume(pool, "claim", GIB, new TreeSet<>())),
        ProgressMonitor.none());
    var claim = new VolumeNameResolver(system.inventory()).volume("claim").uuid();
    var terms =
        policies(
            "  - {id: p, volumes: [{name: claim}], schedule: 0 1 * * *, retention: {deletedVolumes: 10d}}");
    runNightly(protection(), terms, 4);
    var held = snapshots().getFirst();
    system.apply(
        system.plan(
            new Change.SetTags(
                held.uuid(), new TreeSet<>(Set.of(VolumeTags.hold("audit"))), new TreeSet<>())),
        ProgressMonitor.none());
    system.apply(system.plan(new Change.Trash(claim, Duration.ofDays(30))), ProgressMonitor.none());

    at("2026-03-25T00:00:00Z");
    protection().round(terms);
    assertThat(names()).as("the volume can still be restored").hasSize(3);

    at("2026-05-01T00:00:00Z");
    clockMoved = Duration.ofDays(30);
    protection().round(terms);
    assertThat(names()).as("the clock has jumped").hasSize(3);

    clockMoved = Duration.ZERO;
    protection().round(terms);
    assertThat(names()).containsExactly(held.name());
  }
}
