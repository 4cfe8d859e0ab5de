package io.lumeo.reports.doctor;

import static io.lumeo.problem.Severity.CRITICAL;
import static io.lumeo.problem.Severity.INFO;
import static io.lumeo.problem.Severity.WARNING;
import static io.lumeo.reports.doctor.SampleHost.GIB;
import static io.lumeo.reports.doctor.SampleHost.MIB;
import static io.lumeo.reports.doctor.SampleHost.NOW;
import static io.lumeo.reports.doctor.SampleHost.fileSystem;
import static io.lumeo.reports.doctor.SampleHost.made;
import static io.lumeo.reports.doctor.SampleHost.with;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.lumeo.alerts.AlertRule;
import io.lumeo.alerts.BuiltInAlertRules;
import io.lumeo.problem.Problem;
import io.lumeo.problem.ProblemCode;
import io.lumeo.problem.Remedy;
import io.lumeo.problem.RemedyAction;
import io.lumeo.problem.Severity;
import io.lumeo.storage.BackingFile;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Pool;
import io.lumeo.storage.SpaceUsage;
import io.lumeo.storage.Volume;
import io.lumeo.storage.health.HealthStatus;
import io.lumeo.storage.health.HostShell;
import io.lumeo.storage.property.PropertyTable;
import io.lumeo.storage.property.PropertyValues;
import io.lumeo.testing.RecordCopy;
import java.time.Duration;
import java.time.Instant;
import java.util.EnumSet;
import java.util.List;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/// Table-driven tests of each host problem and its report.
class HealthCheckerTest {

  /// A fault injected into a host.
  @FunctionalInterface
  interface Fault {
    void make(SampleHost host);
  }

  /// @param problem a part of what must be said
  /// @param commands exactly the changes that must be proposed
  record Row(
      ProblemCode code,
      Severity severity,
      String subject,
      Fault ill,
      String problem,
      List<String> commands) {
    @Override
    public String toString() {
      return code.id() + ": " + problem;
    }
  }

  private static Row row(
      ProblemCode code,
      Severity severity,
      String subject,
      Fault ill,
      String problem,
      String... commands) {
    return new Row(code, severity, subject, ill, problem, List.of(commands));
  }

  @Test
  void healthyHostHasNoProblems() {
    assertThat(new SampleHost().examine().problems()).isEmpty();
  }

  @ParameterizedTest
  @MethodSource("rows")
  void reportsProblemsWithFixes(Row row) {
    var host = new SampleHost();
    row.ill().make(host);
    var found =
        host.examine().problems().stream().filter(finding -> finding.code() == row.code()).toList();
    assertThat(found).hasSize(1);
    var finding = found.getFirst();
    assertThat(finding.severity()).isEqualTo(row.severity());
    assertThat(finding.subject()).isEqualTo(row.subject());
    assertThat(HealthCheckFormatter.headline(finding) + HealthCheckFormatter.consequence(finding))
        .contains(row.problem());
    assertThat(HealthCheckFormatter.consequence(finding)).isNotBlank();
    assertThat(SampleHost.changes(finding)).isEqualTo(row.commands());
  }

  @ParameterizedTest
  @EnumSource(names = {"POOL_FAILED", "POOL_READ_ONLY", "POOL_NEEDS_CHECK", "VOLUME_FAILED"})
  void lvmFailureSuggestsKernelLog(ProblemCode code) {
    var host = new SampleHost();
    rows().filter(row -> row.code() == code).findFirst().orElseThrow().ill().make(host);

    assertThat(host.examine().problems())
        .filteredOn(finding -> finding.code() == code)
        .flatMap(Problem::remedies)
        .containsOnlyOnce(Remedy.inspect("dmesg | grep -i -e device-mapper -e error"));
  }

  @Test
  void diagnosticCommandsTargetRemoteHost() {
    var shell = new HostShell("db1", false);
    assertThat(rows())
        .flatMap(row -> {
          var host = new SampleHost();
          row.ill().make(host);
          return host.examine(BuiltInAlertRules.defaults(), shell).problems();
        })
        .flatMap(Problem::remedies)
        .filteredOn(
            advice -> advice.kind() == Remedy.Kind.READ_ONLY && !advice.action().isBuiltIn())
        .map(Remedy::text)
        .anyMatch(command -> command.startsWith("ssh db1 'pvs -o+pv_missing"))
        .allMatch(command -> command.startsWith("ssh db1 "));
  }

