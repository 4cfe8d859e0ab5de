package io.lumeo.cli.lvm;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.commands.CommandResult;
import io.lumeo.commands.CommandRunner;
import io.lumeo.commands.HostCommand;
import io.lumeo.commands.HostCommandException;
import io.lumeo.lvm.LvmCommandBuilder;
import io.lumeo.lvm.SimulatedHost;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntConsumer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests the exact LVM commands that each host command runs, and its output.
class LvmCommandsTest {
  @TempDir Path directory;

  private final SimulatedHost host = HostFixture.example();
  private HostFixture lumeo;

  @BeforeEach
  void prepare() {
    lumeo = new HostFixture(directory, host);
    host.thick("sealed", 10).with("crypto_LUKS", "");
    host.thick("open", 10).encrypted("", "");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          snapshot create vg/data s --store 20% | lvcreate -s -l 11 -pr -n s --addtag lumeo.managed
          snapshot create /dev/vg/data s --store 100M --writable       | lvcreate -s -l 25 -n s --addtag lumeo.managed
          snapshot create vg/home s --tag a=b --inactive    | lvcreate -s -ky -pr -n s --addtag a=b
          snapshot create vg/home s                         | lvcreate -s -ky -K -pr -n s
          volume clone vg/home-snap c                     | lvcreate -s -ky -K -n c --addtag lumeo.clone
          volume create vg/v 41M                            | lvcreate -y -Wy -l 11 -n v
          volume create vg/pool/v 40M                       | lvcreate -T -V 41943040b -n v
          volume create vg/v 40M --encrypt --key-file /etc/k | lvcreate -y -Wy -l 10 -n v --addtag lumeo.key-file=/etc/k;cryptsetup luksFormat --type luks2 --batch-mode --key-file /etc/k /dev/vg/v;cryptsetup open --type luks --key-file /etc/k /dev/vg/v vg-v-crypt
          lvm volume unlock vg/sealed --key-file /etc/k         | cryptsetup open --type luks --key-file /etc/k /dev/vg/sealed vg-sealed-crypt;lvchange --addtag lumeo.key-file=/etc/k vg/sealed
          lvm volume lock vg/open                               | cryptsetup close vg-open-crypt
          volume resize vg/data +40M                        | lvextend -l 60 vg/data;resize2fs /dev/vg/data
          volume resize vg/logs 300M                        | lvextend -l 75 vg/logs;xfs_growfs /var/log
          volume resize vg/logs 300M --volume-only          | lvextend -l 75 vg/logs
          volume trim vg/mail                               | fstrim -v /mail
          volume rename vg/home house                       | lvrename vg home house
          volume set vg/data --add-tag x --add-tag y                | lvchange --addtag x --addtag y vg/data
          volume set vg/home-snap --remove-tag lumeo.policy=p   | lvchange --deltag lumeo.policy=p vg/home-snap
          lvm volume deactivate vg/home                         | lvchange -an vg/home
          volume delete vg/old                              | lvchange --addtag lumeo.trash-until=1772971200 --addtag lumeo.trash=old vg/old;lvrename vg old lumeo-trash-BRIEF-old
          volume delete vg/old --keep-for 1h30m             | lvchange --addtag lumeo.trash-until=1772371800
          lvm pool create vg p 400M --chunk-size 128K           | lvcreate -y --type thin-pool -l 100 --poolmetadatasize 4194304b -c 131072b -n p
          lvm pool create vg p 400M --data-device /dev/sda      | lvcreate -y --type thin-pool -l 100
          pool extend vg/pool --data +40M                   | lvextend -l 210 vg/pool
          pool extend vg/pool --metadata 32M                | lvextend --poolmetadatasize 33554432b vg/pool
          pool set vg/pool discard=no-passdown              | lvchange --discards nopassdown vg/pool
          pool set vg/pool error-if-no-space=true         | lvchange --errorwhenfull y vg/pool
          pool set vg/pool --auto-extend-at 70            | tee /etc/lvm/profile/lumeo-70-20.profile;lvchange --metadataprofile lumeo-70-20 vg/pool;lvchange --monitor y vg/pool
          pool set vg/pool --auto-extend-at 0                     | tee /etc/lvm/profile/lumeo-never.profile
          lvm group extend vg /dev/sdc                          | vgextend vg /dev/sdc
          snapshot rollback vg/home-snap | lvcreate -s -ky -pr -n home-before-restore-
          snapshot rollback vg/home-snap --safety before | lvcreate -s -ky -pr -n before
          snapshot rollback vg/home --to home-snap --no-safety | lvchange --addtag lumeo.origin=
          snapshot rollback vg/home@home-snap --consume --no-safety | lvconvert --merge -i 1 vg/home-snap
          """)
  void dryRunPrintsExactCommands(String line, String commands) throws IOException {
    var before = host.shape();
    var planned = lumeo.planned(line);
    var expected = List.of(commands.split(";", -1));
    assertThat(planned).hasSizeGreaterThanOrEqualTo(expected.size());
    for (int i = 0; i < expected.size(); i++) {
      assertThat(planned.get(i)).startsWith(expected.get(i));
    }
    assertThat(host.shape()).as("nothing is done").isEqualTo(before);
    assertThat(directory.resolve("state")).doesNotExist();
  }

  @Test
  void encryptionWantsAKeyAndAKeyEncryption() {
    lumeo.fails(2, "--key-file", "volume create vg/v 40M --encrypt");
    lumeo.fails(2, "--encrypt", "volume create vg/v 40M --key-file /etc/k");
    assertThat(lumeo.ok("system show"))
        .containsPattern("vg/sealed .* encrypted, locked ")
        .containsPattern("vg/open .* nothing, encrypted ");
  }

  @Test
  void textPlanShowsPreconditionsCommandsAndUndo() {
    assertThat(lumeo.ok("volume rename vg/home house --dry-run"))
        .matches(
            "(?s)plan [0-9A-Z]{26} for local\n.*steps:\n  1\\. .*lvm lvrename .* vg home house\n"
                + ".*undone by: lvm lvrename .* vg house home\nafterwards:\n  .*house.*");
    assertThat(lumeo.ok("volume rename vg/home home --dry-run")).startsWith("nothing to do: ");
  }

  @Test
  void whatWasDoneIsTold() throws IOException {
    assertThat(lumeo.ok("volume resize vg/data +40M"))
        .isEqualTo(
            """
            vg/data: 200 MiB → 240 MiB
            vg: 10 extents (40 MiB) will be allocated
            the file system fills the volume
            vg: 10 extents (40 MiB) less free than before
            """);
    assertThat(lumeo.ok("volume resize vg/data 240M"))
        .isEqualTo("nothing to do: vg/data already has this size\n");
    assertThat(lumeo.fields("volume rename vg/home house"))
        .containsEntry("result", "done")
        .containsEntry("pending", List.of());
    assertThat(lumeo.ok("lvm volume deactivate vg/house --output yaml")).contains("result: done");
  }

  @Test
  void aPoolTooFullForASafetySnapshotNamesTheWayWithout() {
    host.fill("pool", "100.00");
    lumeo.fails(12, "or roll back with --no-safety", "snapshot rollback vg/home-snap --yes");
    lumeo.ok("snapshot rollback vg/home-snap --yes --no-safety --consume");
  }

  @Test
  void deferredMergeReportsReason() {
    host.thin("mail-snap", "pool", 100).tagged("lumeo.managed").of("mail");
    assertThat(lumeo.ok("snapshot rollback vg/mail-snap --yes --safety mail-before-mail-snap"))
        .contains("pending: the merge into vg/mail waits until vg/mail is not in use");
    assertThat(host.find("mail-before-mail-snap")).isPresent();
  }

  @Test
  void classicSnapshotStoreIsExtendedFromCurrentSize() throws IOException {
    host.classic("snap", "data", 11);
    assertThat(lumeo.planned("lvm snapshot extend vg/snap +20M"))
        .containsExactly("lvextend -l 16 vg/snap");
    lumeo.fails(
        3, "vg/data on local is a volume, not a snapshot", "lvm snapshot extend vg/data +20M");
  }

  @Test
  void removalUsesTrash() throws IOException {
    lumeo.fails(2, "use --yes", "volume delete vg/old --now");
    var declined = lumeo.answering("n", "volume", "delete", "vg/old", "--now");
    assertThat(declined.exitCode()).isEqualTo(1);
    assertThat(declined.err()).contains("Continue? [y/N] ").contains("nothing was changed");

    lumeo.ok("volume delete vg/old --yes --keep-for 1d");
    assertThat(lumeo.ok("trash list"))
        .contains("UNTIL")
        .containsPattern("vg/old +volume +40 MiB +40 MiB +40 MiB +- +2026-03-02T12:00:00Z");
    lumeo.ok("trash restore vg/old");
    assertThat(host.named("old").name()).isEqualTo("old");

    lumeo.ok("volume delete vg/old --yes --keep-for 1d");
    lumeo.fails(2, "use --yes", "trash purge vg/old");
    lumeo.now = lumeo.now.plus(Duration.ofDays(2));
    lumeo.ok("trash purge vg/old --yes");
    assertThat(lumeo.json("trash list")).isEqualTo(List.of());
    assertThat(host.find("old")).isEmpty();
  }

  @Test
  void waitsForBusyVolumeOnRequest() throws IOException {
    var mail = host.named("mail");
    lumeo.fails(7, "in use", "lvm volume deactivate vg/mail");
    lookingAt(
            look -> {
              if (look == 3) {
                mail.unmounted();
              }
            })
        .ok("lvm volume deactivate vg/mail --wait 1m");
  }

  /// Another process opens the volume while the prompt is displayed.
  @Test
  void waitingUserIsPromptedOnce() throws IOException {
    var old = host.named("old");
    var removed =
        lookingAt(
                look -> {
                  if (look == 2) {
                    old.with("ext4", "/old");
                  } else if (look == 3) {
                    old.unmounted();
                  }
                })
            .answering("y", "volume", "delete", "vg/old", "--now", "--wait", "1m");
    assertThat(removed.err()).containsOnlyOnce("Continue?");
    assertThat(removed.exitCode()).isZero();
  }

  /// Returns a fixture that invokes the callback on every full scan of the host.
  private HostFixture lookingAt(IntConsumer happens) {
    var looks = new AtomicInteger();
    return new HostFixture(
        directory,
        new CommandRunner() {
          @Override
          public String host() {
            return host.host();
          }

          @Override
          public CommandResult run(HostCommand command)
              throws HostCommandException, InterruptedException {
            if (command.arguments().contains("fullreport")) {
              happens.accept(looks.incrementAndGet());
            }
            return host.run(command);
          }
        });
  }

  @Test
  void timedOutPlanStopsBetweenSteps() throws IOException {
    var before = host.shape();
    lumeo.fails(9, "timed out", "volume resize vg/data +40M --timeout 0s");
    assertThat(host.shape()).isEqualTo(before);
  }

  @Test
  void trashEntriesWithSameNameAreDistinguished() throws IOException {
    lumeo.ok("volume delete vg/old --yes");
    host.thick("old", 10).tagged("lumeo.managed");
    lumeo.ok("volume delete vg/old --yes");
    lumeo.fails(4, "specify one of: vg/lumeo-trash-", "trash restore vg/old");
    var items = (List<?>) lumeo.json("trash list");
    lumeo.ok("trash restore " + ((Map<?, ?>) items.getLast()).get("address"));
    assertThat(host.find("old")).isPresent();
  }

  @Test
  void volumeGroupMetadataIsRestoredOnlyWhenSafe() {
    host.withBackup(directory.resolve("state/vgcfg/b.vg").toString());
    lumeo.fails(4, "thin pool", "lvm group restore vg --backup b.vg --yes");
    lumeo.fails(2, "--backup", "lvm group restore vg");
  }

  @Test
  void aRepairAsksFirst() {
    lumeo.fails(4, "active", "lvm pool repair vg/pool --yes");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          3  | volume vg/nothing does not exist on local | volume trim vg/nothing
          3  | did you mean data?                     | volume trim dat
          3  | on local is a pool, not a volume       | volume resize vg/pool +1G
          3  | volume group other does not exist         | lvm group extend other /dev/sdc
          3  | thin pool vg does not exist               | pool extend vg --data 1G
          4  | LVM reserves                           | volume rename vg/home snapshot1
          4  | is reserved by Lumeo                   | volume set vg/data --add-tag lumeo.managed
          4  | was not created by Lumeo               | volume delete vg/data --yes
          12 | free                                   | volume create vg/v 1T
          2  | 1% to 100%                             | snapshot create vg/data s --store 200%
          2  | is not a size                          | snapshot create vg/data s --store much
          2  | give --data or --metadata              | pool extend vg/pool
          4  | specify one of: vg, vg/pool | volume create v 1G
          2  | one of passdown, nopassdown         | pool set vg/pool discard=all
          2  | is not a duration                      | volume delete vg/old --keep-for long
          2  | unknown command 'snapsot'          | lvm snapsot create vg/data s
          """)
  void invalidRequestGivesOneLineError(int exitCode, String message, String line) {
    var before = host.shape();
    lumeo.fails(exitCode, message, line);
    assertThat(host.shape()).isEqualTo(before);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "vg/$(reboot)",
        "vg/`id`",
        "-rf",
        "vg/a b",
        "vg/..",
        "vg/x;reboot",
        "vg/\u001b[31m",
        "vg/é"
      })
  void hostileNamesReachNoCommand(String name) {
    var before = host.shape();
    var found = lumeo.run("volume", "trim", "--", name);
    assertThat(found.exitCode()).isEqualTo(3);
    assertThat(found.err().lines()).hasSize(1);
    assertThat(found.err()).doesNotContain("\u001b");
    var renamed = lumeo.run("volume", "rename", "--", "vg/home", name);
    assertThat(renamed.exitCode()).isEqualTo(4);
    assertThat(renamed.err()).doesNotContain("\u001b");
    assertThat(host.shape()).isEqualTo(before);
  }

  @Test
  void namesFromHostCannotInjectTerminalEscapes() {
    host.thick("evil", 10).tagged("\u001b]0;owned\u0007");
    assertThat(lumeo.ok("system show")).contains("?]0;owned?").doesNotContain("\u001b");
    assertThat(lumeo.ok("system show --output json")).doesNotContain("\u001b");
    assertThat(lumeo.ok("system show --output yaml")).doesNotContain("\u001b");
  }

  @Test
  void aHostIsShown() throws IOException {
    host.classic("snap", "data", 11);
    assertThat(lumeo.ok("system show --devices"))
        .containsPattern("vg +volume-group +7.81 GiB")
        .containsPattern("vg/pool +thin-pool +800 MiB +720 MiB +10.0 +10.0")
        .containsPattern("vg/home-snap +thin-snapshot +400 MiB +\\S+ +home")
        .containsPattern("vg/data +thick +200 MiB +- +- +ext4 at /srv")
        .containsPattern("/dev/sda +vg ");
    assertThat(lumeo.fields("system show"))
        .containsKeys("system", "takenAt", "pools", "volumes", "devices", "warnings");
    assertThat(lumeo.ok("system usage")).contains("NAME");
    lumeo.fails(3, "no usage data for vg/data", "system usage vg/data");
  }

  @Test
  void theHostIsFoundByTheConfigurationOrBySsh() throws IOException {
    lumeo.ok("system show --system root@db1");
    lumeo.ok("system show --system db2 --sudo");
    assertThat(lumeo.connections).containsExactly("root@db1", "sudo db2");
    Files.writeString(
        directory.resolve("lumeo.yaml"),
        """
        state: %s
        audit:
          file: %s
        hosts:
          - name: here
            kind: lvm
            sudo: false
          - name: database
            kind: lvm
            ssh: root@db1
            sudo: true
          - name: images
            kind: pool
            directory: /srv/images
        """
            .formatted(directory.resolve("elsewhere"), directory.resolve("audit.jsonl")));
    lumeo.connections.clear();
    assertThat(lumeo.ok("volume rename vg/home house --dry-run")).contains(" for here\n");
    assertThat(lumeo.ok("volume rename vg/home house --dry-run --system root@db1"))
        .contains(" for database\n");
    lumeo.ok("volume rename vg/home house --system database");
    assertThat(lumeo.connections).containsExactly("local", "sudo root@db1", "sudo root@db1");
    assertThat(directory.resolve("elsewhere/plans/database/ended")).isDirectory();
    lumeo.connections.clear();
    for (var destination : List.of("admin@db1", "admin@database", "db1")) {
      assertThat(lumeo.ok("volume rename vg/house home --dry-run --system " + destination))
          .as("the same plans and locks, whoever logs in")
          .contains(" for database\n");
    }
    assertThat(lumeo.connections).containsExactly("admin@db1", "admin@db1", "db1");
    lumeo.fails(3, "no pool found in /srv/images", "system show --system images");
    assertThat(lumeo.ok("volume rename vg/house home --dry-run --config none"))
        .contains(" for local\n");

    Files.writeString(directory.resolve("lumeo.yaml"), "hots: []\n");
    lumeo.fails(2, "lumeo.yaml:1:1", "system show");
    lumeo.environment.put("LUMEO_CONFIG", "none");
    lumeo.environment.put("LUMEO_STATE", directory.resolve("mine").toString());
    lumeo.ok("volume rename vg/house home");
    assertThat(directory.resolve("mine/plans/local/ended")).isDirectory();
  }

  @Test
  void destinationsHaveNamesOfTheirOwn() throws IOException {
    var names = new java.util.HashSet<Object>();
    for (var destination : List.of("db1", "root@db1", "root_40db1", "ssh://root@db1:22", "../x")) {
      var plan =
          (Map<?, ?>) lumeo.json("volume rename vg/home house --dry-run --system " + destination);
      names.add(plan.get("host"));
      assertThat(String.valueOf(plan.get("host"))).matches("ssh-[A-Za-z0-9._-]+");
    }
    assertThat(names).hasSize(5);
  }

  @Test
  void partialPlanIsListedResumedOrRolledBack() throws IOException {
    breakBefore("resize2fs", "volume resize vg/data +40M");
    var half = (Map<?, ?>) ((List<?>) lumeo.json("plan list")).getFirst();
    var id = String.valueOf(half.get("id"));
    assertThat(lumeo.ok("plan list"))
        .containsPattern(
            id + " +extend-volume +2026-03-01T12:00:00Z +\\d/4 +vg/data: 200 MiB → 240");
    assertThat(lumeo.ok("plan show " + id)).contains("lvextend").contains("of 4 steps are known");
    lumeo.fails(4, "cannot be rolled back", "plan undo --yes " + id);
    lumeo.fails(2, "use --yes", "plan undo " + id);
    assertThat(lumeo.ok("plan finish --dry-run " + id)).contains("resize2fs /dev/vg/data");
    assertThat(lumeo.ok("plan finish " + id)).contains("the file system fills the volume");
    assertThat(lumeo.json("plan list")).isEqualTo(List.of());
    lumeo.fails(3, "unfinished plan " + id, "plan finish " + id);

    breakBefore("old, lumeo-trash-", "volume delete vg/old --yes");
    id = String.valueOf(((Map<?, ?>) ((List<?>) lumeo.json("plan list")).getFirst()).get("id"));
    assertThat(lumeo.ok("plan undo --dry-run " + id)).contains("undone by");
    assertThat(lumeo.ok("plan undo --yes " + id))
        .isEqualTo("plan %s has ended: the plan was rolled back\n".formatted(id));
    assertThat(host.shape()).doesNotContain("lumeo.trash");
  }

  /// Simulates a crash just before the given command.
  private void breakBefore(String word, String line) {
    host.beforeEachChange(arguments -> {
      if (arguments.toString().contains(word)) {
        throw new SimulatedHost.SimulatedCrash();
      }
    });
    try {
      lumeo.run(line.split(" ", -1));
    } catch (SimulatedHost.SimulatedCrash thatIsWanted) {
      assertThat(thatIsWanted).isNotNull();
    }
    host.beforeEachChange(arguments -> {});
  }

  /// Simulates an agent that modifies the volume group after each of the first `changes` reports.
  private CommandRunner besideAnAgent(int changes) {
    var left = new AtomicInteger(changes);
    return new CommandRunner() {
      @Override
      public String host() {
        return host.host();
      }

      @Override
      public CommandResult run(HostCommand command)
          throws HostCommandException, InterruptedException {
        var result = host.run(command);
        if (command.arguments().contains("fullreport") && left.getAndDecrement() > 0) {
          host.run(
              HostCommand.of(LvmCommandBuilder.of("lvchange", "--addtag", "agent", "vg/logs")));
        }
        return result;
      }
    };
  }

  @Test
  void changeIsReplannedAfterConcurrentAgentChange() {
    var once = new HostFixture(directory, besideAnAgent(1));
    assertThat(once.ok("volume set vg/data --add-tag mine")).contains("vg/data");
    assertThat(host.shape()).contains("mine");
    new HostFixture(directory, besideAnAgent(99))
        .fails(7, "plan again", "volume set vg/data --add-tag never");
  }

  @Test
  void confirmedPlanIsNotReplanned() {
    new HostFixture(directory, besideAnAgent(1))
        .fails(7, "plan again", "volume delete vg/old --now --yes");
    assertThat(host.shape()).contains("old").doesNotContain("lumeo-trash");
  }

  @Test
  void interruptedPlanRollsBack() throws IOException {
    host.beforeEachChange(arguments -> lumeo.stopped = true);
    lumeo.fails(1, "was stopped before it could", "volume delete vg/old --yes");
    host.beforeEachChange(arguments -> {});
    assertThat(host.shape()).doesNotContain("lumeo.trash");
    assertThat(lumeo.json("plan list")).isEqualTo(List.of());
  }

  @Test
  void progressIsShownOnlyInteractively() {
    var shown = lumeo.answering("y", "volume", "rename", "vg/home", "house");
    assertThat(shown.err()).contains("\r", " %").endsWith("\r\u001b[K");
    var structured = lumeo.answering("y", "volume", "rename", "vg/house", "home", "-o", "json");
    assertThat(structured.err()).isEmpty();
  }

  /// A host that rejects non-root users with the given error.
  private record Closed(String complaint) implements CommandRunner {
    @Override
    public String host() {
      return "this host";
    }

    @Override
    public CommandResult run(HostCommand command) throws HostCommandException {
      if (complaint.startsWith("sudo")) {
        throw new HostCommandException.NotStarted(complaint);
      }
      return new CommandResult(5, "{\"report\": []}", complaint, Duration.ZERO, false);
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "/run/lock/lvm/P_global:aux: open failed: Permission denied",
        "sudo: a password is required"
      })
  void nonRootUserGetsErrorAndExitCode(String complaint) {
    for (var line : List.of("system show", "volume create vg/new 1G")) {
      new HostFixture(directory, new Closed(complaint)).fails(8, "run as root", line);
    }
  }

  @ParameterizedTest
  @CsvSource({
    "UNREACHABLE,15,does not answer",
    "FAILS,5,Something is wrong",
    "HANGS,9,did not end in time",
    "NOT_STARTED,5,could not be started"
  })
  void aHostInFaultHasItsExitCode(SimulatedHost.InjectedFault fault, int exitCode, String message) {
    host.inject(fault, 0);
    lumeo.fails(exitCode, message, "system show");
  }
}
