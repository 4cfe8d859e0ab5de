package io.lumeo.cli.operations;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.agent.Agent;
import io.lumeo.agent.JobRunHistory;
import io.lumeo.agent.JobRunRecord;
import io.lumeo.agent.ProblemStore;
import io.lumeo.agent.RecurringHostJob;
import io.lumeo.agent.monitoring.AgentMonitoring;
import io.lumeo.audit.AuditChainStatus;
import io.lumeo.audit.AuditEntry;
import io.lumeo.audit.AuditLog;
import io.lumeo.audit.AuditLogLocation;
import io.lumeo.audit.AuditResult;
import io.lumeo.audit.SecretRedactor;
import io.lumeo.cli.lvm.HostFixture;
import io.lumeo.configuration.SecretReader;
import io.lumeo.forecasts.MetricsPoll;
import io.lumeo.forecasts.SeriesKey;
import io.lumeo.forecasts.SeriesMetric;
import io.lumeo.forecasts.TimeSeriesStore;
import io.lumeo.lvm.SimulatedHost;
import io.lumeo.problem.ProblemCode;
import io.lumeo.service.config.ConfigurationFile;
import io.lumeo.service.local.HostResolver;
import io.lumeo.state.StateDatabase;
import io.lumeo.state.StateDatabaseLocation;
import io.lumeo.testing.rig.PostgresServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests the commands that run agent jobs manually: policies, retention, auto-extend, trims and
/// snapshots. Covers invocation, output and auditing; the decisions belong to the agent.
class OperationsCommandsTest {
  @TempDir Path directory;

  private final SimulatedHost host = HostFixture.example();
  private HostFixture lumeo;

  @BeforeEach
  void write() throws IOException {
    lumeo = new HostFixture(directory, host);
    Files.writeString(
        directory.resolve("lumeo.yaml"),
        """
        state: %1$s/state
        %2$s
        audit:
          file: %1$s/audit.jsonl
        hosts:
          - name: here
            kind: lvm
        policies:
          - id: homes
            title: The homes, each night
            volumes:
              - pool: vg
                name: home
            schedule: 15 2 * * *
            zone: Europe/Berlin
            jitter: 10m
            catchUp: 2h
            retention:
              daily: 2
            minimumFree:
              amount: 10%%
              action: delete-oldest
            before:
              - command: [/usr/local/bin/quiesce, hush]
            verification:
              schedule: 30 4 * * 0
              sentinels: [/etc/hostname]
          - id: mails
            enabled: false
            volumes:
              - name: mail
            schedule: "@daily"
        growth:
          - name: pools
            pool: vg/pool
            threshold: 80%%
            step: 20%%
          - name: data
            volume: vg/data
            threshold: 80%%
            step: 40MiB
        trim:
          - name: weekly
            volumes:
              - name: mail
            schedule: 0 3 * * 6
        """
            .formatted(directory, database()));
    lumeo.environment.put("STATE", PostgresServer.PASSWORD);
  }

  /// Returns the database section of the configuration.
  String database() {
    return "";
  }

  private StateDatabaseLocation state() throws IOException {
    return lumeo
        .processEnvironment()
        .stateLocation(new ConfigurationFile(directory.resolve("lumeo.yaml")).read());
  }

  private List<String> verbs() throws IOException {
    var verbs = new ArrayList<String>();
    for (var line : (List<?>) lumeo.json("audit list")) {
      var fields = (Map<?, ?>) line;
      verbs.add(fields.get("verb") + " " + fields.get("result"));
    }
    return verbs.reversed();
  }

  private List<String> backups() throws IOException {
    return ((List<?>) lumeo.json("audit list"))
        .stream()
            .map(line -> ((Map<?, ?>) line).get("backup"))
            .filter(Objects::nonNull)
            .map(String::valueOf)
            .toList();
  }

  @Test
  void policiesAreListedWithTheirNextRun() throws IOException {
    assertThat(lumeo.ok("policy list"))
        .containsPattern(
            "homes +The homes, each night +15 2 \\* \\* \\* +Europe/Berlin +- +2026-03-02T01:")
        .containsPattern("mails .* paused ");
    var shown = lumeo.fields("policy show homes");
    assertThat(shown)
        .containsEntry("zone", "Europe/Berlin")
        .containsEntry("jitterSeconds", 600L)
        .containsEntry("catchUpSeconds", 7200L)
        .containsEntry("minimumFree", "10 %, else delete-oldest")
        .containsEntry("hooks", List.of("before: /usr/local/bin/quiesce"))
        .containsEntry("volumes", List.of("*:vg/home"));
    assertThat(String.valueOf(shown.get("keeps"))).contains("2 daily");
    assertThat(lumeo.ok("policy show homes")).contains("verification:").doesNotContain("hush");
    lumeo.fails(3, "policy 'x' does not exist; configured policies: homes, mails", "policy show x");
  }