  @Test
  void remedyDoesNotDependOnPoolName() {
    var host =
        new SampleHost()
            .poolData(0.75)
            .pool(it -> RecordCopy.of(it).set(Pool::name).to("metadata0").build());
    assertThat(host.examine().problems())
        .filteredOn(finding -> finding.code() == ProblemCode.SNAPSHOTS_REFUSED)
        .flatMap(SampleHost::changes)
        .containsExactly("extend-pool-data vg/metadata0 48G");
  }

  @Test
  void aCommandAtTheEndOfASentenceIsNotWrapped() {
    var command = "recover-files --config /" + "long".repeat(30);
    var advice =
        List.of(RemedyAction.RUN_PROGRAM.of(command).withInstruction("Get them back: {command}"));
    var finding = Problem.of(ProblemCode.RESTORE_UNFINISHED, "c", "kept").withRemedies(advice);
    assertThat(
            HealthCheckFormatter.lines(
                new HealthCheckReport("c", Instant.EPOCH, List.of(finding), List.of())))
        .map(String::strip)
        .containsSequence("Get them back:", "$ " + command);
  }

  @Test
  void coversEveryProblemCode() {
    assertThat(rows().map(Row::code))
        .containsAll(EnumSet.range(ProblemCode.POOL_FAILED, ProblemCode.TOOL_WARNING));
  }

  static Stream<Row> rows() {
    return Stream.of(pools(), snapshots(), volumes(), groups(), devices()).flatMap(rows -> rows);
  }

