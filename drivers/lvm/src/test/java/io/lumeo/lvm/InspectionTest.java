package io.lumeo.lvm;

import static io.lumeo.storage.content.SnapshotInspectionReport.Verdict.FAILED;
import static io.lumeo.storage.content.SnapshotInspectionReport.Verdict.NOT_VERIFIABLE;
import static io.lumeo.storage.content.SnapshotInspectionReport.Verdict.PASSED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import io.lumeo.block.StorageException;
import io.lumeo.commands.CommandResult;
import io.lumeo.commands.CommandRunner;
import io.lumeo.commands.HostCommand;
import io.lumeo.commands.HostCommandException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.filesystem.MountSandbox;
import io.lumeo.storage.content.SnapshotInspectionReport;
import io.lumeo.storage.content.SnapshotInspectionReport.CheckOutcome;
import io.lumeo.storage.content.SnapshotInspectionReport.Verdict;
import io.lumeo.storage.content.SnapshotInspectionRequest;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.PlanId;
import io.lumeo.storage.plan.UnfinishedPlan;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Tests the commands, results and cleanup of inspections.
class InspectionTest {
  private static final Instant NOW = Instant.parse("2026-03-01T12:00:00Z");

  @TempDir Path directory;
  private final SimulatedHost host = new SimulatedHost();
  private final FakeFileHost inside = new FakeFileHost(host);

  private LvmStorageSystem system() {
    return new LvmStorageSystem(
        "host",
        inside,
        directory,
        LvmDriverConfig.defaults(),
        InstantSource.fixed(NOW),
        new Random(3));
  }

  private static SnapshotInspectionRequest request(String snapshot, @Nullable Path copyTo) {
    return new SnapshotInspectionRequest(
        snapshot,
        true,
        List.of("etc/there", "/etc/missing", "a/../b", "leads/out"),
        Map.of("/etc/there", "AB12", "etc/other", "ffff"),
        copyTo == null ? List.of() : List.of("etc/there", "etc/exists"),
        copyTo);
  }

  @Test
  void inspectsAThinSnapshotThroughATemporaryClone() throws StorageException {
    var snapshot = thinSnapshot("ext4");
    inside.exists("/restore/exists");
    var found =
        system()
            .data()
            .inspect(request(snapshot.uuid, Path.of("/restore")), ProgressMonitor.none());
    assertThat(found.checks())
        .extracting(CheckOutcome::check, CheckOutcome::passed)
        .containsExactly(
            tuple("check the file system", true),
            tuple("find etc/there", true),
            tuple("find /etc/missing", false),
            tuple("find a/../b", false),
            tuple("find leads/out", false),
            tuple("checksum of /etc/there", true),
            tuple("checksum of etc/other", false),
            tuple("copy etc/there", true),
            tuple("copy etc/exists", false));
    assertThat(found.passed()).isFalse();
    assertThat(found.copied()).containsExactly("/restore/there");
    nothingIsLeft();
    assertThat(inside.lines("sh ext4"))
        .allMatch(line -> line.startsWith("unshare --mount "))
        .anyMatch(line -> line.contains("nosymfollow,errors=remount-ro /dev/vg/lumeo-verify-"))
        .anyMatch(line -> line.contains("nosymfollow,errors=remount-ro,ro /dev/vg/lumeo-verify-"));
  }

  @Test
  void linksAreResolvedInsideAndOnlyRegularFilesAreRead() throws StorageException {
    var checksums = new TreeMap<String, String>();
    Stream.of("absolute", "device", "loop", "out", "rotten", "up/other")
        .forEach(name -> checksums.put("leads/" + name, "ab12"));
    var request =
        new SnapshotInspectionRequest(
            thinSnapshot("ext4").uuid,
            false,
            List.of(),
            checksums,
            List.of("leads/device"),
            directory);
    assertThat(system().data().inspect(request, ProgressMonitor.none()).checks())
        .extracting(CheckOutcome::detail)
        .containsExactly(
            "ab12",
            "not a regular file",
            "file not found",
            "file not found",
            "cannot read the file",
            "ab12",
            "not a regular file or directory");
    assertThat(inside.lines("sha256sum").getFirst())
        .endsWith("-- ./etc/there ./leads/rotten ./etc/other");
  }

