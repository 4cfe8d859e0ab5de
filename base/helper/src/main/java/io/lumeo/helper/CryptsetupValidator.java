package io.lumeo.helper;

import io.lumeo.commands.CommandRunner;
import io.lumeo.commands.HostCommand;
import io.lumeo.commands.HostCommandException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/// Restricts the helper's `cryptsetup` to LVM volumes, and formatting to blank ones. Checking the
/// path is not enough: a disk has many paths, and formatting destroys its data.
///
/// @param commands runs `blkid`
/// @param devices the sysfs directory that lists block devices by number
record CryptsetupValidator(CommandRunner commands, Path devices) {
  private static final int NOTHING_FOUND = 2;

  static CryptsetupValidator of(CommandRunner commands) {
    return new CryptsetupValidator(commands, Path.of("/sys/dev/block"));
  }

  boolean allows(HostCommand command)
      throws IOException, HostCommandException, InterruptedException {
    if (!command.program().equals("cryptsetup")) {
      return true;
    }
    for (var argument : command.arguments()) {
      if (argument.startsWith("/dev/") && !isLvmVolume(devices, Path.of(argument))) {
        return false;
      }
    }
    return !command.arguments().contains("luksFormat") || isBlank(command.arguments().getLast());
  }

  static boolean isLvmVolume(Path devices, Path device) throws IOException {
    if (!Files.exists(device)) {
      return false;
    }
    long number = (long) Files.getAttribute(device, "unix:rdev");
    long major = (number >> 8) & 0xfff;
    long minor = (number & 0xff) | ((number >> 12) & 0xfff00);
    var uuid = devices.resolve(major + ":" + minor).resolve("dm/uuid");
    return Files.exists(uuid) && Files.readString(uuid).startsWith("LVM-");
  }

  private boolean isBlank(String device) throws HostCommandException, InterruptedException {
    var probe = commands.run(HostCommand.of("blkid", "-p", "-o", "export", "--", device));
    return probe.exitCode() == NOTHING_FOUND && probe.stdout().isBlank();
  }
}
