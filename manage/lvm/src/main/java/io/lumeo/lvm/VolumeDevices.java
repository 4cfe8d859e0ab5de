package io.lumeo.lvm;

import io.lumeo.commands.Command;
import io.lumeo.commands.Commands;
import io.lumeo.storage.StorageFailure;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// Maps kernel device numbers to volumes and pools, since I/O statistics are per device.
public final class VolumeDevices {
  private static final Duration DEADLINE = Duration.ofSeconds(20);

  /// The query command.
  public static final Command COMMAND =
      Command.of(
              "dmsetup",
              "info",
              "-c",
              "--noheadings",
              "--separator",
              "\t",
              "-o",
              "major,minor,uuid")
          .within(DEADLINE);

  private VolumeDevices() {}

  /// The volumes and thin pools that are active.
  ///
  /// @return number of the device, as `253:7` → uuid
  /// @throws StorageFailure if the host does not answer, or its device mapper does not
  public static Map<String, String> read(Commands commands) throws StorageFailure {
    var output = new HostCommands(commands).expectSuccess(COMMAND);
    var devices = new HashMap<String, String>();
    for (var line : output.lines().toList()) {
      var fields = line.split("\t", 3);
      if (fields.length == 3) {
        DeviceMapperUuid.parse(fields[2].strip())
            .filter(uuid -> isWhatIsWrittenTo(uuid.layer()))
            .ifPresent(
                uuid -> devices.put(fields[0].strip() + ":" + fields[1].strip(), uuid.volume()));
      }
    }
    return devices;
  }

  /// Lower layers see the same requests again, so they are not counted.
  private static boolean isWhatIsWrittenTo(String layer) {
    return List.of("", "tpool").contains(layer);
  }
}
