package io.lumeo.agent.monitoring;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.agent.AgentFixture;
import io.lumeo.agent.JobRunRecord;
import io.lumeo.agent.runs.BackupScheduler;
import io.lumeo.agent.runs.ManualPolicyRun;
import io.lumeo.agent.runs.ResolvedPolicy;
import io.lumeo.agent.runs.ScrubScheduler;
import io.lumeo.agent.runs.SnapshotScheduler;
import io.lumeo.alerts.metrics.MetricSample;
import io.lumeo.alerts.metrics.StorageMetrics;
import io.lumeo.audit.AuditResult;
import io.lumeo.block.StorageException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.configuration.Configuration;
import io.lumeo.copies.SnapshotCopier;
import io.lumeo.copies.backup.BackupCatalog;
import io.lumeo.copies.backup.BackupListing;
import io.lumeo.copies.backup.VerificationReport;
import io.lumeo.copies.backup.VolumeBackup;
import io.lumeo.copies.objects.ObjectStores;
import io.lumeo.copies.objects.RateLimiter;
import io.lumeo.copies.restic.RepositoryChecker.DataSample;
import io.lumeo.copies.restic.ResticRepository;
import io.lumeo.copies.restic.ResticSnapshot;
import io.lumeo.copies.restic.ScryptCost;
import io.lumeo.storage.content.VolumeRange;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.Change;
import io.lumeo.testing.InMemoryStorageSystem;
import io.lumeo.testing.Slow;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Runs a policy's backups for simulated weeks, and checks its holds, tags and metrics.
class BackupSchedulerTest {
  private static final long GIB = AgentFixture.GIB;
  private static final String ID = "p.to.offsite";
  private static final int BLOCK = 64 << 10;

  @TempDir Path directory;
  private AgentFixture fixture;
  private Configuration configuration;
  private InMemoryStorageSystem host;
  private String home;
  private Path disk;
  private ResticRepository repository;
  private SnapshotScheduler snapshots;
  private BackupScheduler backups;
  private long written;

  @BeforeEach
  void begin() throws Exception {
    fixture = new AgentFixture(directory);
    host =
        new InMemoryStorageSystem("host", fixture.time)
            .group("vg0", 100 * GIB)
            .thinPool("vg0", "thin", GIB, GIB);
    home = host.thinVolume("thin", "home", GIB);
    disk = Files.createDirectory(directory.resolve("disk"));
    Files.setPosixFilePermissions(
        Files.writeString(directory.resolve("password"), "secret\n"),
        PosixFilePermissions.fromString("rw-------"));
    var store =
        ObjectStores.open(
            disk.resolve("repository").toString(), _ -> Optional.empty(), RateLimiter.unlimited());
    repository = ResticRepository.create(store, "secret", fixture.time, new ScryptCost(2, 2, 1));
    snapshots = new SnapshotScheduler(fixture.on(AgentFixture.host(host)));
    backups = new BackupScheduler(fixture.on(AgentFixture.host(host)), _ -> Optional.empty());
  }

  @AfterEach
  void end() throws IOException {
    fixture.close();
  }

  @Test
  @Slow
  void backupsAreIncrementalAndFollowTheirOwnRetention() throws Exception {
    configure("0 12 * * *", "");
    assertThat(metric("lumeo_lv_backup_timestamp_seconds")).isZero();

    pass(9, Duration.ofDays(1));

    assertThat(backupTimes()).containsExactly(daysAgo(3), daysAgo(2), daysAgo(1), daysAgo(0));
    assertThat(heldBy(ID)).isEmpty();
    assertThat(heldBy(ID + ".base")).containsExactly(daysAgo(0));
    assertThat(fixture.records("backup.create").getLast().entry().reason())
        .contains("incremental from");
    assertThat(fixture.results("backup.verify")).hasSize(9).containsOnly(AuditResult.DONE);
    assertThat(fixture.results("backup.prune")).isNotEmpty().containsOnly(AuditResult.DONE);
    assertThat(metric("lumeo_lv_backup_timestamp_seconds")).isEqualTo(daysAgo(0).getEpochSecond());
    assertThat(metric("lumeo_backed_up_to_timestamp_seconds"))
        .isEqualTo(daysAgo(0).getEpochSecond());
    assertThat(fixture.problems().all()).isEmpty();
  }

