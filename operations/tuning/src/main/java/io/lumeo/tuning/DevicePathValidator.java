package io.lumeo.tuning;

import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.Refused;
import io.lumeo.lvm.HostCommandRunner;
import java.util.List;
import java.util.regex.Pattern;

/// Validates device paths, since they become arguments of commands that write to them.
final class DevicePathValidator {
  private static final Pattern PATH = Pattern.compile("/dev/[A-Za-z0-9_.:@/+-]+");

  private DevicePathValidator() {}

  /// Checks a path given by the user.
  static void check(String path) throws Refused {
    if (!isPath(path)) {
      throw new Refused("invalid device path '%s': expected /dev/…".formatted(path));
    }
  }

  private static boolean isPath(String text) {
    return PATH.matcher(text).matches() && !text.contains("/../");
  }

  /// The devices of a group.
  static List<String> of(HostCommandRunner host, String group) throws StorageException {
    var devices =
        ScratchResource.run(
            host, "pvs", "--noheadings", "-o", "pv_name", "--select", "vg_name=" + group);
    if (devices.isEmpty() || !devices.stream().allMatch(DevicePathValidator::isPath)) {
      throw new StorageException.CommandFailed(
          ("LVM on %s did not report the devices of volume group %s; restore any missing"
                  + " device first")
              .formatted(host.host(), group));
    }
    return devices;
  }
}
