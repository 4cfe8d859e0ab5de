package io.lumeo.ceph;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/// Distinguishes this machine from another with a copy of its state directory.
///
/// @param identity stable across reboots
/// @param bootId changes with each boot, including that of a cloned virtual machine
record MachineIdentity(String identity, String bootId) {
  static MachineIdentity local() {
    return new MachineIdentity(
        read("/proc/sys/kernel/hostname") + read("/etc/machine-id"),
        read("/proc/sys/kernel/random/boot_id"));
  }

  private static String read(String file) {
    try {
      return Files.readString(Path.of(file), ISO_8859_1);
    } catch (IOException _) {
      return ""; // containers have no machine id; the other values suffice
    }
  }
}