  @Test
  void theNextRunsOverANightWhenClocksChange() throws IOException {
    lumeo.now = Instant.parse("2026-03-28T12:00:00Z");
    var runs = (List<?>) lumeo.json("policy next homes --count 3");
    assertThat(runs).hasSize(3);
    var second = (Map<?, ?>) runs.getFirst();
    // 02:15 does not exist on this night, so the policy runs at the first instant after the gap.
    assertThat(second.get("scheduled")).isEqualTo("2026-03-29T01:00:00Z");
    assertThat(lumeo.ok("policy next")).contains("2026-03-29 03:00 Europe/Berlin");
  }

  @Test
  void aPolicyIsRunAsTheAgentWould() throws IOException {
    var dry = lumeo.ok("policy run homes --dry-run");
    assertThat(dry).containsPattern("here +vg/home +dry-run +would ");
    assertThat(host.find("home-homes-20260301T120000Z")).isEmpty();

    host.thin("home-homes-x", "pool", 100)
        .tagged("lumeo.managed", "lumeo.policy=homes", "lumeo.of=x");
    assertThat(lumeo.run("policy", "run", "homes").out()).contains("quiesce");
    Files.writeString(
        directory.resolve("lumeo.yaml"),
        Files.readString(directory.resolve("lumeo.yaml"))
            .replaceAll("    before:\n +- command: .*\n", ""));
    assertThat(lumeo.ok("policy run homes")).containsPattern("here +vg/home +done ");
    assertThat(host.shape()).contains("home-homes-20260301T120000Z");
    assertThat(verbs()).contains("begin.snapshot.create done", "snapshot.create done");
    assertThat(backups()).hasSize(1).allMatch(backup -> backup.contains(".create-snapshot."));
    assertThat(lumeo.ok("audit list --output wide"))
        .as("who wanted it, and no schedule")
        .containsPattern("policy:homes +uid:\\d+ +snapshot.create +home +done")
        .doesNotContain("schedule");
    assertThat(lumeo.ok("policy list"))
        .containsPattern("Europe/Berlin +1 +2026-\\S+ +2026-03-01T12:00:00Z");
    assertThat(lumeo.ok("audit verify")).contains("are intact");
  }

  @Test
  void emptyPolicySelectionIsReported() throws IOException {
    assertThat(lumeo.ok("policy list")).containsPattern("Europe/Berlin +- +2026");
    var file = directory.resolve("lumeo.yaml");
    Files.writeString(file, Files.readString(file).replace("name: home\n", "name: hmoe\n"));
    lumeo.fails(3, "policy 'homes' selects no volume", "policy run homes --dry-run");
    lumeo.fails(3, "check its volumes with 'lumeo policy show homes'", "policy run homes");
    assertThat(lumeo.ok("policy list")).containsPattern("Europe/Berlin +0 +2026");
  }

  @Test
  void hookSecretsAreNotRecorded() throws IOException {
    var ping = directory.resolve("homes.ping");
    Files.writeString(ping, "https://ping.example/s3cret\n");
    Files.setPosixFilePermissions(ping, PosixFilePermissions.fromString("rw-------"));
    var file = directory.resolve("lumeo.yaml");
    Files.writeString(
        file,
        Files.readString(file)
            .replace("quiesce, hush]", "quiesce, 'https://ping.example/s3cret']")
            .replace("    catchUp: 2h\n", "    catchUp: 2h\n    pingFile: " + ping + "\n"));
    assertThat(lumeo.run("policy", "run", "homes").out()).contains("quiesce");
    assertThat(Files.readString(directory.resolve("audit.jsonl")))
        .contains("/usr/local/bin/quiesce")
        .contains("***")
        .doesNotContain("s3cret");
  }

