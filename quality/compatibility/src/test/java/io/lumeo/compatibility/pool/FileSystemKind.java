package io.lumeo.compatibility.pool;

import io.lumeo.testing.ExternalTool;
import java.util.ArrayList;
import java.util.List;

/// A file system type, with its commands and options for creating, checking and mounting it.
enum FileSystemKind {
  EXT4("mkfs.ext4 -q", "e2fsck -f -n", "defaults", "ro,noload"),
  XFS("mkfs.xfs -q -f", "xfs_repair -n", "nouuid", "ro,nouuid,norecovery");

  private final String make;
  private final String check;
  private final String mount;
  private final String mountOfSnapshot;

  FileSystemKind(String make, String check, String mount, String mountOfSnapshot) {
    this.make = make;
    this.check = check;
    this.mount = mount;
    this.mountOfSnapshot = mountOfSnapshot;
  }

  /// Creates an empty file system on the device.
  void make(String device) {
    run(make, device);
  }

  /// Asserts that the file system is consistent, without repairing it.
  void expectClean(String device) {
    run(check, device);
  }

  /// Returns the options for a writable mount while a copy is also mounted.
  String mount() {
    return mount;
  }

  /// Returns the mount options for a read-only device.
  String mountOfSnapshot() {
    return mountOfSnapshot;
  }

  private static void run(String command, String device) {
    var arguments = new ArrayList<Object>(List.of(command.split(" ")));
    var tool = ExternalTool.named((String) arguments.removeFirst());
    arguments.add(device);
    tool.run(arguments.toArray()).expectSuccess();
  }
}
