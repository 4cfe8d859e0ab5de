package io.lumeo.lvm;

import io.lumeo.block.StorageException;
import io.lumeo.commands.CommandRunner;
import io.lumeo.commands.HostCommand;
import io.lumeo.lvm.report.DeviceMapperUuid;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// Maps kernel device numbers to volumes and pools, since I/O statistics are per device.
public final class VolumeDeviceReader {

  /// The query command.
  public static final HostCommand COMMAND = DeviceMapperUuid.listing("major,minor");

  private VolumeDeviceReader() {}

  /// Lists the active volumes and thin pools.
  ///
  /// @return uuids by device number, such as `253:7`
  /// @throws StorageException if the host or its device mapper does not respond
  public static Map<String, String> read(CommandRunner commands) throws StorageException {
    var devices = new HashMap<String, String>();
    DeviceMapperUuid.list(new HostCommandRunner(commands), COMMAND)
        .forEach((number, uuid) -> {
          // Lower layers see the same requests again, so they are not counted.
          if (List.of("", "tpool").contains(uuid.layer())) {
            devices.put(number, uuid.volume());
          }
        });
    return devices;
  }
}
