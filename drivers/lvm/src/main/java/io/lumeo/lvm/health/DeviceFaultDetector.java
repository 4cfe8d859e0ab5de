package io.lumeo.lvm.health;

import io.lumeo.block.StorageException;
import io.lumeo.commands.HostCommand;
import io.lumeo.common.json.InvalidJsonException;
import io.lumeo.common.json.Json;
import io.lumeo.lvm.HostCommandRunner;
import io.lumeo.lvm.report.LvmReport;
import io.lumeo.lvm.report.PhysicalVolumeRow;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Detects faults in the devices below physical volumes, which LVM does not see while I/O works.
/// `lsblk` gives the stack; arrays, loop devices and paths are queried only if present.
public record DeviceFaultDetector(HostCommandRunner host) {
  private static final Duration DEADLINE = Duration.ofSeconds(20);

  /// The states of SCSI, NVMe and device mapper devices in which they do no I/O.
  private static final Set<String> STOPPED =
      Set.of("offline", "transport-offline", "blocked", "dead", "connecting", "suspended");

  /// In the status of a multipath device: a path's number, `F`, and how often it has failed.
  private static final Pattern FAILED_PATH = Pattern.compile(" \\d+:\\d+ F \\d+");

  /// A fault of a physical volume's device or of an underlying device.
  ///
  /// @param device the path of the faulty device
  /// @param physicalVolume the path of the device that LVM uses; may be the same
  public record DeviceFault(Kind kind, String device, String physicalVolume) {
    public enum Kind {
      READ_ONLY,
      /// The kernel sends it no I/O: it is offline, blocked or suspended.
      OFFLINE,
      /// An MD array lacks a member.
      ARRAY_DEGRADED,
      /// A multipath device has lost a path.
      PATH_FAILED,
      /// The file of a loop device was deleted.
      FILE_DELETED
    }
  }

  /// A physical volume's own device, or one below it.
  private record Layer(String physicalVolume, Object device) {
    String field(String name) {
      return Objects.toString(Json.at(device, name), "");
    }

    /// The sysfs file with its state, or empty.
    String stateFile() {
      var directory = field("kname").replaceFirst("^/dev/", "/sys/block/");
      if (field("type").startsWith("raid")) {
        return directory + "/md/degraded";
      }
      return field("type").equals("loop") ? directory + "/loop/backing_file" : "";
    }
  }

  /// Returns the detected faults.
  ///
  /// @param warnings receives a message if the devices cannot be queried
  /// @throws StorageException if the host is unreachable or a command times out
  public List<DeviceFault> faults(LvmReport report, List<String> warnings) throws StorageException {
    var paths =
        report.devices().filter(device -> !device.missing()).map(PhysicalVolumeRow::path).toList();
    try {
      return paths.isEmpty() ? List.of() : faultsOf(layers(paths));
    } catch (StorageException.CommandFailed | InvalidJsonException unknown) {
      warnings.add(
          "cannot inspect the devices below the physical volumes: " + unknown.getMessage());
      return List.of();
    }
  }

  private List<Layer> layers(List<String> paths) throws StorageException, InvalidJsonException {
    var listed =
        host.expectSuccess(
            command("lsblk --json --inverse --paths --output NAME,KNAME,TYPE,RO,STATE --", paths));
    var tree = Json.readOutput("lsblk", listed);
    return devices(tree, "blockdevices")
        .flatMap(top -> flatten(new Layer(Objects.toString(Json.at(top, "name"), ""), top)))
        .toList();
  }

  private static Stream<Layer> flatten(Layer layer) {
    return Stream.concat(
        Stream.of(layer),
        devices(layer.device(), "children")
            .flatMap(lower -> flatten(new Layer(layer.physicalVolume(), lower))));
  }

  private static Stream<?> devices(@Nullable Object tree, String field) {
    return Json.at(tree, field) instanceof List<?> devices ? devices.stream() : Stream.empty();
  }

  private List<DeviceFault> faultsOf(List<Layer> layers) throws StorageException {
    var states = new HashMap<String, String>();
    var files = layers.stream().map(Layer::stateFile).filter(file -> !file.isEmpty()).toList();
    if (!files.isEmpty()) {
      // An array without redundancy has no such file.
      parseStates(host.run(command("grep -H -s . --", files)).stdout(), "", states);
    }
    if (layers.stream().anyMatch(layer -> layer.field("type").equals("mpath"))) {
      parseStates(
          host.expectSuccess(command("dmsetup status --target multipath", List.of())),
          "/dev/mapper/",
          states);
    }
    var faults = new ArrayList<DeviceFault>();
    for (var layer : layers) {
      for (var kind : DeviceFault.Kind.values()) {
        if (hasFault(layer, kind, states)) {
          faults.add(new DeviceFault(kind, layer.field("name"), layer.physicalVolume()));
        }
      }
    }
    return faults.stream().distinct().toList();
  }

  private static boolean hasFault(Layer layer, DeviceFault.Kind kind, Map<String, String> states) {
    var state = states.getOrDefault(layer.stateFile(), "");
    return switch (kind) {
      case READ_ONLY -> layer.field("ro").matches("true|1");
      case OFFLINE -> STOPPED.contains(layer.field("state"));
      case ARRAY_DEGRADED -> state.matches("[1-9]\\d*");
      case FILE_DELETED -> state.endsWith(" (deleted)");
      case PATH_FAILED -> FAILED_PATH.matcher(states.getOrDefault(layer.field("name"), "")).find();
    };
  }

  /// Keeps lines of the form `NAME:STATE`, with `prefix` before each name.
  private static void parseStates(String lines, String prefix, Map<String, String> states) {
    lines
        .lines()
        .map(line -> line.split(":", 2))
        .filter(parts -> parts.length == 2)
        .forEach(parts -> states.put(prefix + parts[0], parts[1]));
  }

  private static HostCommand command(String commandLine, List<String> more) {
    return HostCommand.of(
            Stream.concat(Stream.of(commandLine.split(" ", -1)), more.stream()).toList())
        .withTimeout(DEADLINE);
  }
}