  @ParameterizedTest
  @CsvSource({
    "etc, 0, not a regular file",
    "leads/device, 0, not a regular file",
    "leads/out, 0, file not found",
    "etc/../etc/there, 0, the path must not contain '..'",
    "etc/there, 268435457, the file is larger than 256 MiB",
    "etc/there, 5, only 0 of its 5 bytes could be copied"
  })
  void onlyCompleteRegularFileOfBoundedSizeIsDownloaded(String path, String size, String problem)
      throws IOException {
    inside.answer("stat -c %s", new CommandResult(0, size + "\n", "", Duration.ZERO, false));
    inside.answer("head -c", new CommandResult(0, "", "", Duration.ZERO, false));
    var target = Files.createFile(directory.resolve("download"));
    var request =
        new SnapshotInspectionRequest(
                thinSnapshot("ext4").uuid, false, List.of(), Map.of(), List.of(path), null)
            .withDownloadTo(target);
    var found = system().data().inspect(request, ProgressMonitor.none());
    assertThat(found.checks()).extracting(CheckOutcome::detail).containsExactly(problem);
    assertThat(found.copied()).isEmpty();
    nothingIsLeft();
  }

  @Test
  void eachPartitionIsCheckedAndAFileThatIsInSeveralMustNameOne() throws StorageException {
    var found = inspectDisk("vfat", "ext4", "xfs", "swap");
    assertThat(found.checks())
        .extracting(CheckOutcome::check, CheckOutcome::verdict)
        .containsExactly(
            tuple("partition 1: check the file system", NOT_VERIFIABLE),
            tuple("partition 2: check the file system", PASSED),
            tuple("partition 3: check the file system", PASSED),
            tuple("partition 4: check the file system", NOT_VERIFIABLE),
            tuple("find /missing", FAILED),
            tuple("copy /etc/there", FAILED),
            tuple("copy 2:/etc/other", PASSED));
    assertThat(found.checksWith(FAILED).getLast().detail())
        .endsWith("2:/etc/there or 3:/etc/there");
    nothingIsLeft();
  }

  @Test
  void aFileIsNotMissingIfAPartitionIsUnreadable() throws StorageException {
    var found = inspectDisk("vfat", "ext4", "LVM2_member");
    assertThat(found.verdict()).isEqualTo(PASSED);
    assertThat(found.checks())
        .contains(
            new CheckOutcome(
                "find /missing",
                NOT_VERIFIABLE,
                "partition 3: it contains LVM2_member, which Lumeo cannot inspect"));
  }

  /// Inspects a disk with partitions of these types; the first is the EFI partition.
  private SnapshotInspectionReport inspectDisk(String... types) throws StorageException {
    var snapshot = thinSnapshot("ext4");
    inside.partitions = List.of(types);
    var files = List.of("/etc/there", "2:/etc/other");
    return system()
        .data()
        .inspect(
            new SnapshotInspectionRequest(
                snapshot.uuid, true, List.of("/missing"), Map.of(), files, directory),
            ProgressMonitor.none());
  }

  @ParameterizedTest
  @CsvSource({
    "NOT_VERIFIABLE, ext4, e2fsck, 12, /dev/vg/a has unsupported feature(s): FEATURE_C12",
    "NOT_VERIFIABLE, xfs, xfs_repair, 127, sh: 1: exec: xfs_repair: not found",
    "NOT_VERIFIABLE, xfs, mount -t xfs, 32, mount: unknown filesystem type",
    "NOT_VERIFIABLE, ext4, mount -t ext4, 1, unshare: unshare failed: Operation not permitted",
    "NOT_VERIFIABLE, '', e2fsck, 8, Bad magic number in super-block",
    "FAILED, '', e2fsck, 4, Pass 1: Checking inodes",
    "FAILED, ext4, mount -t ext4, 32, mount: Structure needs cleaning"
  })
  void distinguishesDamageFromHostLimitations(
      Verdict verdict, String type, String command, int exit, String output)
      throws StorageException {
    var request =
        new SnapshotInspectionRequest(
            thinSnapshot(type).uuid, true, List.of(), Map.of(), List.of(), null);
    inside.answer(command, new CommandResult(exit, output, output, Duration.ZERO, false));
    assertThat(system().data().inspect(request, ProgressMonitor.none()).verdict())
        .isEqualTo(verdict);
  }

