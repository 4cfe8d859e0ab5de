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
import io.lumeo.changes.JobActionResult;
import io.lumeo.changes.TrimMeasurement;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.configuration.Configuration;
import io.lumeo.storage.Volume;
import io.lumeo.storage.content.SnapshotInspectionReport;
import io.lumeo.storage.content.SnapshotInspectionRequest;
import io.lumeo.storage.health.HealthStatus;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.PlanOutcome;
import io.lumeo.testing.InMemoryStorageSystem;
import io.lumeo.testing.InMemoryStorageSystem.InjectedFault;
import io.lumeo.testing.ScriptedCommandRunner;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Verifications and trims of one host.
class ScheduledMaintenanceTest {
  private static final String CHECKSUM = "a".repeat(64);

  @TempDir Path directory;
  private AgentFixture fixture;
  private InMemoryStorageSystem system;
  private String home;
  private String manifest = CHECKSUM + "  etc/passwd\n";
  private String madeDirectory = "/tmp/lumeo-manifest-0123456789";
  private final List<String> removed = new ArrayList<>();
  private boolean stopping;
  private final Set<String> inspected = ConcurrentHashMap.newKeySet();

  @BeforeEach
  void open() throws IOException {
    fixture = new AgentFixture(directory);
    system = new InMemoryStorageSystem("host", fixture.time).group("vg0", 100 * GIB);
    system.thinPool("vg0", "thin", 50 * GIB, GIB);
    home = system.thinVolume("thin", "home", 10 * GIB);
  }

  @AfterEach
  void close() throws IOException {
    fixture.close();
  }

  private ManagedHost host() {
    return AgentFixture.host(
        system,
        ScriptedCommandRunner.answering(command ->
            switch (command.program()) {
              case "mktemp" -> ScriptedCommandRunner.success(madeDirectory + "\n");
              case "rm" -> {
                removed.add(command.arguments().getLast());
                yield ScriptedCommandRunner.success("");
              }
              case "cat" -> ScriptedCommandRunner.success(manifest);
              default -> ScriptedCommandRunner.success("");
            }));
  }

  private ScheduledMaintenance upkeep() {
    return new ScheduledMaintenance(context());
  }

  private JobRunContext context() {
    return new JobRunContext(
        host(),
        fixture.state(),
        ForecastSource.none(),
        () -> Duration.ZERO,
        inspected,
        () -> stopping);
  }

  private Configuration verified(String more) {
    return fixture.configure(
        """
        policies:
          - id: nightly
            volumes:
              - name: home
            schedule: 0 1 * * *
            verification:
              schedule: 0 4 * * *
              sentinels: [/PG_VERSION]
        %s
        """
            .formatted(more));
  }

  private static List<ResolvedPolicy> terms(Configuration configuration) {
    return configuration.policies().stream().map(ResolvedPolicy::of).toList();
  }

  /// Advances to 04:00, after the policy's 01:00 snapshot.
  private void untilVerification(Configuration configuration) throws Exception {
    var protection = new SnapshotScheduler(context());
    protection.round(terms(configuration));
    upkeep().round(terms(configuration), configuration.trim());
    fixture.time.passUntil(Instant.parse("2026-03-02T01:00:00Z"));
    protection.round(terms(configuration));
    fixture.time.passUntil(Instant.parse("2026-03-02T04:00:00Z"));
  }

  private JobRunRecord.End lastVerification() {
    return fixture
        .runs()
        .last(RecurringHostJob.verification("nightly"), "host")
        .orElseThrow()
        .end()
        .orElseThrow();
  }

  @Test
  void newestSnapshotIsVerifiedWhenDue() throws Exception {
    var configuration = verified("");
    untilVerification(configuration);

    var next = upkeep().round(terms(configuration), configuration.trim());

    assertThat(next).isEqualTo("2026-03-03T04:00:00Z");
    assertThat(system.inspections())
        .singleElement()
        .satisfies(request -> {
          assertThat(request.checkFileSystem()).isTrue();
          assertThat(request.sentinels()).containsExactly("/PG_VERSION");
        });
    assertThat(lastVerification().result()).isEqualTo(JobRunRecord.Result.DONE);
    assertThat(lastVerification().detail())
        .isEqualTo("vg0/home: home-nightly-20260302T010000Z can be read: 2 checks passed");
    assertThat(fixture.records().stream().map(one -> one.entry().verb()))
        .containsSubsequence("begin.snapshot.verify", "snapshot.verify");
    assertThat(inspected).isEmpty();
  }

