package io.lumeo.tuning;

import io.lumeo.lvm.HostCommands;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.StorageFailure.Refused;
import java.util.List;
import java.util.regex.Pattern;

/// Validates device paths, since they become arguments of commands that write to them.
final class Devices {
  private static final Pattern PATH = Pattern.compile("/dev/[A-Za-z0-9_.:@/+-]+");

  private Devices() {}

  /// Checks a path given by the user.
  static void check(String path) throws Refused {
    if (!isPath(path)) {
      throw new Refused("'%s' is not the path of a device; name it as /dev/…".formatted(path));
    }
  }

  private static boolean isPath(String text) {
    return PATH.matcher(text).matches() && !text.contains("/../");
  }

  /// The devices of a group.
  static List<String> of(HostCommands host, String group) throws StorageFailure {
    var devices =
        Leftover.run(host, "pvs", "--noheadings", "-o", "pv_name", "--select", "vg_name=" + group);
    if (devices.isEmpty() || !devices.stream().allMatch(Devices::isPath)) {
      throw new StorageFailure.CommandFailed(
          "LVM on %s does not say which devices group %s has; if one is missing, bring it back first"
              .formatted(host.host(), group));
    }
    return devices;
  }
}
