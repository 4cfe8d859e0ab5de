package io.lumeo.lvm.inventory;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.block.StorageException;
import io.lumeo.lvm.HostCommandRunner;
import io.lumeo.lvm.report.LogicalVolumeRow;
import io.lumeo.lvm.report.LvmReportRow;
import io.lumeo.testing.ScriptedCommandRunner;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class LayeredMountFinderTest {
  private static final String VOLUME = "/dev/vg/data";

  private final Map<String, String> stacks = new HashMap<>();
  private final List<String> mounts = new ArrayList<>();
  private String loops = "";

  @Test
  void eachWritablePartitionIsFrozenOnce() throws Exception {
    stacks.put(
        VOLUME,
        device(
            "253:0",
            mounted("253:1", "/a", "rw"),
            mounted("253:2", "/b", "rw"),
            mounted("253:3", "/c", "ro")));
    mounted("253:1", "/bind/a", "rw");
    assertThat(frozen()).containsExactly("/a", "/b");
  }

  @Test
  void anMdArrayOnTwoPartitionsIsFrozenOnce() throws Exception {
    var array = mounted("9:0", "/raid", "rw");
    stacks.put(VOLUME, device("253:0", device("253:1", array), device("253:2", array)));
    assertThat(frozen()).containsExactly("/raid");
  }

  @Test
  void nestedLvmOnAPartitionOfALoopDeviceIsFrozen() throws Exception {
    stacks.put(VOLUME, device("253:0"));
    loops = "/dev/loop0\n";
    stacks.put("/dev/loop0", device("7:0", device("259:0", mounted("253:5", "/guest", "rw"))));
    mounted("253:9", "/unrelated", "rw");
    assertThat(frozen()).containsExactly("/guest");
  }

  @Test
  void aFileSystemDirectlyOnTheVolumeIsLeftToLvm() throws Exception {
    stacks.put(VOLUME, mounted("253:0", "/data", "rw"));
    assertThat(frozen()).isEmpty();
  }

  private List<String> frozen() throws StorageException {
    var host =
        ScriptedCommandRunner.answering(command ->
            ScriptedCommandRunner.success(output(command.arguments()).replace('\'', '"')));
    var row = new LvmReportRow(Map.of("lv_path", VOLUME, "lv_device_open", "1"));
    return new LayeredMountFinder(new HostCommandRunner(host))
        .findAbove(new LogicalVolumeRow(row, List.of()));
  }

  private String output(List<String> command) {
    return switch (command.getFirst()) {
      case "lsblk" -> "{'blockdevices': [%s]}".formatted(stacks.get(command.getLast()));
      case "findmnt" -> "{'filesystems': %s}".formatted(mounts);
      case "losetup" -> loops;
      default -> throw new AssertionError(command);
    };
  }

  private static String device(String number, String... holders) {
    return "{'name': '/dev/block/%1$s', 'maj:min': '%1$s', 'children': %2$s}"
        .formatted(number, List.of(holders));
  }

  private String mounted(String number, String target, String options) {
    mounts.add(
        "{'target': '%s', 'maj:min': '%s', 'options': '%s'}".formatted(target, number, options));
    return "{'name': '/dev/block/%1$s', 'maj:min': '%1$s', 'mountpoint': '%2$s'}"
        .formatted(number, target);
  }
}
