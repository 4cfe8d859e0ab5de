package io.lumeo.lvm;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.StorageException;
import io.lumeo.commands.CommandResult;
import io.lumeo.commands.HostCommand;
import io.lumeo.helper.CommandAllowlist;
import io.lumeo.storage.Pool;
import io.lumeo.storage.Volume;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.Change.MaintenanceTask;
import io.lumeo.testing.CommandTranscript;
import io.lumeo.testing.ScriptedCommandRunner;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;

/// Tests device faults on the recorded host, and the maintenance that fixes them.
class DeviceFaultsTest {
  private static final String MAIN_DEVICE_BYTES = "943718400";

  private final CommandTranscript recorded = CommandTranscript.ofLvmHost("debian12.transcript");
  private final Map<String, String> answers = new HashMap<>(Map.of("lsblk", "{}"));
  private String deviceBytes = MAIN_DEVICE_BYTES;
  private String warnings = "";
  private final LvmStorageSystem system =
      new LvmStorageSystem(
          "host",
          ScriptedCommandRunner.answering(this::answer),
          Path.of("/nowhere"),
          LvmDriverConfig.defaults(),
          InstantSource.fixed(Instant.EPOCH),
          new Random(1));

  private CommandResult answer(HostCommand command) {
    assertThat(CommandAllowlist.allows(command)).as("the helper runs %s", command).isTrue();
    var answer =
        recorded
            .answer(command)
            .orElseGet(
                () -> ScriptedCommandRunner.success(answers.getOrDefault(command.program(), "")));
    return command.arguments().contains("fullreport")
        ? new CommandResult(
            0,
            answer.stdout().replace(MAIN_DEVICE_BYTES, deviceBytes),
            warnings,
            Duration.ZERO,
            false)
        : answer;
  }

  @Test
  void faultsAreFoundAtAnyDepth() throws StorageException {
    answers.put(
        "lsblk",
        """
        {"blockdevices": [{"name": "pv", "type": "crypt", "ro": false, "children": [
          {"name": "md", "kname": "/dev/md0", "type": "raid5", "children": [
            {"name": "loop", "kname": "/dev/loop0", "type": "loop", "ro": true, "state": null},
            {"name": "whole", "kname": "/dev/md1", "type": "raid1", "ro": "0"},
            {"name": "/dev/mapper/two", "type": "mpath", "state": "running", "children": [
              {"name": "disk", "type": "disk", "state": "offline"}]}]}]}]}
        """);
    answers.put(
        "grep",
        """
        /sys/block/md0/md/degraded:1
        /sys/block/md1/md/degraded:0
        /sys/block/loop0/loop/backing_file:/a (deleted)
        """);
    answers.put("dmsetup", "two: 0 16384 multipath 2 0 0 0 1 1 A 0 2 0 7:33 A 0 8:0 F 1\n");
    assertThat(((LvmMonitoring) system.monitoring()).readHealthCheck().faults())
        .allMatch(fault -> fault.physicalVolume().equals("pv"))
        .extracting(fault -> fault.kind() + " " + fault.device())
        .containsExactly(
            "ARRAY_DEGRADED md",
            "READ_ONLY loop",
            "FILE_DELETED loop",
            "PATH_FAILED /dev/mapper/two",
            "OFFLINE disk");
  }

  @Test
  void warnsIfTheDeviceStackIsUnreadable() throws StorageException {
    answers.put("lsblk", "no JSON");
    assertThat(((LvmMonitoring) system.monitoring()).readHealthCheck().warnings())
        .anyMatch(warning -> warning.subject().startsWith("cannot inspect the devices below"));
  }

  @Test
  void aGroupWithADuplicateIsNotChangedAndOthersAre() throws StorageException {
    var uuid =
        system.inventory().devices().stream()
            .filter(device -> device.path().equals("/dev/ubda"))
            .findFirst()
            .orElseThrow()
            .uuid();
    warnings = "WARNING: Not using device /dev/copy for PV %s.".formatted(uuid);
    assertThatThrownBy(() -> plan("main", MaintenanceTask.METADATA))
        .hasMessageStartingWith("/dev/ubda and /dev/copy are the same");
    assertThat(plan("wide", MaintenanceTask.METADATA)).isEqualTo("vgck --updatemetadata wide");
  }

  @Test
  void aRemovedDeviceIsNotWiped() {
    warnings = "WARNING: outdated PV /dev/old seqno 2 has been removed in current VG main seqno 3.";
    assertThatThrownBy(() -> plan("main", MaintenanceTask.METADATA))
        .hasMessageContaining("may wipe");
  }

  @Test
  void aShrunkDeviceIsNeitherResizedNorAllocated() throws StorageException {
    deviceBytes = "2000000000";
    assertThat(plan("main", MaintenanceTask.RESIZE)).isEqualTo("pvresize /dev/ubda");
    deviceBytes = "500000000";
    assertThat(plan("main", MaintenanceTask.RESIZE)).isEmpty();
    var extension = new Change.ExtendPoolData(uuid("pool"), 300L << 20);
    assertThatThrownBy(() -> system.preview(extension)).hasMessageContaining("has shrunk");
  }

  @Test
  void maintenanceIsPlannedWhereItApplies() throws StorageException {
    assertThat(plan("main", MaintenanceTask.BACKUP)).isEqualTo("vgcfgbackup main");
    assertThat(plan("main/files-night", MaintenanceTask.AUTOACTIVATE))
        .isEqualTo("lvchange -kn main/files-night");
    assertThat(plan("main/files", MaintenanceTask.AUTOACTIVATE)).isEmpty();
    assertThat(plan("main/files", MaintenanceTask.SKIP)).isEqualTo("lvchange -ky main/files");
    assertThatThrownBy(() -> plan("main/files", MaintenanceTask.MONITOR))
        .hasMessageContaining("cannot monitor");
    assertThatThrownBy(() -> plan("main/over-snap", MaintenanceTask.MONITOR))
        .hasMessageContaining("overflowed");
  }

  private String uuid(String name) throws StorageException {
    var inventory = system.inventory();
    return inventory
        .pool(name)
        .map(Pool::uuid)
        .or(() -> inventory.volume(name).map(Volume::uuid))
        .orElseThrow();
  }

  /// The last command of the plan without LVM's settings; empty when there is nothing to do.
  private String plan(String name, MaintenanceTask task) throws StorageException {
    var plan = system.preview(new Change.Maintain(uuid(name), task));
    if (plan.isEmpty()) {
      return "";
    }
    var arguments = plan.steps().getLast().arguments();
    assertThat(CommandAllowlist.allows(HostCommand.of(arguments)))
        .as("the helper runs %s", arguments)
        .isTrue();
    return arguments.get(1) + " " + String.join(" ", arguments.subList(4, arguments.size()));
  }
}
