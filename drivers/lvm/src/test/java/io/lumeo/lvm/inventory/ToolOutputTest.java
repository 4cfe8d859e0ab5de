package io.lumeo.lvm.inventory;

import static io.lumeo.testing.ScriptedCommandRunner.failure;
import static io.lumeo.testing.ScriptedCommandRunner.success;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.entry;

import io.lumeo.block.StorageException;
import io.lumeo.commands.CommandResult;
import io.lumeo.commands.HostCommand;
import io.lumeo.commands.HostCommandException;
import io.lumeo.lvm.HostCommandRunner;
import io.lumeo.lvm.health.FileSystemSizeReader;
import io.lumeo.lvm.health.FileSystemSizeReader.SizeQuery;
import io.lumeo.lvm.inventory.LvmConfValues.AutoExtendSettings;
import io.lumeo.lvm.report.LogicalVolumeRow;
import io.lumeo.lvm.report.LvmReport;
import io.lumeo.lvm.report.LvmReportRow;
import io.lumeo.lvm.report.LvmSegmentRow;
import io.lumeo.lvm.report.LvmVersion;
import io.lumeo.lvm.report.VolumeGroupRow;
import io.lumeo.testing.ScriptedCommandRunner;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/// Tests parsing and error handling for tools other than LVM.
class ToolOutputTest {

  @Test
  void acceptsNoMountsButRejectsInvalidJson() throws StorageException {
    assertThat(MountTableReader.read(host(_ -> failure(1, ""))).of("8:1", List.of())).isEmpty();
    assertThatThrownBy(() -> MountTableReader.read(host(_ -> success("mounted?"))))
        .isInstanceOf(StorageException.CommandFailed.class)
        .hasMessageContaining("findmnt");
    assertThatThrownBy(() -> MountTableReader.read(host(_ -> failure(2, "bad"))))
        .isInstanceOf(StorageException.CommandFailed.class);
  }

  @Test
  void parsesBlkidOutputPerDevice() {
    var found =
        BlkidResult.parse(
            """
            DEVNAME=/dev/vg/a
            UUID=1-2
            LABEL=it\\'s
            TYPE=ext4
            USAGE=filesystem
            FSBLOCKSIZE=4096
            FSLASTBLOCK=1000

            DEVNAME=/dev/vg/b
            PTTYPE=gpt
            """);
    assertThat(found.get("/dev/vg/a"))
        .returns("ext4", BlkidResult::type)
        .returns("filesystem", BlkidResult::usage)
        .returns("1-2", BlkidResult::uuid)
        .returns(4_096_000L, probe -> probe.fileSystemBytes().orElseThrow());
    assertThat(found.get("/dev/vg/a").values()).containsEntry("LABEL", "it's");
    assertThat(found.get("/dev/vg/b"))
        .returns("gpt", BlkidResult::type)
        .returns("partitiontable", BlkidResult::usage)
        .returns(true, probe -> probe.fileSystemBytes().isEmpty());
  }

  @Test
  void rerunsBlkidAfterItStops() throws StorageException {
    var types = Map.of("/dev/a", "ext4", "/dev/c", "xfs", "/dev/e", "swap");
    var devices = List.of("/dev/a", "/dev/b", "/dev/c", "/dev/d", "/dev/two", "/dev/bad", "/dev/e");
    var warnings = new ArrayList<String>();
    var found = BlkidResult.probeAll(host(command -> blkid(command, types)), devices, warnings);
    assertThat(found)
        .containsOnlyKeys("/dev/a", "/dev/b", "/dev/c", "/dev/d", "/dev/two", "/dev/e");
    assertThat(found.get("/dev/b")).isEqualTo(BlkidResult.EMPTY);
    assertThat(found.get("/dev/two").ambivalent()).isTrue();
    assertThat(found.get("/dev/e").type()).isEqualTo("swap");
    assertThat(warnings).singleElement().asString().contains("/dev/bad");
  }