  private static Stream<Row> pools() {
    return Stream.of(
        row(
            ProblemCode.POOL_FAILED,
            CRITICAL,
            "vg/pool",
            host ->
                host.poolHealth(
                    HealthStatus.State.FAILED, "given up; run `lvconvert --repair vg/pool`"),
            "given up",
            "repair-lvm-pool vg/pool"),
        row(
            ProblemCode.POOL_READ_ONLY,
            CRITICAL,
            "vg/pool",
            host ->
                host.poolMetadata(0.97).poolHealth(HealthStatus.State.READ_ONLY, "takes no writes"),
            "takes no writes",
            "extend-pool-metadata vg/pool 256M"),
        row(
            ProblemCode.POOL_NEEDS_CHECK,
            CRITICAL,
            "vg/pool",
            host -> host.needsCheck().poolHealth(HealthStatus.State.READ_ONLY, "needs a check"),
            "needs a check"),
        row(
            ProblemCode.POOL_OUT_OF_SPACE,
            CRITICAL,
            "vg/pool",
            host -> host.poolHealth(HealthStatus.State.OUT_OF_SPACE, "out of data space"),
            "out of data space",
            "extend-pool-data vg/pool 48G"),
        row(
            ProblemCode.POOL_NEEDS_CHECK,
            CRITICAL,
            "vg/pool",
            host ->
                host.needsCheck()
                    .poolHealth(HealthStatus.State.DEGRADED, "the metadata need a check"),
            "need a check"),
        row(
            ProblemCode.VOLUME_DEGRADED,
            WARNING,
            "vg/pool",
            host ->
                host.poolHealth(
                    HealthStatus.State.DEGRADED,
                    "a device is missing; run `lvconvert --repair vg/pool`"),
            "a device is missing"),
        row(
            ProblemCode.POOL_INACTIVE,
            INFO,
            "vg/pool",
            host ->
                host.poolHealth(
                    HealthStatus.State.UNKNOWN, "inactive; `lvchange -ay vg/pool` shows"),
            "inactive"),
        row(
            ProblemCode.TRANSACTION_ID_MISMATCH,
            CRITICAL,
            "vg/pool",
            host -> host.transactions(3, 5),
            "at transaction 5, but LVM's metadata is at 3"),
        row(
            ProblemCode.POOL_DATA_FULL,
            WARNING,
            "vg/pool",
            host -> host.poolData(0.80),
            "80 % full",
            "extend-pool-data vg/pool 50416M"),
        row(
            ProblemCode.POOL_DATA_FULL,
            CRITICAL,
            "vg/pool",
            host -> host.poolData(0.95),
            "95 % full",
            "extend-pool-data vg/pool 59868M"),
        row(
            ProblemCode.POOL_DISK_FULL,
            CRITICAL,
            "vg/pool",
            host ->
                host.pool(it ->
                    RecordCopy.of(it)
                        .set(Pool::dataFile)
                        .to(new BackingFile("/p.data", "1", 1L << 40, 3 << 20, 0, 0, false))
                        .build()),
            "/p.data has only 3 MiB free"),
        row(
            ProblemCode.POOL_IO_ERRORS,
            CRITICAL,
            "vg/pool",
            host ->
                host.pool(it ->
                    RecordCopy.of(it)
                        .set(Pool::ioErrors)
                        .to(new Pool.IoErrors(2, 1, 0, "EIO"))
                        .build()),
            "2 read, 1 write and 0 flush errors"),
        row(
            ProblemCode.POOL_METADATA_FULL,
            WARNING,
            "vg/pool",
            host -> host.poolMetadata(0.70),
            "Metadata of thin pool vg/pool on here is 70 % full",
            "extend-pool-metadata vg/pool 256M"),
        row(
            ProblemCode.POOL_METADATA_FULL,
            CRITICAL,
            "vg/pool",
            host -> host.poolMetadata(0.90),
            "Metadata of thin pool vg/pool on here is 90 % full",
            "extend-pool-metadata vg/pool 256M"),
        row(
            ProblemCode.POOL_METADATA_FILLS_FIRST,
            WARNING,
            "vg/pool",
            host -> host.poolMetadata(0.50),
            "is sufficient for only",
            "extend-pool-metadata vg/pool 256M"),
        row(
            ProblemCode.SNAPSHOTS_REFUSED,
            WARNING,
            "vg/pool",
            host -> host.poolData(0.75),
            "above the 70 %",
            "extend-pool-data vg/pool 48G"),
        row(
            ProblemCode.SNAPSHOTS_REFUSED,
            WARNING,
            "vg/pool",
            host -> host.poolMetadata(0.75),
            "metadata is 75 % full",
            "extend-pool-metadata vg/pool 256M"),
        row(
            ProblemCode.POOL_NOT_EXTENDED,
            WARNING,
            "vg/pool",
            host -> host.poolData(0.75),
            "75 % full and LVM should have extended it at 70 %",
            "extend-pool-data vg/pool 48G"),
        row(
            ProblemCode.POOL_NOT_MONITORED,
            WARNING,
            "vg/pool",
            host -> host.poolExtendsItself(new Pool.AutoExtendRule(70, 20, false, null)),
            "relies on LVM auto-extend, which is not active",
            "maintain-lvm monitor vg/pool"),
        row(
            ProblemCode.MONITOR_NOT_RUNNING,
            WARNING,
            "here",
            host -> host.watching(true, false, 100),
            "dmeventd is not running"),
        row(
            ProblemCode.MONITOR_NOT_RUNNING,
            WARNING,
            "here",
            host -> host.watching(false, true, 70),
            "activation/monitoring is 0"),
        row(
            ProblemCode.GROUP_CANNOT_EXTEND,
            WARNING,
            "vg",
            host -> host.groupFree(2 * GIB),
            "has only 25 % of the free space needed for its next extension"),
        row(
            ProblemCode.POOL_OVER_PROVISIONED,
            WARNING,
            "vg/pool",
            host ->
                host.poolExtendsItself(null)
                    .volume(SampleHost.volume("more", Volume.Kind.THIN, "P", 30 * GIB)),
            "has a size of 40 GiB, but its volumes total 60 GiB",
            "set-auto-extend vg/pool 70 20"),
        row(
            ProblemCode.POOL_OVER_PROVISIONED,
            INFO,
            "vg/pool",
            host -> host.volume(SampleHost.volume("more", Volume.Kind.THIN, "P", 90 * GIB)),
            "total 120 GiB, but its volume group lets it grow to only 80 GiB"),
        row(
            ProblemCode.NO_METADATA_SPARE,
            WARNING,
            "vg/pool",
            host -> host.groupFacts(0),
            "has no metadata spare"),
        row(
            ProblemCode.NO_METADATA_SPARE,
            WARNING,
            "vg/pool",
            host -> host.groupFacts(64 * MIB),
            "the metadata spare of volume group vg (a volume reserved for pool repairs) is 64 MiB, but pool vg/pool needs 128 MiB"),
        row(
            ProblemCode.DISCARDS_IGNORED,
            INFO,
            "vg/pool",
            host -> host.discards("ignore", false),
            "ignores discards",
            "set-discards vg/pool passdown"),
        row(
            ProblemCode.METADATA_SNAPSHOT_HELD,
            INFO,
            "vg/pool",
            host -> host.discards("passdown", true),
            "is reserved"));
  }