  /// Keeps the state database and the audit log open, as a running agent does.
  @Test
  void manualChangesAppearInRunningAgentsAuditLog() throws IOException {
    Files.createDirectories(directory.resolve("state"));
    try (var agent = StateDatabase.open(state());
        var record =
            AuditLog.open(
                new AuditLogLocation(directory.resolve("audit.jsonl"), Optional.empty(), 64 << 20),
                agent,
                () -> Instant.parse("2026-03-01T12:00:00Z"),
                new Random(1),
                SecretRedactor.none())) {
      var problems = ProblemStore.open(agent);
      record.append(AuditEntry.of("agent", "local", "agent.start", AuditResult.DONE, ""));
      host.fill("pool", "90.00");
      lumeo.ok("auto-extend run --dry-run");
      lumeo.ok("auto-extend run");
      lumeo.ok("volume rename vg/mail post --keep-references");
      record.append(AuditEntry.of("agent", "local", "agent.stop", AuditResult.DONE, ""));
      assertThat(verbs())
          .containsExactly(
              "agent.start done",
              "grow.pool-data dry-run",
              "begin.grow.pool-data done",
              "grow.pool-data done",
              "begin.volume.rename done",
              "volume.rename done",
              "agent.stop done");
      assertThat(lumeo.ok("audit verify")).contains("are intact");
      assertThat(record.verify()).isInstanceOf(AuditChainStatus.Intact.class);
      assertThat(problems.all()).as("those are the agent's to say").isEmpty();
    }
    assertThat(host.find("post")).isPresent();
  }

  @Test
  void manualChangesAreAudited() throws IOException {
    lumeo.ok("volume rename vg/mail post --keep-references --dry-run");
    assertThat(lumeo.json("audit list")).isEqualTo(List.of());
    lumeo.environment.put("SUDO_USER", "anna");
    lumeo.ok("volume rename vg/mail post --keep-references");
    assertThat(verbs()).containsExactly("begin.volume.rename done", "volume.rename done");
    assertThat(Files.readString(directory.resolve("audit.jsonl")))
        .contains("\"system\":\"here\"", "requested by anna: ")
        .contains("\"uid:")
        .contains("\"lvrename\"");
    assertThat(backups()).hasSize(1).allMatch(backup -> backup.contains(".rename."));
    assertThat(lumeo.ok("audit verify")).contains("are intact");
  }

  /// Manual snapshots are tagged like policy snapshots once an agent has initialized the state.
  @Test
  void manuallyCreatedObjectsRecordInstallation() throws Exception {
    var around = lumeo.processEnvironment();
    var parts =
        new Agent.Dependencies(
            around.time(),
            around.random(),
            new HostResolver(around).hostFactory(),
            agentState -> AgentMonitoring.open(agentState, "test"),
            new SecretReader(around.environment()));
    Agent.open(directory.resolve("lumeo.yaml"), parts).close();
    lumeo.ok("snapshot create vg/mail by-hand");
    assertThat(host.shape().lines().filter(line -> line.contains("by-hand")))
        .singleElement()
        .asString()
        .contains("lumeo.installation=");
  }

  /// The auto-extend rule allows the pool to use the whole 7.8 GiB volume group.
  @Test
  void overcommittedPoolIsReportedOrSkipped() throws IOException {
    assertThat(lumeo.ok("volume create vg/pool/small 100M")).doesNotContain("warning");
    assertThat(lumeo.ok("volume create vg/pool/big 20G"))
        .contains("warning: the pool's volumes could grow to");
    assertThat(Files.readString(directory.resolve("audit.jsonl"))).contains("warning: the pool's");
    var file = directory.resolve("lumeo.yaml");
    Files.writeString(file, Files.readString(file) + "overProvisioning: {action: refuse}\n");
    lumeo.fails(4, "the limit of 2.00", "volume create vg/pool/bigger 20G");
    assertThat(verbs()).endsWith("volume.create refused");
    assertThat(host.find("bigger")).isEmpty();
    lumeo.fails(4, "the limit of 2.00", "volume resize vg/small 20G --volume-only");
    assertThat(verbs()).endsWith("volume.extend refused");
    assertThat(lumeo.run("snapshot", "restore", "vg/home-snap", "--to", "again").out())
        .contains("refused", "the limit of 2.00");
  }

  @Test
  void aPlanThatWasCutIsRecordedAndSoIsItsEnd() throws IOException {
    host.beforeEachChange(arguments -> {
      if (arguments.toString().contains("resize2fs")) {
        throw new SimulatedHost.SimulatedCrash();
      }
    });
    assertThat(lumeo.run("volume", "resize", "vg/data", "+40M").exitCode()).isNotZero();
    host.beforeEachChange(_ -> {});
    var half = (Map<?, ?>) ((List<?>) lumeo.json("plan list")).getFirst();
    lumeo.ok("plan finish " + half.get("id"));
    assertThat(verbs())
        .startsWith("begin.volume.extend done")
        .endsWith("begin.plan.finish done", "plan.finish done");
    assertThat(backups()).hasSize(1).allMatch(backup -> backup.contains(".extend-volume."));
  }