  @Test
  void aScheduleBacksUpOnlyTheSnapshotsThatItsRetentionKeeps() throws Exception {
    configure("0 * * * *", "schedule: 0 12 * * *");

    pass(23, Duration.ofHours(1));
    assertThat(backupTimes()).isEmpty();
    assertThat(heldBy(ID)).hasSize(2);
    pass(1, Duration.ofHours(1));

    assertThat(backupTimes()).containsExactly(Instant.parse("2026-03-01T23:00:00Z"), daysAgo(0));
  }

  @Test
  void snapshotsAreHeldDuringAnOutageWithAnAlertIfThePoolFills() throws Exception {
    configure("0 12 * * *", "");
    pass(1, Duration.ofDays(1));
    Files.move(disk, directory.resolve("unmounted"));

    pass(6, Duration.ofDays(1));
    host.write(home, GIB * 9 / 10);

    assertThat(heldBy(ID))
        .containsExactlyInAnyOrder(daysAgo(3), daysAgo(2), daysAgo(1), daysAgo(0));
    assertThat(heldBy(ID + ".base")).containsExactly(daysAgo(6));
    assertThat(disk).doesNotExist();
    assertThat(metric("lumeo_backup_failed")).isOne();
    assertThat(metric("lumeo_backup_holds_pool_used_ratio")).isGreaterThan(0.8);
    assertThat(sample("lumeo_backed_up_to_timestamp_seconds").because())
        .contains("home was backed up as of " + daysAgo(6));

    Files.move(directory.resolve("unmounted"), disk);
    pass(1, Duration.ofDays(1));

    assertThat(backupTimes()).containsExactly(daysAgo(3), daysAgo(2), daysAgo(1), daysAgo(0));
    assertThat(metric("lumeo_backup_failed")).isZero();
    assertThat(metric("lumeo_backup_holds_pool_used_ratio")).isZero();
  }

  @Test
  void theRotatingSampleFindsDamageAndTheBackupIsRepaired() throws Exception {
    configure("0 12 * * *", "verifySchedule: 0 * * * *\nverifyParts: 3");
    pass(1, Duration.ofDays(1));
    try (var files = Files.walk(disk.resolve("repository/data"))) {
      for (var pack : files.filter(Files::isRegularFile).toList()) {
        var bytes = Files.readAllBytes(pack);
        bytes[20] ^= 1;
        Files.write(pack, bytes);
      }
    }

    pass(1, Duration.ofHours(1));
    assertThat(sample("lumeo_backup_verification_failed").because()).contains("affected: home@");
    pass(4, Duration.ofHours(1));

    assertThat(metric("lumeo_backup_verification_failed")).isZero();
    assertThat(disk.resolve("repository/damaged")).isEmptyDirectory();
    assertThat(
            VerificationReport.run(repository, _ -> true, DataSample.ALL, ProgressMonitor.none())
                .affectedIds())
        .isEmpty();
    assertThat(metric("lumeo_lv_backup_timestamp_seconds")).isPositive();
  }

  @Test
  void aVolumeWhoseBackupsWereForgottenHasNone() throws Exception {
    configure("0 12 * * *", "verifySchedule: 0 * * * *");
    pass(1, Duration.ofDays(1));
    repository.forget(repository.snapshots().snapshots().stream().map(ResticSnapshot::id).toList());

    pass(1, Duration.ofHours(1));

    assertThat(metric("lumeo_lv_backup_timestamp_seconds")).isZero();
  }