  private static Stream<Row> snapshots() {
    return Stream.of(
        row(
            ProblemCode.SNAPSHOT_INVALID,
            CRITICAL,
            "vg/old",
            host ->
                host.classic("old", 1)
                    .change(
                        "old",
                        v -> with(v, new HealthStatus(HealthStatus.State.INVALID, "overflowed"))),
            "overflowed"),
        row(
            ProblemCode.SNAPSHOT_FULL,
            WARNING,
            "vg/old",
            host -> host.classic("old", 0.70),
            "used 70 % of its store",
            "extend-snapshot-store vg/old 1232M"),
        row(
            ProblemCode.SNAPSHOT_FULL,
            CRITICAL,
            "vg/old",
            host -> host.classic("old", 0.95),
            "used 95 %",
            "extend-snapshot-store vg/old 1500M"),
        row(
            ProblemCode.SNAPSHOT_NOT_EXTENDED,
            INFO,
            "vg/old",
            host -> host.classic("old", 0.20).watching(true, true, 100),
            "snapshot_autoextend_threshold is 100",
            "extend-snapshot-store vg/old 10284M"),
        row(
            ProblemCode.SNAPSHOT_NOT_EXTENDED,
            INFO,
            "vg/old",
            host -> host.classic("old", 0.20).lvm.set("old", "seg_monitor", "not monitored"),
            "dmeventd is not monitoring it",
            "maintain-lvm monitor vg/old"),
        row(
            ProblemCode.CLASSIC_SNAPSHOT_OF_THIN,
            WARNING,
            "vg/thick",
            host -> host.volume(SampleHost.classicOf("data", "thick", 0.1, 1)),
            "a classic snapshot of the thin volume vg/data"),
        row(
            ProblemCode.AMBIGUOUS_AT_BOOT,
            WARNING,
            "vg/root",
            host -> host.lvm.ambiguousAtBoot("root", "LABEL=root in /etc/fstab"),
            "LABEL=root in /etc/fstab is ambiguous: it matches both vg/root and a snapshot"),
        row(
            ProblemCode.TOO_MANY_CLASSIC_SNAPSHOTS,
            WARNING,
            "vg/root",
            host -> host.classic("a", 0.1).classic("b", 0.1).classic("c", 0.1),
            "has 3 classic snapshots"),
        row(
            ProblemCode.SNAPSHOT_OLD,
            WARNING,
            "vg/old",
            host -> host.volume(SampleHost.classicOf("root", "old", 0.1, 20)),
            "20 days old"),
        row(
            ProblemCode.SNAPSHOT_OLD,
            INFO,
            "vg/night",
            host ->
                host.change(
                    "night", v -> made(with(v, "lumeo.managed"), NOW.minus(Duration.ofDays(401)))),
            "401 days old",
            "trash-snapshot vg/night 7d"),
        row(
            ProblemCode.SNAPSHOT_FROM_THE_FUTURE,
            WARNING,
            "vg/night",
            host -> host.change("night", v -> made(v, NOW.plus(Duration.ofDays(1)))),
            "creation time in the future"),
        row(
            ProblemCode.MERGE_WAITING,
            WARNING,
            "vg/night",
            host -> host.lvm.set("night", "lv_name", "[night]").set("night", "lv_merging", 1),
            "is waiting to be merged into vg/data",
            "activate-volume vg/data"),
        row(
            ProblemCode.MERGE_FAILED,
            CRITICAL,
            "vg/night",
            host ->
                host.change(
                        "night",
                        v -> with(v, new HealthStatus(HealthStatus.State.FAILED, "merge failed")))
                    .lvm
                    .set("night", "lv_merge_failed", 1),
            "merge failed"));
  }

