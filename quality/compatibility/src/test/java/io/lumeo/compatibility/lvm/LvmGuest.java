package io.lumeo.compatibility.lvm;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.alerts.BuiltInAlertRules;
import io.lumeo.block.FileDevice;
import io.lumeo.block.StorageException;
import io.lumeo.commands.CommandRunner;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.lvm.LvmDriverConfig;
import io.lumeo.lvm.LvmStorageSystem;
import io.lumeo.reports.doctor.HealthCheckReport;
import io.lumeo.reports.doctor.HealthChecker;
import io.lumeo.storage.Volume;
import io.lumeo.storage.health.RemedyAdvisor;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.PlanOutcome;
import io.lumeo.testing.ExternalTool;
import io.lumeo.testing.rig.UserModeLinuxGuest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/// A guest with the volume group `vg` on its first disk, managed by an [LvmStorageSystem], with
/// support for background writers.
public final class LvmGuest implements AutoCloseable {
  public static final long MIB = 1 << 20;

  public final UserModeLinuxGuest rig;
  private final Path directory;
  private final CommandRunner commands;

  /// Not derived from the metadata usage, which a concurrent commit may lower.
  private long nextFillerId = 10_000;

  /// Prepended to every script.
  private String prelude = "";

  public LvmStorageSystem system;
  private int writers;

  private LvmGuest(UserModeLinuxGuest rig, Path directory, CommandRunner commands) {
    this.rig = rig;
    this.directory = directory;
    this.commands = commands;
    this.system = system(commands, directory, 0);
  }

  /// @param diskMib the sizes of the disks; only the first is in the group
  public static LvmGuest boot(Path directory, long... diskMib) throws IOException {
    return boot(directory, UserModeLinuxGuest::commands, diskMib);
  }

  /// Boots a guest that is managed with a different set of tools.
  static LvmGuest boot(
      Path directory, Function<UserModeLinuxGuest, CommandRunner> commands, long... diskMib)
      throws IOException {
    return boot(directory, UserModeLinuxGuest::boot, commands, diskMib);
  }

  /// Boots a guest with this much memory.
  static LvmGuest bootWithMemory(Path directory, int memoryMib, long... diskMib)
      throws IOException {
    return boot(
        directory,
        disks -> UserModeLinuxGuest.boot(disks, memoryMib),
        UserModeLinuxGuest::commands,
        diskMib);
  }

  /// A guest with Debian 12's own kernel.
  static LvmGuest bootDebian12(Path directory, long... diskMib) throws IOException {
    return boot(directory, UserModeLinuxGuest::bootDebian12, UserModeLinuxGuest::commands, diskMib);
  }

  private static LvmGuest boot(
      Path directory,
      Function<List<Path>, UserModeLinuxGuest> kernel,
      Function<UserModeLinuxGuest, CommandRunner> commands,
      long... diskMib)
      throws IOException {
    var disks = new ArrayList<Path>();
    for (var size : diskMib) {
      var disk = directory.resolve("disk" + disks.size());
      FileDevice.create(disk, size * MIB).close();
      disks.add(disk);
    }
    Files.writeString(directory.resolve("writer.pl"), WRITER);
    var rig = kernel.apply(disks);
    rig.shell("pvcreate -q %1$s; vgcreate -q vg %1$s".formatted(rig.disk(0))).expectSuccess();
    return new LvmGuest(rig, directory, commands.apply(rig));
  }

  /// Makes scripts and the driver use the LVM tools in the given directory.
  LvmGuest withLvmOf(Path programs) {
    prelude =
        """
        for c in vgcreate vgchange vgcfgbackup vgcfgrestore vgs pvs lvcreate lvextend lvreduce lvremove \\
          lvchange lvconvert lvs; do
          eval "$c() { %s/lvm $c \\"\\$@\\"; }"
        done
        """
            .formatted(programs);
    system = system(rig.commands(programs), directory, 0);
    return this;
  }

  /// Returns the directory of the disks and the driver state.
  public Path directory() {
    return directory;
  }

  public static LvmStorageSystem system(
      CommandRunner commands, Path directory, int reservePercent) {
    return new LvmStorageSystem(
        "guest",
        commands,
        directory.resolve("state"),
        new LvmDriverConfig(
            reservePercent, backups(directory), 50, 30, Path.of("/run/lumeo/inspect")),
        InstantSource.system(),
        new Random());
  }

  /// Simulates another managing process, with a wrapped command runner.
  LvmStorageSystem another(UnaryOperator<CommandRunner> changed) {
    return system(changed.apply(commands), directory, 0);
  }

  /// Simulates another managing process that reserves a percentage of each volume group.
  LvmStorageSystem keeping(int reservePercent) {
    return system(commands, directory, reservePercent);
  }

  private static Path backups(Path directory) {
    return directory.resolve("vgcfg");
  }

  /// Returns the names of the volume group's metadata backups, oldest first.
  List<String> backups() throws IOException {
    try (var files = Files.list(backups(directory))) {
      return files.map(file -> file.getFileName().toString()).sorted().toList();
    }
  }

  @SuppressWarnings("AnnotateFormatMethod") // the scripts come only from tests
  public void shell(String script, Object... arguments) {
    byHand(script, arguments).expectSuccess();
  }

  @SuppressWarnings("AnnotateFormatMethod") // the scripts come only from tests
  public String output(String script, Object... arguments) {
    return byHand(script, arguments).expectSuccess().stdout().strip();
  }

  /// Runs a script that may fail, bypassing Lumeo.
  @SuppressWarnings("AnnotateFormatMethod") // the scripts come only from tests
  ExternalTool.Result byHand(String script, Object... arguments) {
    return rig.shell(prelude + script.formatted(arguments));
  }