  @Test
  void poolsWithBackupsAreScrubbedWeeklyByDefault() throws Exception {
    configure("0 12 * * *", "");
    var scrubs =
        new ScrubScheduler(
            fixture.on(AgentFixture.host(host)), _ -> AgentFixture.host(host), () -> {});
    assertThat(scrubs.round(host.contents())).isEqualTo(Instant.MAX);
    pass(1, Duration.ofDays(1));
    assertThat(scrubs.round(host.contents())).isAfter(fixture.time.instant());
    host.corruptShared(home, 0);
    var unmounted = Files.move(disk, directory.resolve("unmounted"));
    fixture.time.pass(Duration.ofDays(7));
    assertThat(scrubs.round(host.contents())).isEqualTo(fixture.time.instant().plusSeconds(60));
    Files.move(unmounted, disk);
    fixture.time.pass(Duration.ofMinutes(1));

    scrubs.round(host.contents());

    assertThat(fixture.records("pool.scrub").getLast().entry().reason())
        .contains("0 damaged, 2 repaired");
    assertThat(scrubs.round(host.contents())).isAfter(fixture.time.instant());
    pass(1, Duration.ofDays(1));
    assertThat(sample("lumeo_backup_failed").value()).isZero();
  }

  @Test
  void aDrillRestoresIntoATemporaryVolume() throws Exception {
    configure("0 12 * * *", "drill: {schedule: 0 12 * * *}");

    pass(1, Duration.ofDays(1));

    assertThat(fixture.records("backup.drill").getLast().entry().reason())
        .contains("restored and verified home@");
    assertThat(host.contents().volumes()).hasSize(2);
  }

  @Test
  void aDrillWaitsForTheFirstBackupAndFailsIfThatIsGone() throws Exception {
    configure("0 12 * * *", "drill: {schedule: 0 * * * *}\nverifySchedule: 0 0 1 1 *");
    pass(3, Duration.ofHours(1));
    assertThat(fixture.records("backup.drill")).isEmpty();
    pass(22, Duration.ofHours(1));
    assertThat(fixture.results("backup.drill")).containsOnly(AuditResult.DONE);

    repository.forget(repository.snapshots().snapshots().stream().map(ResticSnapshot::id).toList());
    pass(1, Duration.ofHours(1));

    assertThat(sample("lumeo_backup_failed").because()).contains("no longer has a backup");
  }

  @Test
  void removingTheBackupsReleasesTheirHolds() throws Exception {
    configure("0 12 * * *", "");
    pass(1, Duration.ofDays(1));

    configuration =
        fixture.configure("policies: [{id: p, volumes: [{host: host}], schedule: 0 12 * * *}]");
    backups.cleanUp(host.contents());

    assertThat(heldBy(ID + ".base")).isEmpty();
  }

  @Test
  void backupsOfAnotherWriterAreReportedAndKeptUntilAdopted() throws Exception {
    configure("0 12 * * *", "");
    pass(1, Duration.ofDays(1));
    Files.delete(directory.resolve("backup-catalog.json"));
    pass(5, Duration.ofDays(1));

    assertThat(backupTimes()).hasSize(5).contains(daysAgo(5));
    assertThat(metric("lumeo_backup_other_writer")).isOne();

    new BackupCatalog(directory, _ -> {})
        .adopt(
            BackupListing.read(repository).backups().stream().map(VolumeBackup::version).toList());
    pass(1, Duration.ofHours(1));
    assertThat(metric("lumeo_backup_other_writer")).isZero();
    assertThat(backupTimes()).hasSize(5);
    pass(1, Duration.ofHours(23));
    assertThat(backupTimes()).hasSize(4);
  }

  @Test
  void aManualRunIgnoresTheScheduleAndFailsWithoutItsRepository() throws Exception {
    configure("0 12 * * *", "schedule: 0 0 1 1 *");
    pass(1, Duration.ofDays(1));
    var policy = configuration.policy("p");
    Callable<JobRunRecord.Result> run =
        () ->
            ManualPolicyRun.backUp(
                    fixture.on(AgentFixture.host(host)),
                    ResolvedPolicy.of(policy),
                    policy.backups().getFirst(),
                    host.contents(),
                    ProgressMonitor.none(),
                    _ -> {})
                .result();

    assertThat(run.call()).isEqualTo(JobRunRecord.Result.DONE);
    assertThat(backupTimes()).containsExactly(daysAgo(0));
    Files.move(disk, directory.resolve("unmounted"));
    assertThat(run.call()).isEqualTo(JobRunRecord.Result.FAILED);
  }