  private static Stream<Row> volumes() {
    return Stream.of(
        row(
            ProblemCode.VOLUME_FAILED,
            CRITICAL,
            "vg/root",
            host ->
                host.change(
                    "root",
                    v -> with(v, new HealthStatus(HealthStatus.State.FAILED, "device gone"))),
            "device gone"),
        row(
            ProblemCode.VOLUME_FAILED,
            CRITICAL,
            "vg/root",
            host ->
                host.change(
                    "root",
                    v -> with(v, new HealthStatus(HealthStatus.State.READ_ONLY, "no writes"))),
            "no writes"),
        row(
            ProblemCode.VOLUME_DEGRADED,
            WARNING,
            "vg/root",
            host ->
                host.change(
                    "root",
                    v ->
                        with(
                            v,
                            new HealthStatus(
                                HealthStatus.State.DEGRADED,
                                "a copy lags; `lvchange --refresh vg/root`"))),
            "a copy lags"),
        row(
            ProblemCode.VOLUME_AT_QUOTA,
            WARNING,
            "vg/root",
            host ->
                host.change(
                    "root",
                    v ->
                        with(v, new HealthStatus(HealthStatus.State.WARNING, "at its quota"))
                            .withAttributes(
                                Volume.Attributes.NONE.withProperties(
                                    PropertyValues.of(PropertyTable.QUOTA, 1L << 20)))),
            "at its quota"),
        row(
            ProblemCode.VOLUME_SUSPENDED,
            CRITICAL,
            "vg/my-root",
            host ->
                host.volume(SampleHost.volume("my-root", Volume.Kind.THICK, "G", GIB))
                    .lvm
                    .set("my-root", "lv_suspended", 1),
            "is suspended"),
        row(
            ProblemCode.ACTIVATION_SKIPPED,
            WARNING,
            "vg/data",
            host -> host.lvm.set("data", "lv_skip_activation", 1),
            "activation skip flag",
            "maintain-lvm autoactivate vg/data"),
        row(
            ProblemCode.SIGNATURES_AMBIGUOUS,
            WARNING,
            "vg/data",
            host -> host.lvm.content("data", null, false, true),
            "multiple file system signatures"),
        row(
            ProblemCode.MOUNTED_READ_ONLY,
            INFO,
            "vg/data",
            host -> host.lvm.content("data", null, true, false),
            "mounted read-only at /srv/data"),
        row(
            ProblemCode.FILE_SYSTEM_BEHIND,
            WARNING,
            "vg/data",
            host -> host.lvm.content("data", 20 * GIB, false, false),
            "has a size of 30 GiB, but its ext4 file system is only 20 GiB",
            "resize-volume vg/data"),
        row(
            ProblemCode.FILE_SYSTEM_FULL,
            WARNING,
            "vg/root",
            host -> host.change("root", v -> with(v, fileSystem("ext4", "/", 0.91))),
            "File system / on here has only 9 % left",
            "resize-volume vg/root 12G"),
        row(
            ProblemCode.FILE_SYSTEM_FULL,
            CRITICAL,
            "vg/data",
            host -> host.change("data", v -> with(v, fileSystem("xfs", "/srv/data", 0.99))),
            "only 1 % left",
            "resize-volume vg/data 36G"),
        row(
            ProblemCode.EXTENSION_BLOCKED,
            WARNING,
            "vg/root",
            host ->
                host.classic("old", 0.1)
                    .change("root", v -> with(v, fileSystem("ext4", "/", 0.75))),
            "75 % full and cannot be extended while it is active and has classic snapshots"),
        row(
            ProblemCode.TRASH_EXPIRED,
            INFO,
            "vg/night",
            host ->
                host.change(
                    "night",
                    v -> with(v, "lumeo.trash-until=" + NOW.minusSeconds(60).getEpochSecond())),
            "although it expired at 2026-11-27T01:59:00Z",
            "purge-from-trash vg/night"),
        row(
            ProblemCode.INSPECTION_LEFT,
            INFO,
            "vg/night",
            host -> host.change("night", v -> with(v, "lumeo.verify")),
            "a temporary clone from a verification"),
        row(
            ProblemCode.REPAIR_COPY_KEPT,
            INFO,
            "vg/pool_meta0",
            host -> host.volume(SampleHost.volume("pool_meta0", Volume.Kind.THICK, "G", MIB)),
            "from before a repair"));
  }

