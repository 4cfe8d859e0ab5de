package io.lumeo.ceph;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/// What tells the machine that Lumeo runs on from another with a copy of its state directory.
///
/// @param identity the same after a restart
/// @param boot another after each, and in each clone of a virtual machine that has started
record Machine(String identity, String boot) {
  static Machine here() {
    return new Machine(
        read("/proc/sys/kernel/hostname") + read("/etc/machine-id"),
        read("/proc/sys/kernel/random/boot_id"));
  }

  private static String read(String file) {
    try {
      return Files.readString(Path.of(file), ISO_8859_1);
    } catch (IOException _) {
      return ""; // containers have no machine id; the rest must do
    }
  }
}