  /// Runs the health checks.
  HealthCheckReport examine() throws StorageException {
    var diagnosis =
        system.monitoring().diagnose(seen -> new RemedyAdvisor(seen, system::preview, List.of()));
    var advisor = new RemedyAdvisor(diagnosis.inventory(), system::preview, List.of());
    return HealthChecker.check(diagnosis, advisor, BuiltInAlertRules.defaults());
  }

  public PlanOutcome apply(Change change) throws StorageException {
    return system.apply(system.plan(change), ProgressMonitor.none());
  }

  Volume volume(String name) throws StorageException {
    return system
        .inventory()
        .volume("vg/" + name)
        .orElseThrow(() -> new AssertionError("no volume vg/" + name));
  }

  private OnDiskVolumeGroup onDisk() {
    return OnDiskVolumeGroup.read(directory.resolve("disk0"));
  }

  public String uuid(String name) {
    return onDisk().uuid(name);
  }

  String group() {
    return onDisk().uuid();
  }

  long mib(String name) {
    return onDisk().mib(name);
  }

  /// Blocks of a pool's metadata that are in use.
  long metadataBlocks(String pool) {
    var status = output("dmsetup status vg-%s-tpool", pool).split(" ", -1);
    return Long.parseLong(status[4].split("/", -1)[0]);
  }

  /// Creates thin devices unknown to LVM until `blocks` metadata blocks are in use. `dmsetup` would
  /// take a minute.
  void fillMetadata(String pool, long blocks) {
    for (long used = metadataBlocks(pool); used < blocks; used = metadataBlocks(pool)) {
      long firstId = nextFillerId;
      nextFillerId += blocks - used;
      createThinDevices(pool, firstId, nextFillerId - 1).expectSuccess();
    }
  }

  /// Fills a pool's metadata until the kernel makes the pool read-only.
  void exhaustMetadata(String pool) {
    assertThat(createThinDevices(pool, 20_000, 30_000).exit()).isNotZero();
    assertThat(output("dmsetup status vg-%s-tpool", pool)).contains(" ro ");
  }

  private ExternalTool.Result createThinDevices(String pool, long firstId, long lastId) {
    return rig.run(
        "perl",
        "-e",
        """
        my ($pool, $from, $to) = @ARGV;
        open(my $control, "+<", "/dev/mapper/control") or die $!;
        for my $id ($from .. $to) {
          my $message = pack("x312 x8 a*", "create_thin $id\\0");
          # struct dm_ioctl of linux/dm-ioctl.h and its number DM_TARGET_MSG
          substr($message, 0, 176) =
            pack("L3 L2 L l L3 Q a128", 4, 0, 0, length($message), 312, (0) x 5, 0, $pool);
          ioctl($control, 0xC138FD0E, $message) or die "create_thin $id: $!";
        }
        """,
        "vg-" + pool + "-tpool",
        firstId,
        lastId);
  }

  /// Creates a file system on `/dev/vg/NAME` and mounts it at `/mnt/NAME`.
  public void mountNew(String type, String name) {
    shell("mkfs.%1$s -q /dev/vg/%2$s; mkdir -p /mnt/%2$s", type, name);
    mount(name);
  }

  public void mount(String name) {
    shell("mount /dev/vg/%1$s /mnt/%1$s", name);
  }

  /// Writes files until stopped, writes one more, and then reads all of them back.
  private static final String WRITER =
      """
      use strict;
      use Fcntl;
      my ($directory, $stop) = @ARGV;
      my @written;

      sub content { return sprintf("%-63s\\n", "$directory $_[0]") x 2048 }

      sub put {
        my ($number) = @_;
        my $file = "$directory/file" . $number % 12;
        my $content = content($number);
        sysopen(my $out, $file, O_WRONLY | O_CREAT | O_TRUNC | O_SYNC) or die "$file: $!\\n";
        syswrite($out, $content) == length($content) or die "$file: $!\\n";
        close($out) or die "$file: $!\\n";
        $written[$number % 12] = $number;
      }

      my $number = 0;
      until (-e $stop) { put(++$number); sleep 1 }
      put(++$number);
      for my $i (grep { $written[$_] } 0 .. $#written) {
        open(my $in, "<", "$directory/file$i") or die "$directory/file$i: $!\\n";
        local $/;
        <$in> eq content($written[$i]) or die "$directory/file$i is not as it was written\\n";
      }
      """;

  /// Starts writing and syncing files in `/mnt/NAME` until [#expectWritten] is called. The writer
  /// is one process that sleeps between files, leaving the guest's only CPU free for storage
  /// commands.
  public void startWriting(String name) {
    writers++;
    shell(
        """
        rm -f /run/stop-%1$s /run/ended-%1$s
        (
          perl %2$s /mnt/%1$s /run/stop-%1$s && echo well >/run/ended-%1$s || echo badly >/run/ended-%1$s
        ) >/run/writer-%1$s 2>&1 &
        """,
        name, directory.resolve("writer.pl"));
  }

  /// Stops the writers and asserts that they had no errors. Each writes once more and reads back
  /// all its data.
  public void expectWritten(String... names) {
    shell(
        """
        for name in %1$s; do touch /run/stop-$name; done
        for name in %1$s; do
          until [ -s /run/ended-$name ]; do sleep 0.2; done
          cat /run/writer-$name >&2
          grep -q well /run/ended-$name
        done
        """,
        String.join(" ", names));
    writers -= names.length;
  }

  public static SortedSet<String> none() {
    return new TreeSet<>();
  }

  @Override
  public void close() {
    assertThat(writers).as("writers that nobody has asked").isGreaterThanOrEqualTo(0);
    rig.close();
  }
}