  private static Stream<Row> groups() {
    return Stream.of(
        row(
            ProblemCode.DEVICE_MISSING,
            CRITICAL,
            "vg",
            host ->
                host.group(g ->
                    new Pool(
                        g.uuid(),
                        g.name(),
                        g.traits(),
                        null,
                        g.data(),
                        g.metadata(),
                        g.unitBytes(),
                        g.sequence(),
                        null,
                        g.tags(),
                        new HealthStatus(
                            HealthStatus.State.DEGRADED, "1 of the devices is missing"),
                        g.capabilities())),
            "is missing 1 of its devices"),
        row(
            ProblemCode.GROUP_NOT_USABLE,
            INFO,
            "vg",
            host ->
                host.group(g ->
                    new Pool(
                        g.uuid(),
                        g.name(),
                        g.traits(),
                        null,
                        g.data(),
                        g.metadata(),
                        g.unitBytes(),
                        g.sequence(),
                        null,
                        g.tags(),
                        new HealthStatus(HealthStatus.State.UNKNOWN, "exported; run `vgimport vg`"),
                        g.capabilities())),
            "exported"),
        row(
            ProblemCode.GROUP_FULL,
            WARNING,
            "vg",
            host -> host.groupFree(0).device("/dev/sdb", "", GIB, GIB, GIB, true, false),
            "no free extents",
            "add-device vg /dev/sdb"),
        row(
            ProblemCode.GROUP_NAME_TOO_LONG,
            WARNING,
            "g".repeat(90),
            host -> host.groupNamed("g".repeat(90)),
            "too long for snapshot names"),
        row(
            ProblemCode.GROUP_METADATA_FULL,
            WARNING,
            "vg",
            host ->
                host.group(g ->
                    new Pool(
                        g.uuid(),
                        g.name(),
                        g.traits(),
                        null,
                        g.data(),
                        new SpaceUsage(100, 90),
                        g.unitBytes(),
                        g.sequence(),
                        null,
                        new TreeSet<>(),
                        g.health(),
                        g.capabilities())),
            "90 %"),
        row(
            ProblemCode.BACKUPS_OFF,
            WARNING,
            "here",
            host -> host.lvm.backups(false, 0, 0),
            "backup/backup is 0"),
        row(
            ProblemCode.BACKUP_OUTDATED,
            WARNING,
            "vg",
            host -> host.lvm.backups(true, 5, 0),
            "at sequence 5, but the current sequence is 7",
            "maintain-lvm backup vg"),
        row(
            ProblemCode.BACKUP_OUTDATED,
            WARNING,
            "vg",
            host -> host.lvm.backups(true, 0, 0),
            "volume group vg has no metadata backup in /etc/lvm/backup",
            "maintain-lvm backup vg"),
        row(
            ProblemCode.ARCHIVE_TOO_LARGE,
            INFO,
            "/etc/lvm/archive",
            host -> host.lvm.backups(true, 7, 5001),
            "5001 files"),
        row(
            ProblemCode.MOVE_UNFINISHED,
            WARNING,
            "vg",
            host -> host.groupFacts(128 * MIB, "pvmove0"),
            "data is being moved in volume group vg (pvmove0)"));
  }