  @Test
  void aSnapshotThatCannotBeReadIsAFailure() throws Exception {
    var configuration = verified("");
    untilVerification(configuration);
    var snapshot = VolumeSelection.snapshotVolumes(system.inventory()).findFirst().orElseThrow();
    system.setReadable(snapshot.uuid(), false);
    upkeep().round(terms(configuration), configuration.trim());

    assertThat(lastVerification().result()).isEqualTo(JobRunRecord.Result.FAILED);
    assertThat(lastVerification().detail()).contains("its superblock is gone");
    assertThat(fixture.runs().lastSuccess(RecurringHostJob.verification("nightly"), "host"))
        .isEmpty();
    assertThat(fixture.results("snapshot.verify")).containsExactly(AuditResult.FAILED);
  }

  @Test
  void unverifiableSnapshotIsNeitherFailureNorSuccess() throws Exception {
    var configuration = verified("      manifest: /SHA256SUMS");
    untilVerification(configuration);
    system.setNotVerifiable(
        VolumeSelection.snapshotVolumes(system.inventory()).findFirst().orElseThrow().uuid());
    upkeep().round(terms(configuration), configuration.trim());

    assertThat(lastVerification().result()).isEqualTo(JobRunRecord.Result.REFUSED);
    assertThat(lastVerification().detail()).contains("is not verifiable", "it holds ntfs");
    assertThat(fixture.results("snapshot.verify")).containsExactly(AuditResult.REFUSED);
  }

  @ParameterizedTest
  @CsvSource({
    "true, false, REFUSED, is not verifiable",
    "false, false, FAILED, has lost it",
    "false, true, REFUSED, is not verifiable"
  })
  void rawDataIsDamageOnlyIfAnEarlierSnapshotHasASignature(
      boolean wasRaw, boolean timesOut, JobRunRecord.Result result, String detail)
      throws Exception {
    var earlier = new Change.CreateSnapshot(home, "earlier", null, false, true, new TreeSet<>());
    system.apply(system.plan(earlier), ProgressMonitor.none());
    var configuration = verified("");
    untilVerification(configuration);
    VolumeSelection.snapshotVolumes(system.inventory())
        .filter(snapshot -> wasRaw || !snapshot.name().equals("earlier"))
        .forEach(snapshot -> system.setRaw(snapshot.uuid()));
    VolumeSelection.snapshotVolumes(system.inventory())
        .filter(snapshot -> timesOut && snapshot.name().equals("earlier"))
        .forEach(snapshot -> system.setTooSlow(snapshot.uuid()));
    upkeep().round(terms(configuration), configuration.trim());

    assertThat(lastVerification().result()).isEqualTo(result);
    assertThat(lastVerification().detail()).contains(detail);
    assertThat(inspected).isEmpty();
  }

  @Test
  void verifiableSnapshotsDetermineMixedResult() {

    var good =
        new JobActionResult.Done(
            new PlanOutcome("", PlanOutcome.Result.DONE, List.of(), List.of(), List.of()));
    assertThat(List.<JobActionResult>of(good, new JobActionResult.Failed("damaged", false)))
        .extracting(other -> {
          var report = new JobRunReport();
          report.add("windows", new JobActionResult.Unsupported("it holds ntfs"));
          report.add("linux", other);
          return report.result();
        })
        .containsExactly(JobRunRecord.Result.DONE, JobRunRecord.Result.FAILED);
  }

  @Test
  void missingSnapshotFailsVerification() throws Exception {
    var configuration = verified("");
    upkeep().round(terms(configuration), configuration.trim());
    fixture.time.passUntil(Instant.parse("2026-03-02T04:00:00Z"));
    upkeep().round(terms(configuration), configuration.trim());

    assertThat(lastVerification().detail()).contains("has no snapshot of vg0/home to verify");
  }

  @Test
  void aVolumeThatIsYoungerThanTheLastRunIsNoFailure() throws Exception {
    var configuration =
        fixture.configure(
            """
            policies:
              - id: nightly
                volumes:
                  - pool: thin
                schedule: 0 1 * * *
                verification: {schedule: 0 4 * * *}
            """);
    untilVerification(configuration);
    system.thinVolume("thin", "new", GIB);
    upkeep().round(terms(configuration), configuration.trim());
    assertThat(lastVerification().result()).isEqualTo(JobRunRecord.Result.DONE);
    assertThat(system.inspections()).hasSize(1);

    fixture.time.passUntil(Instant.parse("2026-03-03T04:00:00Z")); // and no snapshot was created
    upkeep().round(terms(configuration), configuration.trim());
    assertThat(lastVerification().detail()).contains("has no snapshot of vg0/new to verify");
  }