  void breakDatabase() throws IOException {
    var state = Files.createDirectories(directory.resolve("state"));
    Files.writeString(state.resolve("state.db"), "not a database, and longer than its header");
  }

  @Test
  void plansAreListedWithoutTheStateDatabase() throws IOException {
    breakDatabase();

    assertThat(lumeo.run("audit", "list").exitCode()).isNotZero();
    assertThat((List<?>) lumeo.json("plan list")).isEmpty();
  }

  @Test
  void everySnapshotHasItsReason() throws IOException {
    host.thin("home-new", "pool", 100)
        .tagged("lumeo.managed", "lumeo.policy=homes", "lumeo.of=" + "h")
        .of("home");
    var lines = (List<?>) lumeo.json("policy explain");
    assertThat(lines).hasSize(2);
    assertThat(lumeo.ok("policy explain homes"))
        .containsPattern("home-new +\\S+ +keep +newest of day")
        .containsPattern("home-snap +\\S+ +keep +it belongs to policy p");
    lumeo.fails(3, "policy 'x' does not exist", "policy explain x");
    lumeo.fails(
        3, "system 'y' is not configured; configured systems: here", "policy explain --system y");
  }

  @Test
  void leftoverPolicySnapshotsAreDeletedWhenNamed() throws IOException {
    host.thin("home-old", "pool", 100)
        .tagged("lumeo.managed", "lumeo.policy=gone", "lumeo.scheduled=1772000000", "lumeo.of=h")
        .of("home");
    lumeo.fails(3, "has no leftover snapshots", "snapshot prune other --yes");
    assertThat(lumeo.ok("snapshot prune --yes")).doesNotContain("home-old");
    assertThat(lumeo.ok("snapshot prune gone --dry-run")).containsPattern("home-old +dry-run ");
    assertThat(lumeo.ok("snapshot prune gone --yes")).containsPattern("home-old +done ");
    assertThat(lumeo.ok("trash list")).contains("home-old");
  }

  @Test
  void growthIsExplainedAndDone() throws IOException {
    assertThat(lumeo.ok("auto-extend explain"))
        .containsPattern("here +vg/pool data +nothing +")
        .containsPattern("here +vg/pool metadata +nothing +");
    host.fill("pool", "90.00");
    assertThat(lumeo.ok("auto-extend explain")).containsPattern("here +vg/pool data +grow +");
    var dry = (List<?>) lumeo.json("auto-extend run --dry-run");
    assertThat(dry.toString()).contains("lvextend");
    assertThat(lumeo.ok("auto-extend run")).containsPattern("here +vg/pool data +done +");
    assertThat(host.shape()).contains("pool thin-pool 240");
    assertThat(verbs())
        .containsExactly(
            "grow.pool-data dry-run", "begin.grow.pool-data done", "grow.pool-data done");
  }

  @Test
  void manualExtensionForecastsFromAgentMetrics() throws IOException {
    var file = directory.resolve("lumeo.yaml");
    Files.writeString(
        file, Files.readString(file).replace("step: 20%", "step: 20%\n    leadTime: 1d"));
    host.fill("pool", "50.00");
    assertThat(lumeo.run("auto-extend", "run").err()).isEmpty();
    assertThat(lumeo.ok("auto-extend explain")).containsPattern("here +vg/pool data +nothing +");
    measureABurst();
    assertThat(lumeo.ok("auto-extend explain"))
        .containsPattern("here +vg/pool data +grow +")
        .containsPattern("here +vg/pool metadata +nothing +");
    assertThat(lumeo.ok("auto-extend run")).containsPattern("here +vg/pool data +done +");
    assertThat(lumeo.ok("policy run homes --dry-run")).containsPattern("here +vg/home +dry-run +");
  }

  /// Records a fill rate of 20 MiB a minute, which fills the pool in 20 minutes.
  private void measureABurst() throws IOException {
    var pools = (List<?>) lumeo.fields("system show").get("pools");
    var uuid =
        pools.stream()
            .map(Map.class::cast)
            .filter(pool -> pool.get("name").equals("pool"))
            .map(pool -> String.valueOf(pool.get("uuid")))
            .findFirst()
            .orElseThrow();
    var key = new SeriesKey("here", uuid, SeriesMetric.DATA_USED);
    try (var database = StateDatabase.open(state())) {
      var samples = TimeSeriesStore.open(database);
      for (var minute = 10; minute > 0; minute--) {
        var mib = 400.0 - 20 * minute;
        samples.add(
            new MetricsPoll(
                lumeo.now.minus(Duration.ofMinutes(minute)), Map.of(key, mib * (1 << 20))));
      }
      samples.flush();
    }
  }