  @Test
  void probesZfsOnlyAsAFallback() throws StorageException {
    var types = Map.of("/dev/a", "ext4", "/dev/b", "zfs_member", "/dev/c", "xfs");
    var devices = List.of("/dev/a", "/dev/b", "/dev/c", "/dev/two", "/dev/empty", "/dev/bad");
    var asked = new ArrayList<HostCommand>();
    var warnings = new ArrayList<String>();
    var host =
        host(command -> {
          asked.add(command);
          return blkid(command, types);
        });
    var found = BlkidResult.probeAllFast(host, devices, warnings);
    assertThat(found)
        .containsOnlyKeys("/dev/a", "/dev/b", "/dev/c", "/dev/two", "/dev/empty")
        .containsEntry("/dev/empty", BlkidResult.EMPTY);
    assertThat(found.get("/dev/a").type()).isEqualTo("ext4");
    assertThat(found.get("/dev/b").type()).isEqualTo("zfs_member");
    assertThat(found.get("/dev/two").ambivalent()).isTrue();
    assertThat(warnings).singleElement().asString().contains("/dev/bad");

    asked.clear();
    assertThat(BlkidResult.probeAllFast(host, List.of("/dev/a", "/dev/c"), warnings)).hasSize(2);
    assertThat(asked).as("nothing is read for it where something is").hasSize(1);
  }

  /// Simulates blkid on several devices: it stops at the first without a result.
  private static CommandResult blkid(HostCommand command, Map<String, String> types) {
    var arguments = command.arguments();
    if (command.program().equals("find")) {
      return blkidOfEach(arguments.subList(1, arguments.indexOf("-maxdepth")), types);
    }
    var wanted = new HashMap<>(types);
    if (arguments.contains("nozfs_member")) {
      wanted.values().remove("zfs_member");
    }
    return blkid(arguments.subList(arguments.indexOf("--") + 1, arguments.size()), wanted);
  }

  /// Simulates blkid under `find`: concatenated output and no exit status.
  private static CommandResult blkidOfEach(List<String> devices, Map<String, String> types) {
    var answers = devices.stream().map(device -> blkid(List.of(device), types)).toList();
    return new CommandResult(
        0,
        answers.stream()
            .map(answer -> answer.stdout().replace("\n\n", "\n")) // no line between two runs
            .collect(Collectors.joining()),
        answers.stream().map(CommandResult::stderr).collect(Collectors.joining()),
        Duration.ZERO,
        false);
  }

  private static CommandResult blkid(List<String> devices, Map<String, String> types) {
    var output = new StringBuilder();
    for (var device : devices) {
      if (!types.containsKey(device)) {
        int exit = device.equals("/dev/two") ? 8 : device.equals("/dev/bad") ? 4 : 2;
        var complaint = exit == 2 ? "" : "blkid: " + device;
        return new CommandResult(exit, output.toString(), complaint, Duration.ZERO, false);
      }
      output.append("DEVNAME=%s\nTYPE=%s\n\n".formatted(device, types.get(device)));
    }
    return success(output.toString());
  }

  @Test
  void readsFileSystemSizes() throws StorageException {
    assertThat(
            span(
                host(_ -> success("Block count:              5120\nBlock size:   4096\n")),
                "ext4",
                "/dev/a"))
        .hasValue(5120L * 4096);
    assertThat(
            span(
                host(_ -> success("data     =          bsize=4096   blocks=102400, imaxpct=25\n")),
                "xfs",
                "/mnt"))
        .hasValue(102400L * 4096);
    assertThat(span(host(_ -> failure(1, "no")), "xfs", "/mnt")).isEmpty();
    assertThat(span(host(_ -> success("?")), "ext3", "/dev/a")).isEmpty();
    assertThat(span(host(_ -> success("?")), "xfs", "/dev/a")).isEmpty();
    var without =
        host(command -> {
          throw new HostCommandException.NotStarted(command + " is not there");
        });
    assertThat(span(without, "ext4", "/dev/a")).isEmpty();
  }

  private static Optional<Long> span(HostCommandRunner host, String type, String place)
      throws StorageException {
    var question = new SizeQuery(type, place, place.startsWith("/mnt"));
    return Optional.ofNullable(FileSystemSizeReader.read(host, List.of(question)).get(question));
  }

  @Test
  void batchesSizeQueries() throws StorageException {
    var a = new SizeQuery("ext4", "/dev/a", false);
    var b = new SizeQuery("ext3", "/dev/b", false);
    var mounted = new SizeQuery("xfs", "/mnt/c", true);
    var asked = new ArrayList<String>();
    var host =
        host(command -> {
          asked.add(String.join(" ", command.arguments()));
          return switch (command.program()) {
            case "find" -> success(dump("/dev/a", 10) + dump("/dev/b", 20));
            default -> success("data     =      bsize=4096   blocks=30, imaxpct=25\n");
          };
        });
    assertThat(FileSystemSizeReader.read(host, List.of(a, mounted, b)))
        .containsOnly(entry(a, 40960L), entry(b, 81920L), entry(mounted, 122880L));
    assertThat(asked)
        .containsExactlyInAnyOrder(
            "find /dev/a /dev/b -maxdepth 0 -print -exec dumpe2fs -h {} ;",
            "xfs_spaceman -c info /mnt/c");
  }