  @Test
  void newPolicyHasNothingToVerify() throws Exception {
    var configuration = verified("");
    fixture.time.passUntil(Instant.parse("2026-03-02T02:00:00Z"));
    fixture
        .runs()
        .handledUpTo(
            RecurringHostJob.snapshot("nightly"), "host", fixture.time.instant()); // it begins now
    upkeep().round(terms(configuration), configuration.trim());
    fixture.time.passUntil(Instant.parse("2026-03-02T04:00:00Z"));
    upkeep().round(terms(configuration), configuration.trim());
    assertThat(fixture.runs().last(RecurringHostJob.verification("nightly"), "host")).isEmpty();
  }

  @Test
  void manifestChecksumsAreCompared() throws Exception {
    var configuration = verified("      manifest: /SHA256SUMS");
    untilVerification(configuration);
    upkeep().round(terms(configuration), configuration.trim());

    assertThat(system.inspections())
        .extracting(SnapshotInspectionRequest::copyOut)
        .containsExactly(List.of("/SHA256SUMS"), List.of());
    assertThat(system.inspections().getLast().checksums())
        .isEqualTo(Map.of("etc/passwd", CHECKSUM));
    assertThat(lastVerification().result()).isEqualTo(JobRunRecord.Result.DONE);
  }

  @Test
  void unusableManifestFails() throws Exception {
    var configuration = verified("      manifest: /SHA256SUMS");
    untilVerification(configuration);
    manifest = "";
    upkeep().round(terms(configuration), configuration.trim());
    assertThat(lastVerification().detail()).contains("is unusable: it lists no files");

    manifest = "rm -rf /\n";
    fixture.time.passUntil(Instant.parse("2026-03-03T04:00:00Z"));
    upkeep().round(terms(configuration), configuration.trim());
    assertThat(lastVerification().detail()).contains("line 1 is not in sha256sum format");

    var snapshot = VolumeSelection.snapshotVolumes(system.inventory()).findFirst().orElseThrow();
    system.setReadable(snapshot.uuid(), false);
    fixture.time.passUntil(Instant.parse("2026-03-04T04:00:00Z"));
    upkeep().round(terms(configuration), configuration.trim());
    assertThat(lastVerification().detail()).contains("it could not be copied out");
  }

  @Test
  void onlyObjectsCreatedForManifestAreRemoved() throws Exception {
    var configuration = verified("      manifest: /SHA256SUMS");
    untilVerification(configuration);
    madeDirectory = "/srv";
    upkeep().round(terms(configuration), configuration.trim());
    assertThat(lastVerification().detail()).contains("unexpected output from mktemp");
    assertThat(removed).isEmpty();

    madeDirectory = "/tmp/lumeo-manifest-0123456789";
    fixture.time.passUntil(Instant.parse("2026-03-03T04:00:00Z"));
    upkeep().round(terms(configuration), configuration.trim());
    assertThat(removed).containsExactly(madeDirectory);
  }

  @Test
  void aManifestIsReadAsSha256sumWritesIt() {
    assertThat(
            ChecksumManifest.read(
                "%s  a b\n\n%s *c\n\\%s  new\\nline\n".formatted(CHECKSUM, CHECKSUM, CHECKSUM)))
        .isEqualTo(Map.of("a b", CHECKSUM, "c", CHECKSUM, "new\nline", CHECKSUM));
    assertThatThrownBy(() -> ChecksumManifest.read("\n"))
        .isInstanceOf(IllegalArgumentException.class);
  }

  @Test
  void timedOutOrObsoleteJobIsCanceled() throws Exception {
    var configuration = verified("");
    untilVerification(configuration);
    stopping = true;
    upkeep().round(terms(configuration), configuration.trim());
    assertThat(lastVerification().detail()).contains("was interrupted; run it again");
    assertThat(lastVerification().result()).isEqualTo(JobRunRecord.Result.INTERRUPTED);

    stopping = false;
    var deadline = new JobRunDeadline(fixture.time, Duration.ofMinutes(1), () -> stopping);
    deadline.report("anything", 1, 2);
    assertThat(deadline.isCancelled()).isFalse();
    fixture.time.pass(Duration.ofMinutes(2));
    assertThat(deadline.isCancelled()).isTrue();
  }

  @Test
  void driverExceptionFailsVerification() throws Exception {
    var configuration = verified("");
    untilVerification(configuration);
    var snapshot = VolumeSelection.snapshotVolumes(system.inventory()).findFirst().orElseThrow();
    var run = new SnapshotVerificationRun(context(), ProgressMonitor.none());
    for (var mishap : List.of(InjectedFault.ANSWERS_GARBAGE, InjectedFault.IS_NOT_REACHED)) {
      system.unreliable(new Random(1), 1, EnumSet.of(mishap));
      var result =
          run.verify("uid:0", snapshot.uuid(), snapshot.name(), List.of(), Optional.empty());
      assertThat(result.isSuccess()).isFalse();
      system.reliable();
    }
    assertThat(fixture.results("snapshot.verify")).containsOnly(AuditResult.FAILED).hasSize(2);
    assertThat(inspected).isEmpty();
  }