  @Test
  void trimsReportReclaimedSpace() throws IOException {
    assertThat(lumeo.ok("volume trim --schedule --dry-run"))
        .containsPattern("here +vg/mail +dry-run +");
    host.fill("mail", "50.00");
    host.beforeEachChange(arguments -> {
      if (arguments.toString().contains("fstrim")) {
        host.fill("mail", "20.00");
      }
    });
    assertThat(lumeo.ok("volume trim --schedule weekly"))
        .containsPattern("here +vg/mail +done +")
        .containsPattern("here +weekly +done +120 MiB reclaimed");
    lumeo.fails(3, "trim schedule 'x' does not exist", "volume trim --schedule x");
  }

  @Test
  void aSnapshotIsHeldAndReleased() throws IOException {
    lumeo.ok("snapshot hold vg/home-snap --by anna");
    assertThat(host.shape()).contains("lumeo.hold=anna");
    assertThat(lumeo.ok("snapshot hold vg/home-snap --by anna")).contains("done");
    lumeo.ok("snapshot release /dev/vg/home-snap --by anna");
    assertThat(host.shape()).doesNotContain("lumeo.hold");
    assertThat(lumeo.run("snapshot", "hold", "vg/home-snap", "--by", "a b").exitCode())
        .isEqualTo(4);
    lumeo.fails(
        3, "vg/home on here is a volume, not a snapshot", "snapshot hold vg/home --by anna");
  }

  @Test
  void aSnapshotIsRestoredInPlaceOrToANewVolume() throws IOException {
    lumeo.fails(2, "specify --file", "snapshot restore vg/home-snap");
    lumeo.fails(2, "add --file", "snapshot restore vg/home-snap --to ./directory");
    lumeo.fails(2, "use --yes", "snapshot rollback vg/home-snap");
    assertThat(lumeo.ok("snapshot restore vg/home-snap --to again")).contains("done");
    assertThat(host.find("again")).isPresent();
    lumeo.ok("snapshot rollback vg/home-snap --yes");
    assertThat(host.shape()).contains("home-before-restore-20260301T120000Z");
    assertThat(verbs()).contains("volume.rollback done", "snapshot.clone done");
  }

  @Test
  void snapshotFilesAreRequestedAndAudited() throws IOException {
    assertThat(
            lumeo.ok(
                "snapshot restore vg/home-snap --file /etc/hosts --to %s --dry-run"
                    .formatted(directory)))
        .contains("would copy /etc/hosts to " + directory);
    assertThat(verbs()).containsExactly("snapshot.copy-out dry-run");
  }

  @Test
  void uninspectableSnapshotIsNotReportedAsDamaged() throws IOException {
    for (var type : List.of("ntfs", "crypto_LUKS")) {
      host.find("home-snap").orElseThrow().with(type, "");
      var outcome = lumeo.run("snapshot", "verify", "vg/home-snap", "--sentinel", "/boot.ini");
      assertThat(outcome.out()).containsPattern("skipped +vg/home@home-snap is not verifiable: ");
      assertThat(outcome.exitCode()).isEqualTo(13);
    }
    assertThat(verbs()).containsOnly("begin.snapshot.verify done", "snapshot.verify refused");
  }

  @Test
  void aVerificationIsRecorded() throws IOException {
    var unknown = lumeo.run("snapshot", "verify", "vg/home-snap", "--sentinel", "/etc/hostname");
    assertThat(unknown.out())
        .containsPattern("here +vg/home@home-snap +failed +.*no known signature was found");
    assertThat(unknown.exitCode()).isEqualTo(14);
    host.find("home-snap").orElseThrow().with("ext4", "");
    assertThat(lumeo.ok("snapshot verify vg/home-snap"))
        .containsPattern("here +vg/home@home-snap +done +.*can be read: \\d+ checks? passed");
    assertThat(verbs())
        .containsExactly(
            "begin.snapshot.verify done",
            "snapshot.verify failed",
            "begin.snapshot.verify done",
            "snapshot.verify done");
  }