  @ParameterizedTest
  @CsvSource({
    "NOT_VERIFIABLE, 0, Pass 5: Checking group summary information",
    "FAILED, 0, Warning: skipping journal recovery",
    "FAILED, 4, Filesystem still has errors"
  })
  void aMountFailureIsDamageUnlessTheCheckerPasses(Verdict verdict, int exit, String output)
      throws StorageException {
    var request =
        new SnapshotInspectionRequest(
            thinSnapshot("ext4").uuid, true, List.of(), Map.of(), List.of(), null);
    inside.answer(
        "mount -t ext4",
        new CommandResult(32, "", "mount: wrong fs type, bad option", Duration.ZERO, false));
    inside.answer("e2fsck", new CommandResult(exit, output, "", Duration.ZERO, false));
    assertThat(system().data().inspect(request, ProgressMonitor.none()).verdict())
        .isEqualTo(verdict);
  }

  private SimulatedHost.LogicalVolume thinSnapshot(String type) {
    host.pool("pool", 200);
    host.thin("home", "pool", 10).with(type, "/home");
    var snapshot = host.thin("snap", "pool", 10).with(type, "");
    snapshot.origin = "home";
    return snapshot;
  }

  private void nothingIsLeft() throws StorageException {
    assertThat(host.volumes.values()).noneMatch(lv -> lv.name.startsWith("lumeo-verify-"));
    assertThat(system().recovery().unfinishedPlans()).isEmpty();

    assertThat(inside.lines("rmdir ")).isNotEmpty();
  }

  @Test
  void mountsXfsDespiteADuplicateUuid() throws StorageException {
    var found =
        system()
            .data()
            .inspect(
                new SnapshotInspectionRequest(
                    thinSnapshot("xfs").uuid,
                    true,
                    List.of("etc/there"),
                    Map.of(),
                    List.of(),
                    null),
                ProgressMonitor.none());
    assertThat(found.passed()).isTrue();
    assertThat(inside.lines("sh xfs")).isNotEmpty().allMatch(line -> line.contains("nouuid"));
    assertThat(inside.lines("xfs_repair -n /dev/vg/lumeo-verify-")).hasSize(1);
    nothingIsLeft();
  }

  @Test
  void nothingIsWrittenToAClassicSnapshot() throws StorageException {
    host.thick("data", 10).with("xfs", "/data");
    var snapshot = host.classic("snap", "data", 3).with("xfs", "");
    inside.answer(
        "xfs_repair",
        new CommandResult(
            1, "", "ALERT: valuable metadata changes in a log", Duration.ZERO, false));
    var found =
        system()
            .data()
            .inspect(
                new SnapshotInspectionRequest(
                    snapshot.uuid, true, List.of("etc/there"), Map.of(), List.of(), null),
                ProgressMonitor.none());
    assertThat(found.passed()).isTrue();
    assertThat(found.checks().getFirst().detail()).contains("the log was not replayed");
    assertThat(inside.lines("sh xfs"))
        .isNotEmpty()
        .allMatch(line -> line.contains("nouuid,norecovery,ro /dev/vg/snap"));
    assertThat(host.changes).isEmpty();
  }

  @Test
  void damageIsFound() throws StorageException {
    var snapshot = thinSnapshot("ext4");
    inside.answer("e2fsck", new CommandResult(4, "", "bad block", Duration.ZERO, false));
    var found = system().data().inspect(request(snapshot.uuid, null), ProgressMonitor.none());
    assertThat(found.checks().getFirst())
        .isEqualTo(
            new CheckOutcome(
                "check the file system", false, "e2fsck exited with status 4: bad block"));
  }

  @Test
  void unmountableOrUnknownContentDoesNotPass() throws StorageException {
    var snapshot = thinSnapshot("ext4");
    inside.answer(
        "mount -t ext4", new CommandResult(32, "", "bad superblock", Duration.ZERO, false));
    assertThat(
            system().data().inspect(request(snapshot.uuid, null), ProgressMonitor.none()).checks())
        .allMatch(finding -> !finding.passed());
    snapshot.content = "btrfs";
    var unknown = system().data().inspect(request(snapshot.uuid, null), ProgressMonitor.none());
    assertThat(unknown.passed()).isFalse();
    assertThat(unknown.checksWith(FAILED))
        .extracting(CheckOutcome::check)
        .containsExactly("find a/../b");
    nothingIsLeft();
  }