  @Test
  void retriesMissingResultsIndividually() throws StorageException {
    var a = new SizeQuery("ext4", "/dev/a", false);
    var b = new SizeQuery("ext4", "/dev/b", false);
    var halfAnAnswer =
        host(command ->
            command.program().equals("find")
                ? new CommandResult(1, dump("/dev/a", 10) + "/dev/b\n", "", Duration.ZERO, false)
                : success(dump("", 20)));
    assertThat(FileSystemSizeReader.read(halfAnAnswer, List.of(a, b)))
        .containsOnly(entry(a, 40960L), entry(b, 81920L));
    var withoutFind =
        host(command -> {
          if (command.program().equals("find")) {
            throw new HostCommandException.NotStarted("find is not there");
          }
          return success(dump("", 20));
        });
    assertThat(FileSystemSizeReader.read(withoutFind, List.of(a, b)))
        .containsOnly(entry(a, 81920L), entry(b, 81920L));
  }

  @Test
  void labelImitatingAnotherDeviceIsNotTrusted() throws StorageException {
    var a = new SizeQuery("ext4", "/dev/a", false);
    var b = new SizeQuery("ext4", "/dev/b", false);
    var forged = "/dev/a\nFilesystem volume name:   x\n" + dump("/dev/b", 1) + dump("", 10);
    var host =
        host(command ->
            command.program().equals("find")
                ? success(forged + dump("/dev/b", 20))
                : success(dump("", command.arguments().getLast().equals("/dev/a") ? 10 : 20)));
    assertThat(FileSystemSizeReader.read(host, List.of(a, b)))
        .containsOnly(entry(a, 40960L), entry(b, 81920L));
  }

  /// The output of `find` for one device: its name and the `dumpe2fs` output.
  private static String dump(String device, int blocks) {
    return "%s\nBlock count:              %d\nBlock size:               4096\n"
        .formatted(device, blocks);
  }

  @Test
  void settingsAreLvmsOwnAndProfilesOverrideThem() throws StorageException {
    var asked = new ArrayList<String>();
    var time = new AtomicReference<>(Instant.EPOCH);
    var answers = new CommandResultCache(host(command -> settings(command, asked)), time::get);
    var reader = new LvmSettingsReader(answers);
    var report = report("fast", "gone");
    var settings = reader.read(report, true);
    assertThat(settings.thinPools()).isEqualTo(new AutoExtendSettings(80, 30));
    assertThat(settings.snapshots().isEnabled()).isFalse();
    assertThat(settings.monitoring()).isFalse();
    assertThat(settings.monitorAlive()).isTrue();
    assertThat(settings.systemId()).isEqualTo("here");
    assertThat(settings.profileDirectory()).isEqualTo("/etc/lvm/profile");
    assertThat(settings.profiles())
        .containsEntry("fast", new AutoExtendSettings(70, 20))
        .containsEntry("gone", AutoExtendSettings.OFF);

    // Queried again only after expiry, or before a decision that depends on them.
    assertThat(asked).hasSize(6);
    assertThat(reader.read(report, true).profiles()).isEqualTo(settings.profiles());
    assertThat(asked).as("what had no answer").hasSize(8).endsWith("lvm", "pgrep");
    time.set(Instant.EPOCH.plus(CommandResultCache.TIME_TO_LIVE));
    reader.read(report, false);
    assertThat(asked).as("nobody watches the pools").hasSize(12);
    answers.invalidate();
    reader.read(report, false);
    assertThat(asked).hasSize(16);
  }

  @Test
  void aMonitoredPoolImpliesDmeventdRuns() throws StorageException {
    var asked = new ArrayList<String>();
    var answers = new CommandResultCache(host(command -> settings(command, asked)), Instant::now);
    var watched = new LvmSegmentRow(new LvmReportRow(Map.of("seg_monitor", "monitored")));
    var pool =
        new LogicalVolumeRow(new LvmReportRow(Map.of("lv_layout", "thin,pool")), List.of(watched));
    var group = new VolumeGroupRow(new LvmReportRow(Map.of()));
    var report =
        new LvmReport(
            List.of(new LvmReport.VolumeGroup(group, List.of(), List.of(pool))),
            List.of(),
            List.of());
    assertThat(new LvmSettingsReader(answers).read(report, true).monitorAlive()).isTrue();
    assertThat(asked).containsExactly("lvm");
  }