  @Test
  void howFarCopiesAreIsShown() throws IOException {
    var file = directory.resolve("lumeo.yaml");
    Files.writeString(
        file,
        Files.readString(file)
            .replace("hosts:\n", "hosts:\n  - {name: backup, kind: lvm, ssh: backup}\n")
            .replace(
                "    minimumFree:\n",
                "    copies:\n      - {to: backup, pool: vg1/copies}\n    minimumFree:\n"));
    assertThat(lumeo.fields("policy show homes"))
        .containsEntry("copies", List.of("backup vg1/copies: nothing yet"));
    lumeo.ok("config apply");
    try (var database = StateDatabase.open(state())) {
      var runs = JobRunHistory.open(database);
      var task = RecurringHostJob.copy("homes.on.backup");
      runs.handledUpTo(task, "here", HostFixture.NOW);
      runs.markHandled(task, "here", Instant.EPOCH, List.of());
      assertThat(lumeo.ok("policy show homes")).contains("backup vg1/copies: here nothing yet");
      runs.markHandled(task, "here", HostFixture.NOW.minusSeconds(3600), List.of());
    }
    assertThat(lumeo.ok("policy show homes"))
        .contains("backup vg1/copies: here up to 2026-03-01T11:00:00Z");
    assertThat(lumeo.ok("policy list"))
        .containsPattern("COPIED UP TO\\n")
        .containsPattern("homes .* 2026-03-01T11:00:00Z\\n");
    assertThat(lumeo.ok("policy explain homes.on.backup --system here")).contains("SNAPSHOT");
  }

  @Test
  void aPolicyShowsTheStateOfItsBackups() throws IOException {
    var file = directory.resolve("lumeo.yaml");
    Files.writeString(
        file,
        Files.readString(file)
            .replace(
                "    minimumFree:\n",
                "    backups:\n      - {name: offsite, repository: /mnt/disk}\n    minimumFree:\n"));
    lumeo.ok("config apply");
    try (var database = StateDatabase.open(state())) {
      var verification =
          new RecurringHostJob(RecurringHostJob.Kind.BACKUP_VERIFICATION, "homes.to.offsite");
      var end =
          new JobRunRecord.End(HostFixture.NOW, JobRunRecord.Result.DONE, "verified 3 backups");
      JobRunHistory.open(database).add(verification, "here", HostFixture.NOW, end);
      assertThat(lumeo.ok("policy list")).doesNotContain("failing");
      ProblemStore.open(database)
          .report(
              "here", ProblemCode.BACKUP_FAILED, "homes.to.offsite", "no disk", HostFixture.NOW);
    }

    assertThat(lumeo.ok("policy list")).containsPattern("homes .* backups failing");
    assertThat(lumeo.ok("policy show homes"))
        .contains(
            "offsite: keeps 7 daily",
            "offsite: failing on here since 2026-03-01T12:00:00Z: no disk",
            "offsite: last backup verification on here at 2026-03-01T12:00:00Z: verified 3 backups");
  }

  @Test
  void unsuitableCopyTargetIsRejectedWithHint() {
    var copy = "snapshot copy home@home-snap";
    lumeo.fails(2, "TARGET", copy);
    lumeo.fails(3, "write ./backup; if you meant an SSH host, write 'backup:'", copy + " backup");
    lumeo.fails(3, "no thin pool vg/other to hold copies; it has vg/pool", copy + " here:vg/other");
    lumeo.fails(4, "is already in that pool", copy + " here");
    lumeo.fails(2, "mkfs.ext4 /dev/sdc && ", copy + " /dev/sdc");
    lumeo.fails(2, "needs its absolute path", copy + " db1:~/backup");
    lumeo.fails(3, "mount its disk", copy + " " + directory.resolve("unmounted/backup"));
  }

  @Test
  void theDoctorNeedsNoConfiguration() throws IOException {
    var examined = lumeo.run("doctor", "--config", "none");
    assertThat(examined.err()).isEmpty();
    assertThat(examined.out()).contains("warning");
    assertThat(examined.exitCode()).isEqualTo(14);
    var nagios = lumeo.run("doctor", "--nagios", "--config", "none");
    assertThat(nagios.out()).startsWith("LUMEO WARNING: ").contains(" | 'vg/pool data'=10.00%;80");
    assertThat(nagios.exitCode()).isEqualTo(1);
    host.inject(SimulatedHost.InjectedFault.UNREACHABLE, 0);
    var unknown = lumeo.run("doctor", "--nagios");
    assertThat(unknown.out()).startsWith("LUMEO UNKNOWN: ");
    assertThat(unknown.exitCode()).isEqualTo(3);
    host.inject(SimulatedHost.InjectedFault.UNREACHABLE, 0);
    lumeo.fails(15, "does not answer", "doctor");
  }