  @Test
  void aCloneThatAKilledInspectionLeftIsReportedAndRemoved() throws StorageException {
    var snapshot = thinSnapshot("ext4");
    inside.dieAt("e2fsck");
    var first = system();
    assertThatThrownBy(
            () -> first.data().inspect(request(snapshot.uuid, null), ProgressMonitor.none()))
        .isInstanceOf(SimulatedHost.SimulatedCrash.class);
    // Recreate the clone, as if the process had been killed before cleanup.
    var clone =
        host.thin("lumeo-verify-left", "pool", 10)
            .tagged(
                VolumeTags.MANAGED,
                VolumeTags.VERIFY,
                VolumeTags.planTag(PlanId.generate(NOW.minusSeconds(60), new Random(9))));
    // The clone stays open until the inspection's leftovers are removed.
    clone.open = true;
    inside.whenItRuns("rmdir", () -> clone.open = false);
    var second = system();
    var left = second.recovery().unfinishedPlans();
    assertThat(left).hasSize(1);
    assertThat(second.recovery().unfinishedPlans(second.inventory())).hasSize(1);
    assertThat(second.recovery().resume(left.getFirst(), ProgressMonitor.none()).volumes())
        .hasSize(1);
    assertThat(host.find("lumeo-verify-left")).isEmpty();
    nothingIsLeft();
  }

  /// An agent probes all volumes of a host, including this one.
  @Test
  void removesABrieflyOpenClone() throws StorageException {
    var snapshot = thinSnapshot("ext4");
    inside.whenItRuns(
        "rmdir",
        () -> {
          inspected().open = true;
          inside.whenItRuns("dmsetup", () -> inspected().open = false);
        });
    var request =
        new SnapshotInspectionRequest(
            snapshot.uuid, true, List.of("etc/there"), Map.of(), List.of(), null);
    assertThat(system().data().inspect(request, ProgressMonitor.none()).passed()).isTrue();
    nothingIsLeft();
  }

  private SimulatedHost.LogicalVolume inspected() {
    return host.volumes.values().stream()
        .filter(lv -> lv.name.startsWith("lumeo-verify-"))
        .findFirst()
        .orElseThrow();
  }

  @Test
  void theCloneOfARunningInspectionIsNotALeftover() throws StorageException {
    var snapshot = thinSnapshot("ext4");
    var left = new ArrayList<UnfinishedPlan>();
    inside.whenItRuns("e2fsck", () -> left.addAll(system().recovery().unfinishedPlans()));
    system().data().inspect(request(snapshot.uuid, null), ProgressMonitor.none());
    assertThat(inside.lines("e2fsck")).isNotEmpty();
    assertThat(left).isEmpty();
    assertThat(directory.resolve("locks/host").toFile().list())
        .containsExactly(SimulatedHost.GROUP_UUID + ".lock");
  }

  @Test
  void rejectsANonSnapshot() {
    var data = host.thick("data", 10).with("ext4", "/data");
    assertThatThrownBy(
            () -> system().data().inspect(request(data.uuid, null), ProgressMonitor.none()))
        .isInstanceOf(StorageException.Unsupported.class);
    assertThatThrownBy(
            () -> system().data().inspect(request("nothing", null), ProgressMonitor.none()))
        .isInstanceOf(StorageException.NotFound.class);
    var overflowed = host.classic("snap", "data", 3);
    overflowed.invalid = true;
    assertThatThrownBy(
            () -> system().data().inspect(request(overflowed.uuid, null), ProgressMonitor.none()))
        .isInstanceOf(StorageException.Refused.class);
  }