  private static Stream<Row> devices() {
    return Stream.of(
        row(
            ProblemCode.DEVICE_DUPLICATE,
            CRITICAL,
            "/dev/sdc",
            host -> host.warning("WARNING: Not using device /dev/sdc for PV a-b."),
            "the same physical volume as another"),
        row(
            ProblemCode.DEVICE_GROWN,
            INFO,
            "/dev/sdc",
            host -> host.device("/dev/sdc", "vg", GIB, 0, 2 * GIB, true, false),
            "has a size of 2 GiB, but LVM uses only 1 GiB",
            "maintain-lvm resize vg"),
        row(
            ProblemCode.DEVICE_NOT_ALLOCATABLE,
            INFO,
            "/dev/sdc",
            host -> host.device("/dev/sdc", "vg", GIB, GIB, GIB, false, false),
            "1 GiB of volume group vg is free on /dev/sdc"),
        row(
            ProblemCode.DEVICE_OFFLINE,
            CRITICAL,
            "/dev/lower",
            host -> host.lvm.fault("OFFLINE"),
            "below physical volume /dev/sda"),
        row(
            ProblemCode.DEVICE_READ_ONLY,
            CRITICAL,
            "/dev/lower",
            host -> host.lvm.fault("READ_ONLY"),
            "below physical volume /dev/sda"),
        row(
            ProblemCode.DEVICE_FILE_DELETED,
            CRITICAL,
            "/dev/lower",
            host -> host.lvm.fault("FILE_DELETED"),
            "below physical volume /dev/sda"),
        row(
            ProblemCode.ARRAY_DEGRADED,
            WARNING,
            "/dev/lower",
            host -> host.lvm.fault("ARRAY_DEGRADED"),
            "below physical volume /dev/sda"),
        row(
            ProblemCode.PATH_FAILED,
            WARNING,
            "/dev/lower",
            host -> host.lvm.fault("PATH_FAILED"),
            "below physical volume /dev/sda"),
        row(
            ProblemCode.DEVICE_SHRUNK,
            CRITICAL,
            "/dev/sda",
            host -> host.warning("Device /dev/sda has size of 8 sectors which is smaller than"),
            "has shrunk to"),
        row(
            ProblemCode.DEVICE_MISMATCH,
            CRITICAL,
            "vg/root",
            host ->
                host.warning(
                    "Device mismatch detected for vg/root which is accessing /dev/sdb instead of /dev/sda."),
            "is using device /dev/sdb"),
        row(
            ProblemCode.DEVICE_ORPHANED,
            CRITICAL,
            "/dev/sdb",
            host -> host.warning("PV /dev/sdb is marked in use but no VG was found using it."),
            "metadata is missing"),
        row(
            ProblemCode.GROUP_METADATA_DAMAGED,
            CRITICAL,
            "/dev/sdb",
            host -> host.warning("Checksum error on /dev/sdb at offset 4608."),
            "damaged"),
        row(
            ProblemCode.GROUP_METADATA_STALE,
            WARNING,
            "/dev/sda",
            host -> host.warning("PV /dev/sda in VG vg is using an old PV header"),
            "out of date",
            "maintain-lvm metadata vg"),
        row(
            ProblemCode.DEVICE_RETURNED,
            WARNING,
            "/dev/sda",
            host -> host.warning("VG vg was missing PV /dev/sda a-b."),
            "has reappeared"),
        row(
            ProblemCode.DEVICE_RETURNED,
            WARNING,
            "/dev/sdb",
            host -> host.warning("outdated PV /dev/sdb seqno 2 has been removed"),
            "was removed from"),
        row(
            ProblemCode.GROUP_NAME_DUPLICATE,
            WARNING,
            "vg",
            host -> host.warning("VG name vg is used by VGs a and b."),
            "multiple"),
        row(
            ProblemCode.DEVICES_FILE_STALE,
            WARNING,
            "/dev/sdb",
            host -> host.warning("Devices file PVID a last seen on /dev/sdb not found."),
            "devices file"),
        row(
            ProblemCode.TOOL_WARNING,
            WARNING,
            "here",
            host -> host.warning("WARNING: something\u001b[31m odd"),
            "WARNING: something?[31m odd"));
  }