  /// Pools without a rule are advised to use LVM's auto-extend. Here that would disable Lumeo's
  /// own.
  @Test
  void doctorAccountsForAutoExtend() throws IOException {
    host.thin("much", "pool", 4000);
    assertThat(lumeo.run("doctor", "--config", "none").out())
        .contains(
            "lumeo pool set vg/pool --auto-extend-at 70 --auto-extend-step 20% --config none");
    assertThat(lumeo.run("doctor", "--config", "none", "--output", "json").out())
        .contains("\"set-properties\"", "\"at:70%,step:20%,max:none\"");
    assertThat(lumeo.run("doctor").out())
        .doesNotContain("autoextend vg/pool")
        .contains("Start the lumeo-agent service");
    lumeo.ok("config apply");
    try (var _ = StateDatabase.open(state())) {
      assertThat(lumeo.run("doctor").out()).doesNotContain("its volumes total", "lumeo-agent");
    }
    var file = directory.resolve("lumeo.yaml");
    var elsewhere = "database: postgresql://lumeo@127.0.0.1:1/gone\n";
    Files.writeString(
        file, elsewhere + Files.readString(file).replaceAll("(?m)^database:.*\n", ""));
    assertThat(lumeo.run("doctor").out())
        .as("a state that cannot be reached hides nothing")
        .contains("no running agent was detected");
  }

  @Test
  void missingMeasurementsAreReported() throws IOException {
    expectNothingMeasured();
    // The state file now exists, but still has no samples.
    lumeo.ok("config apply");
    expectNothingMeasured();
    assertThat(lumeo.ok("policy list")).contains("homes");
    assertThat(lumeo.json("audit list")).isEqualTo(List.of());
  }

  private void expectNothingMeasured() {
    lumeo.fails(3, "no usage samples exist yet", "forecast --months 3");
    lumeo.fails(3, "no usage samples exist yet", "report");
    lumeo.fails(3, "no agent has run yet", "alerts list");
    lumeo.fails(3, "has no report 'x'", "report x");
    lumeo.fails(3, "the configuration has no channels", "alerts test");
    lumeo.fails(3, "the configuration has no channel 'pager'", "alerts test pager");
    lumeo.fails(2, "specify either --group or --device", "tune layout");
    lumeo.fails(2, "must be at least", "tune layout --group vg --rounds 0");
  }

  @Test
  void aSilenceIsWrittenAndPutInForce() throws IOException {
    lumeo.fails(
        2, "at least one of --on, --object and --rule", "alerts silence --for 2h --reason x");
    lumeo.fails(2, "requires --reason", "alerts silence --for 2h --on here");
    assertThat(lumeo.ok("alerts silence --for 2h --on here --reason moving --dry-run"))
        .isEqualTo("would silence alerts until 2026-03-01T14:00:00Z\n");
    assertThat((List<?>) lumeo.json("alerts silences")).isEmpty();
    assertThat(lumeo.ok("alerts silence --for 2h --on here --object vg/* --reason it's-moving"))
        .isEqualTo("silenced until 2026-03-01T14:00:00Z\n");
    lumeo.ok("alerts silence --for 1d --rule pool-data-full --reason again");
    assertThat(lumeo.ok("alerts silences"))
        .contains("host=~\"here\" object=~\"vg/.*\"", "it's-moving", "PoolDataFull");
    assertThat(directory.resolve("conf.d")).doesNotExist();
    assertThat(lumeo.ok("audit list")).contains("silence.create");
    lumeo.fails(3, "no agent has run yet", "alerts list");
    lumeo.fails(2, "is not a known rule", "alerts silence --for 2h --rule no-such-rule --reason x");
    lumeo.fails(2, "is not a known system", "alerts silence --for 2h --on hera --reason x");
    lumeo.fails(2, "invalid pattern", "alerts silence --for 2h --object a( --reason x");
  }