  @Test
  void skipsSettingsWithoutThinPools() throws StorageException {
    var asked = new ArrayList<String>();
    var answers = new CommandResultCache(host(command -> settings(command, asked)), Instant::now);
    var settings =
        new LvmSettingsReader(answers).read(new LvmReport(List.of(), List.of(), List.of()), false);
    assertThat(settings.thinPools()).isEqualTo(AutoExtendSettings.OFF);
    assertThat(asked).isEmpty();
  }

  private static LvmReport report(String... profiles) {
    var pools =
        Stream.of(profiles)
            .map(profile ->
                new LogicalVolumeRow(
                    new LvmReportRow(Map.of("lv_layout", "thin,pool", "lv_profile", profile)),
                    List.of()))
            .toList();
    var group = new VolumeGroupRow(new LvmReportRow(Map.of("vg_systemid", "here")));
    return new LvmReport(
        List.of(new LvmReport.VolumeGroup(group, List.of(), pools)), List.of(), List.of());
  }

  private static CommandResult settings(HostCommand command, List<String> asked)
      throws HostCommandException {
    asked.add(command.program());
    if (command.program().equals("pgrep")) {
      throw new HostCommandException.NotStarted("no pgrep");
    }
    if (command.program().equals("pidof")) {
      return success("12");
    }
    var line = command.toString();
    if (line.contains("--metadataprofile fast")) {
      return success("thin_pool_autoextend_threshold=70\n");
    }
    if (line.contains("--metadataprofile gone")) {
      return failure(5, "no such file");
    }
    if (line.contains("systemid")) {
      return success("  system ID: here\n");
    }
    return success(
        """
        thin_pool_autoextend_threshold=80
        thin_pool_autoextend_percent=30
        snapshot_autoextend_threshold=100
        monitoring=0
        profile_dir="/etc/lvm/profile"
        """);
  }

  @Test
  void versionsAreReadAndCompared() {
    var old = LvmVersion.parse("  LVM version:     2.03.16(2) (2022-05-18)\n").orElseThrow();
    assertThat(old).hasToString("2.03.16");
    assertThat(old.isAtLeast(2, 3, 17)).isFalse();
    assertThat(old.isAtLeast(2, 3, 16)).isTrue();
    assertThat(old.isAtLeast(2, 4, 0)).isFalse();
    assertThat(LvmVersion.parse("bash: lvm: not found")).isEmpty();
  }

  @Test
  void mapsCommandErrorsToStorageExceptions() {
    assertThatThrownBy(() -> host(_ -> failure(5, "a\nlast")).expectSuccess(HostCommand.of("lvs")))
        .isInstanceOf(StorageException.CommandFailed.class)
        .hasMessage("lvs on scripted exited with status 5: a; last");
    assertThatThrownBy(
            () -> throwing(new HostCommandException.TimedOut("late")).run(HostCommand.of("lvs")))
        .isInstanceOf(StorageException.TimedOut.class);
    assertThatThrownBy(
            () -> throwing(new HostCommandException.Stuck("stuck")).run(HostCommand.of("lvs")))
        .isInstanceOf(StorageException.TimedOut.class)
        .hasMessage("stuck");
    assertThatThrownBy(
            () -> throwing(new HostCommandException.Unreachable("away")).run(HostCommand.of("lvs")))
        .isInstanceOf(StorageException.Unavailable.class);
    assertThatThrownBy(() ->
            host(
                    _ -> {
                      throw new InterruptedException();
                    })
                .run(HostCommand.of("lvs")))
        .isInstanceOf(StorageException.Cancelled.class);
    assertThat(Thread.interrupted()).as("the interruption is kept").isTrue();
  }

  @Test
  void rejectsTruncatedOutput() {
    var cut = host(_ -> new CommandResult(0, "x", "", Duration.ZERO, true));
    assertThatThrownBy(() -> cut.expectSuccess(HostCommand.of("dmsetup", "status")))
        .hasMessageContaining("more than");
  }

  private static HostCommandRunner throwing(HostCommandException failure) {
    return host(_ -> {
      throw failure;
    });
  }

  private static HostCommandRunner host(ScriptedCommandRunner.Script script) {
    return new HostCommandRunner(ScriptedCommandRunner.answering(script));
  }
}