  @Test
  void reportsDisabledMonitoringOnce() {
    var host =
        new SampleHost()
            .poolExtendsItself(new Pool.AutoExtendRule(70, 20, false, null))
            .watching(true, false, 100);
    assertThat(host.examine().problems())
        .extracting(Problem::code)
        .contains(ProblemCode.MONITOR_NOT_RUNNING)
        .doesNotContain(ProblemCode.POOL_NOT_MONITORED);
  }

  @Test
  void theConfiguredThresholdsHold() {
    var early =
        BuiltInAlertRules.of(ProblemCode.POOL_DATA_FULL)
            .withSteps(List.of(new AlertRule.Step(CRITICAL, 0.2)));
    assertThat(new SampleHost().examine(List.of(early)).problems())
        .extracting(Problem::code, Problem::severity)
        .containsExactly(tuple(ProblemCode.POOL_DATA_FULL, CRITICAL));
  }

  @Test
  void theWorstComesFirst() {
    var host =
        new SampleHost()
            .warning("odd")
            .classic("old", 0.95)
            .poolData(0.99)
            .poolMetadata(0.99)
            .discards("ignore", false);
    assertThat(host.examine().problems())
        .extracting(Problem::code)
        .startsWith(
            ProblemCode.POOL_METADATA_FULL, ProblemCode.POOL_DATA_FULL, ProblemCode.SNAPSHOT_FULL)
        .endsWith(ProblemCode.DISCARDS_IGNORED, ProblemCode.TOOL_WARNING);
  }

  @Test
  void foreignGroupSuppressesOtherProblems() {
    var exported = new HealthStatus(HealthStatus.State.UNKNOWN, "exported");
    var host =
        new SampleHost()
            .poolHealth(HealthStatus.State.UNKNOWN, "inactive")
            .groupFacts(0)
            .group(g ->
                new Pool(
                    g.uuid(),
                    g.name(),
                    g.traits(),
                    null,
                    g.data(),
                    g.metadata(),
                    g.unitBytes(),
                    g.sequence(),
                    null,
                    g.tags(),
                    exported,
                    g.capabilities()));
    assertThat(host.examine().problems())
        .extracting(Problem::code)
        .containsExactly(ProblemCode.GROUP_NOT_USABLE);
  }

  @Test
  void aSnapshotThatCannotOverflowIsLeftAlone() {
    var host = new SampleHost().classic("old", 0.99);
    host.lvm.set("old", "origin_size", 512 * MIB).set("old", "seg_monitor", "not monitored");
    assertThat(host.examine().problems()).isEmpty();
  }

  @Test
  void heldSnapshotIsNotTooOld() {
    var host =
        new SampleHost()
            .change(
                "night", v -> with(made(v, NOW.minus(Duration.ofDays(900))), "lumeo.hold=audit"));
    assertThat(host.examine().problems()).isEmpty();
  }

  @Test
  void unexpiredTrashIsHealthy() {
    var until = "lumeo.trash-until=" + NOW.plusSeconds(60).getEpochSecond();
    var host = new SampleHost().change("night", v -> with(v, until));
    assertThat(host.examine().problems()).isEmpty();
  }

  @Test
  void fullyAllocatedGroupIsOnlyNoteIfNothingCanFill() {
    var inventory = new SampleHost().groupFree(0).inventory();
    var withoutPool =
        new Inventory(
            "here",
            NOW,
            inventory.pools().subList(0, 1),
            inventory.volumes().stream().filter(v -> v.pool().equals("G")).toList(),
            inventory.devices(),
            List.of());
    var lvm = new SampleHost().lvm;
    var advisor = SampleHost.accepting(withoutPool);
    assertThat(
            HealthChecker.check(lvm.diagnose(advisor), advisor, BuiltInAlertRules.defaults())
                .problems())
        .extracting(Problem::code, Problem::severity)
        .containsExactly(tuple(ProblemCode.GROUP_FULL, INFO));
  }
}