  @Test
  void silenceIsEndedByItsTarget() throws IOException {
    lumeo.fails(3, "no silence has this scope", "alerts unsilence --on here");
    lumeo.ok("alerts silence --for 2h --on here --reason moving");
    lumeo.ok("alerts silence --for 3h --on here --reason still-moving");
    lumeo.ok("alerts silence --for 2h --on here --rule pool-data-full --reason x");
    lumeo.fails(3, "lumeo alerts silences", "alerts unsilence --rule pool-data-full");
    assertThat(lumeo.ok("alerts unsilence --on here --dry-run"))
        .isEqualTo("would end 2 silences\n");
    assertThat(lumeo.ok("alerts unsilence --on here")).isEqualTo("2 silences ended\n");
    assertThat(lumeo.ok("alerts silences")).contains("PoolDataFull").doesNotContain("moving");
    lumeo.ok("alerts unsilence --on here --rule pool-data-full");
    assertThat((List<?>) lumeo.json("alerts silences")).isEmpty();
    lumeo.fails(2, "specify either the ID", "alerts unsilence");
  }

  @Test
  void silencesOfTheFirstReleaseSurviveAndCanBeEnded() throws IOException {
    var file = Files.createDirectories(directory.resolve("conf.d")).resolve("silences.yaml");
    var head = "alerts:\n  silences:\n";
    var entry = "    - {%s, until: '2027-01-01T00:00:00Z', author: ada, reason: %s}\n";
    Files.writeString(
        file,
        head + entry.formatted("host: here", "moving") + entry.formatted("object: db", "growing"));
    Files.writeString(
        file.resolveSibling("yearly.yaml"), head + entry.formatted("object: mail", "planned"));
    lumeo.ok("alerts unsilence --on here --dry-run");
    assertThat(lumeo.ok("alerts silences")).contains("moving", "growing", "planned");

    lumeo.ok("alerts unsilence --on here");

    assertThat(file).doesNotExist();
    assertThat(lumeo.ok("alerts silences")).contains("growing", "planned").doesNotContain("moving");
    lumeo.ok("alerts unsilence --object db");
    lumeo.fails(3, "is defined in the configuration", "alerts unsilence --object mail");
  }

  @Test
  void tuningIsRefusedWhileAnAgentRuns() throws IOException {
    Files.createDirectories(directory.resolve("state"));
    try (var _ = StateDatabase.open(state())) {
      lumeo.fails(7, "would distort the results", "tune layout --group vg");
    }
  }

  @Test
  void missingConfigurationPrintsSetupHint() throws IOException {
    var first = directory.resolve("first.yaml");
    var enough = "hosts: [{name: here, kind: lvm}]";
    lumeo.fails(3, "'%s' and see".formatted(enough), "config check --config " + first);
    Files.writeString(first, enough);
    assertThat(lumeo.ok("config check --config " + first)).contains("is valid");
  }

  @Test
  void everyRunGetsANameThatLvmTakesAndProxmoxLeavesAlone() throws IOException {
    var volume = "vm-100-" + "x".repeat(80) + "-disk-0";
    host.thin(volume, "pool", 10);
    var file = directory.resolve("lumeo.yaml");
    Files.writeString(
        file,
        Files.readString(file)
            .replace(
                "policies:\n",
                "policies:\n  - {id: guests, volumes: [{name: 'vm-*'}], schedule: '@daily'}\n"));
    lumeo.ok("policy run guests");
    var made =
        Pattern.compile("lumeo-vm-100-x\\S+x-disk-0-guests-20260301T120000Z").matcher(host.shape());
    assertThat(made.find()).as(host.shape()).isTrue();
    lumeo.ok("snapshot rollback vg/%s --yes".formatted(made.group()));
    assertThat(host.shape()).containsPattern("lumeo-vm-100-x\\S+-before-restore-20260301T120000Z");
  }

  @Test
  void aHostThatDoesNotAnswerHidesNoOtherFromAnExplanation() throws IOException {
    lumeo.addSilentHost();
    for (var what : List.of("policy", "auto-extend")) {
      var outcome = lumeo.run(what, "explain");
      assertThat(outcome.out())
          .contains("here")
          .isEqualTo(lumeo.run(what, "explain", "--system", "here").out());
      assertThat(outcome.err()).startsWith("lumeo: skipping system silent: ");
      assertThat(outcome.exitCode()).isEqualTo(6);
      lumeo.fails(9, "does not answer", what + " explain --system silent");
    }
  }

  @Test
  void aHostThatDoesNotAnswerKeepsNoOtherFromItsTurn() {
    host.inject(SimulatedHost.InjectedFault.UNREACHABLE, 0);
    var grown = lumeo.run("auto-extend", "run");
    assertThat(grown.exitCode()).isEqualTo(15);
    assertThat(grown.out()).containsPattern("here +- +failed +");
  }
}