  @Test
  void aManualRunReportsTheBackupsThatTheAgentMadeFirst() throws Exception {
    configure("0 12 * * *", "");
    pass(1, Duration.ofDays(1));
    var before = host.contents();
    pass(1, Duration.ofDays(1));
    var policy = configuration.policy("p");

    var report =
        ManualPolicyRun.backUp(
            fixture.on(AgentFixture.host(host)),
            ResolvedPolicy.of(policy),
            policy.backups().getFirst(),
            before,
            ProgressMonitor.none(),
            _ -> {});

    assertThat(report.lines()).hasSize(1);
    assertThat(report.lines().getFirst().result().message())
        .contains("backed up to", BackupListing.read(repository).backups().getLast().shortId());
  }

  @Test
  void salvagedVolumeIsStillBackedUpAndKeepsItsLastIntactBackup() throws Exception {
    configure("0 12 * * *", "");
    pass(2, Duration.ofDays(1));
    var mark = new TreeSet<>(List.of(VolumeTags.SALVAGED));
    host.apply(host.plan(new Change.SetTags(home, mark, new TreeSet<>())), ProgressMonitor.none());

    pass(6, Duration.ofDays(1));

    assertThat(backupTimes())
        .containsExactly(daysAgo(6), daysAgo(3), daysAgo(2), daysAgo(1), daysAgo(0));
    assertThat(BackupListing.read(repository).backups())
        .extracting(VolumeBackup::salvaged)
        .containsExactly(false, true, true, true, true);
    assertThat(fixture.records("backup.create").getLast().entry().reason())
        .contains("incremental from");
    assertThat(host.contents().snapshotsOf(home))
        .filteredOn(snapshot -> !VolumeTags.isInTrash(snapshot.tags()))
        .extracting(SnapshotCopier::takenAt)
        .containsExactly(daysAgo(6), daysAgo(1), daysAgo(0)); // yesterday's was the base

    host.apply(host.plan(new Change.SetTags(home, new TreeSet<>(), mark)), ProgressMonitor.none());
    pass(4, Duration.ofDays(1));

    assertThat(backupTimes()).containsExactly(daysAgo(3), daysAgo(2), daysAgo(1), daysAgo(0));
  }

  private void configure(String schedule, String more) throws Exception {
    configuration =
        fixture.configure(
            """
            policies:
              - id: p
                volumes: [{host: host}]
                schedule: %s
                retention: {daily: 0, weekly: 0, monthly: 0, last: 1, minKeep: 1}
                backups:
                  - name: offsite
                    repository: %s/repository
                    passwordFile: %s/password
                    retention: {daily: 4, weekly: 0, monthly: 0, minKeep: 1}
            %s\
            """
                .formatted(schedule, disk, directory, more.indent(8)));
    pass(1, Duration.ZERO);
  }

  private void pass(int steps, Duration step) throws Exception {
    for (int i = 0; i < steps; i++) {
      fixture.time.pass(step);
      host.overwrite(home, new VolumeRange(written++ * BLOCK, BLOCK));
      snapshots.round(configuration.policies().stream().map(ResolvedPolicy::of).toList());
      while (!backups
          .round(disk + "/repository", host.contents())
          .isAfter(fixture.time.instant())) {
        assertThat(fixture.records()).hasSizeLessThan(10_000);
      }
    }
  }

  private Instant daysAgo(int days) {
    return fixture.time.instant().minus(Duration.ofDays(days));
  }

  private List<Instant> backupTimes() throws StorageException {
    return BackupListing.read(repository).backups().stream().map(VolumeBackup::takenAt).toList();
  }

  private List<Instant> heldBy(String holder) {
    return host.contents().volumes().stream()
        .filter(volume -> volume.tags().contains(VolumeTags.hold(holder)))
        .map(SnapshotCopier::takenAt)
        .toList();
  }

  private double metric(String name) {
    return sample(name).value();
  }

  private MetricSample sample(String name) {
    var now = fixture.time.instant();
    return Stream.concat(
            new PolicyMetrics(fixture.runs(), configuration)
                .of("host", host.contents(), fixture.problems().of("host"), now).stream(),
            StorageMetrics.of(host.contents(), List.of(), now).stream())
        .filter(sample -> sample.metric().equals(name))
        .findFirst()
        .orElseThrow();
  }
}
