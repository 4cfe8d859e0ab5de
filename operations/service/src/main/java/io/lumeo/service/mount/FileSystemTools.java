package io.lumeo.service.mount;

import io.lumeo.block.FileDevice;
import io.lumeo.block.StorageException;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/// Probes, creates, mounts and grows the file systems of block devices.
record FileSystemTools(ExternalToolRunner tools) {
  private static final String MOUNT = "mount";
  private static final int BLKID_NOTHING_FOUND = 2;

  /// Signatures are within this distance of either end of a device.
  private static final int SIGNATURE_BYTES = 1 << 20;

  /// The type of the device's file system, partition table or other signature; empty if it has
  /// none.
  ///
  /// @throws IOException if the device cannot be read, or has several signatures
  Optional<String> probe(Path device) throws IOException {
    var result =
        tools.run(
            "util-linux",
            List.of("blkid", "-p", "-s", "TYPE", "-s", "PTTYPE", "-o", "value", device.toString()));
    if (result.exitCode() == BLKID_NOTHING_FOUND) {
      requireReadable(device); // blkid reports an I/O error in the same way
      return Optional.empty();
    }
    if (result.exitCode() != 0 || result.output().isEmpty()) {
      throw new StorageException.Failed(
          "cannot identify the content of %s (blkid exited with %d); inspect it with 'wipefs %1$s'"
              .formatted(device, result.exitCode()));
    }
    return result.output().lines().findFirst();
  }

  void format(Path device, FileSystemType type) throws IOException {
    tools.runChecked(type.debianPackage(), List.of("mkfs." + type, "-q", device.toString()));
  }

  /// Creates a file system without `lost+found`, which databases and images do not expect. `e2fsck`
  /// creates it when needed.
  void formatEmpty(Path device, FileSystemType type) throws IOException {
    format(device, type);
    if (type == FileSystemType.EXT4) {
      tools.runChecked(
          type.debianPackage(),
          List.of("debugfs", "-w", "-R", "rmdir lost+found", device.toString()));
    }
  }

  void mount(Path device, String type, Path mountPoint, List<String> options) throws IOException {
    var all = String.join(",", requiredOptions(type, options));
    tools.runChecked(
        MOUNT, List.of("mount", "-t", type, "-o", all, device.toString(), mountPoint.toString()));
  }

  /// Adds the options that any mount of this type needs: a snapshot or clone has its origin's UUID,
  /// and XFS mounts no UUID twice unless told to.
  static List<String> requiredOptions(String type, List<String> options) {
    return Stream.concat(options.stream(), Stream.of("nouuid").filter(_ -> type.equals("xfs")))
        .toList();
  }

  /// @param options those of `source`: remounting the result read-only would clear its restrictions
  void bind(Path source, Path target, boolean readOnly, List<String> options) throws IOException {
    var all = new ArrayList<>(List.of(readOnly ? "bind,ro" : "bind"));
    options.stream().filter(Set.of("ro", "nosuid", "nodev", "noexec")::contains).forEach(all::add);
    tools.runChecked(
        MOUNT, List.of("mount", "-o", String.join(",", all), source.toString(), target.toString()));
  }

  /// Unmounts without accessing the mount point, which fails or hangs if the device is dead.
  void unmount(String mountPoint) throws IOException {
    var outcome = tools.run(MOUNT, List.of("umount", "--no-canonicalize", mountPoint));
    if (outcome.exitCode() != 0) {
      var reason = outcome.output().lines().findFirst().orElse("").replaceFirst("\\.$", "");
      throw new StorageException.Busy(
          "cannot unmount %s: %s; close any open files on it".formatted(mountPoint, reason));
    }
  }

  /// Grows a mounted file system to the size of its device.
  void grow(Path device, MountTable.Entry mount) throws IOException {
    var type = FileSystemType.named(mount.type());
    tools.runChecked(
        type.debianPackage(),
        switch (type) {
          case EXT4 -> List.of("resize2fs", device.toString());
          case XFS -> List.of("xfs_growfs", mount.directory());
        });
  }

  AttachmentService.FileSystemUsage usage(Path mountPoint) throws IOException {
    var command =
        List.of("stat", "--file-system", "--format=%S %b %f %a %c %d", mountPoint.toString());
    var numbers =
        Stream.of(tools.runChecked("coreutils", command).split(" "))
            .mapToLong(Long::parseLong)
            .toArray();
    long blockBytes = numbers[0];
    return new AttachmentService.FileSystemUsage(
        numbers[1] * blockBytes,
        (numbers[1] - numbers[2]) * blockBytes,
        numbers[3] * blockBytes,
        numbers[4],
        numbers[4] - numbers[5]);
  }

  private static void requireReadable(Path device) throws IOException {
    try (var file = FileDevice.open(device, FileDevice.AccessMode.READ_ONLY);
        var arena = Arena.ofConfined()) {
      var buffer = arena.allocate(Math.min(SIGNATURE_BYTES, file.sizeBytes()));
      file.read(0, buffer);
      file.read(file.sizeBytes() - buffer.byteSize(), buffer);
    }
  }
}