  @Test
  void emptyInspectionVerifiesNothing() {
    assertThat(new SnapshotInspectionReport(List.of(), List.of()).passed()).isFalse();
  }

  @Test
  void jobInterruptedByRestartIsEnded() throws Exception {
    var configuration = verified("");
    var at = Instant.parse("2026-03-01T04:00:00Z");
    fixture.runs().begin(RecurringHostJob.verification("nightly"), "host", at, at, at);
    fixture.runs().begin(RecurringHostJob.trim("weekly"), "host", at, at, at);
    fixture.runs().begin(RecurringHostJob.snapshot("nightly"), "host", at, at, at);
    upkeep().round(terms(configuration), configuration.trim());

    assertThat(fixture.runs().inProgress("host"))
        .extracting(JobRunRecord::task)
        .containsExactly(RecurringHostJob.snapshot("nightly"));
    assertThat(lastVerification().result()).isEqualTo(JobRunRecord.Result.INTERRUPTED);
    assertThat(fixture.results("run.interrupted")).containsOnly(AuditResult.FAILED).hasSize(2);
  }

  @Test
  void trimReclaimsFreedSpaceAndReportsAmount() throws Exception {
    var configuration =
        fixture.configure(
            """
            trim:
              - name: weekly
                volumes:
                  - pool: thin
                schedule: 0 3 * * 1
                jitter: 30m
            """);
    system.thickVolume("vg0", "raw", GIB);
    var mail = system.thinVolume("thin", "mail", 10 * GIB);
    system.write(home, 4 * GIB);
    system.write(mail, GIB);
    system.delete(home, 3 * GIB);
    var next = upkeep().round(List.of(), configuration.trim());
    fixture.time.passUntil(next);
    upkeep().round(List.of(), configuration.trim());

    var end =
        fixture
            .runs()
            .last(RecurringHostJob.trim("weekly"), "host")
            .orElseThrow()
            .end()
            .orElseThrow();
    assertThat(end.result()).isEqualTo(JobRunRecord.Result.DONE);
    assertThat(end.detail()).isEqualTo("%d bytes reclaimed; 2 done".formatted(3 * GIB));
    assertThat(system.inventory().pool("thin").orElseThrow().data().usedBytes()).isEqualTo(2 * GIB);
    assertThat(fixture.results("volume.trim")).containsOnly(AuditResult.DONE).hasSize(2);
    assertThat(fixture.records("volume.trim"))
        .extracting(record -> TrimMeasurement.in(record.entry()))
        .containsExactlyInAnyOrder(OptionalLong.of(3 * GIB), OptionalLong.of(0));
    assertThat(fixture.records("volume.trim"))
        .filteredOn(record -> record.entry().targets().equals(List.of(home)))
        .singleElement()
        .extracting(record -> record.entry().reason())
        .asString()
        .contains("3 GiB reclaimed");
  }

  @Test
  void onlyTrimmableVolumesAreTrimmed() throws Exception {
    var configuration =
        fixture.configure(
            """
            trim:
              - name: all
                volumes:
                  - pool: vg0
                schedule: 0 3 * * *
            """);
    system.thickVolume("vg0", "raw", GIB);
    var names = new HashSet<String>();
    TrimRun.volumes(configuration.trim().getFirst(), "host", system.inventory())
        .forEach((Volume volume) -> names.add(volume.name()));
    assertThat(names).containsExactly("home");
    system.setMounted(home, false);
    var gain = TrimRun.run(context(), configuration.trim().getFirst(), List.of(home, "nothing"));
    assertThat(gain.report().result()).isEqualTo(JobRunRecord.Result.REFUSED);
    assertThat(gain.detail()).contains("home is not mounted");
  }

  @Test
  void degradedStorageGetsNoExtraLoad() throws Exception {
    var weekly =
        fixture
            .configure(
                """
                trim:
                  - name: all
                    volumes:
                      - name: home
                    schedule: 0 3 * * *
                """)
            .trim()
            .getFirst();

    system.setHealth(
        "thin", new HealthStatus(HealthStatus.State.DEGRADED, "thin has lost one of its copies"));
    assertThat(TrimRun.run(context(), weekly, List.of(home)).detail())
        .contains("lost one of its copies");
    assertThat(fixture.results("volume.trim")).containsExactly(AuditResult.REFUSED);
    system.setHealth("thin", HealthStatus.ok());
    assertThat(TrimRun.run(context(), weekly, List.of(home)).report().result())
        .isEqualTo(JobRunRecord.Result.DONE);
  }
}