  /// A host with a few files in every file system.
  private static final class FakeFileHost implements CommandRunner {
    /// The letter of each one's type, then the target of a link.
    private static final Map<String, String> FILES =
        Map.ofEntries(
            Map.entry("./etc", "d"),
            Map.entry("./etc/there", "f"),
            Map.entry("./etc/other", "f"),
            Map.entry("./etc/exists", "f"),
            Map.entry("./leads", "d"),
            Map.entry("./leads/out", "l/etc/shadow"),
            Map.entry("./leads/absolute", "l/etc/there"),
            Map.entry("./leads/up", "l../../../etc"),
            Map.entry("./leads/loop", "lloop"),
            Map.entry("./leads/device", "b"),
            Map.entry("./leads/rotten", "f"));

    private final CommandRunner commands;
    private final List<String> ran = new ArrayList<>();
    private final List<String> existing = new ArrayList<>();
    private final Map<String, CommandResult> answers = new TreeMap<>();
    private final Map<String, ConcurrentAction> meanwhile = new TreeMap<>();
    private String deadly = "never";
    private List<String> partitions = List.of();

    /// An action that runs concurrently with a program.
    private interface ConcurrentAction {
      void run() throws StorageException;
    }

    FakeFileHost(CommandRunner commands) {
      this.commands = commands;
    }

    void exists(String path) {
      existing.add(path);
    }

    void answer(String beginning, CommandResult result) {
      answers.put(beginning, result);
    }

    void whenItRuns(String program, ConcurrentAction what) {
      meanwhile.put(program, what);
    }

    void dieAt(String word) {
      deadly = word;
    }

    List<String> lines(String part) {
      return ran.stream().filter(line -> line.contains(part)).toList();
    }

    @Override
    public String host() {
      return commands.host();
    }

    @Override
    public CommandResult run(HostCommand command)
        throws HostCommandException, InterruptedException {
      var a = command.arguments();
      ran.add(String.join(" ", a));
      int mount = a.indexOf(MountSandbox.MOUNT_SCRIPT);
      int script = Math.max(mount, a.indexOf(MountSandbox.RANGE_SCRIPT));
      var inside = script < 0 ? a : a.subList(script + 6, a.size());
      var mounting = mount < 0 ? "" : "mount -t " + a.get(mount + 2);
      var line = String.join(" ", inside);
      if (line.contains(deadly)) {
        throw new SimulatedHost.SimulatedCrash();
      }
      var other = meanwhile.remove(inside.getFirst());
      if (other != null) {
        try {
          other.run();
        } catch (StorageException e) {
          throw new AssertionError(e);
        }
      }
      for (var answer : answers.entrySet()) {
        if (line.startsWith(answer.getKey()) || mounting.equals(answer.getKey())) {
          return answer.getValue();
        }
      }
      var usual = commands.run(command); // which fails if the helper would not run it
      var path = inside.getLast();
      var files = inside.stream().filter(FILES::containsKey);
      return switch (inside.getFirst()) {
        case "find" -> mount < 0 ? usual : output(files.map(FakeFileHost::entry));
        case "sha256sum" ->
            output(files.filter(file -> !file.endsWith("rotten")).map("ab12  %s\n"::formatted));
        case "test" -> exit(inside.contains("-d") || existing.contains(path) ? 0 : 1);
        case "blkid" -> partitions.isEmpty() ? usual : probe(inside);
        case "partx" ->
            output(
                IntStream.rangeClosed(1, partitions.size())
                    .mapToObj(n -> "%d %d 1 %s\n".formatted(n, n, n == 1 ? "0xef" : "0x83")));
        default -> usual;
      };
    }

    private static String entry(String path) {
      var file = FILES.getOrDefault(path, "");
      return "%s\0%s\0%s\0".formatted(path, file.charAt(0), file.substring(1));
    }

    /// Each partition is the one sector with its number.
    private CommandResult probe(List<String> blkid) {
      int offset = blkid.indexOf("-O");
      var type =
          offset < 0
              ? "PTTYPE=dos"
              : "TYPE=" + partitions.get(Integer.parseInt(blkid.get(offset + 1)) / 512 - 1);
      return output(Stream.of("DEVNAME=", blkid.getLast(), "\n", type));
    }

    private static CommandResult output(Stream<String> parts) {
      return new CommandResult(0, parts.collect(Collectors.joining()), "", Duration.ZERO, false);
    }

    private static CommandResult exit(int status) {
      return new CommandResult(status, "", "", Duration.ZERO, false);
    }
  }
}
