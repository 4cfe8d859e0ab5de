package io.lumeo.filesystem;

import io.lumeo.block.FileDevice;
import io.lumeo.block.StorageException;
import io.lumeo.common.RetryWindow;
import io.lumeo.common.text.HumanFormat;
import java.io.File;
import java.io.FileInputStream;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Acts on the file systems of this host's block devices. Everything but measuring requires root.
/// Thread-safe.
public record FileSystemTools(ExternalToolRunner tools) {
  private static final String MOUNT = "mount";
  private static final int BLKID_NOTHING_FOUND = 2;
  private static final int FSCK_ERRORS_LEFT = 4;
  private static final int CAP_SYS_RESOURCE = 24;
  private static final Duration UNMOUNT_TIMEOUT = Duration.ofSeconds(5);
  private static final Duration UNMOUNT_INTERVAL = Duration.ofMillis(200);

  /// Signatures are within this distance of either end of a device.
  private static final int SIGNATURE_BYTES = 1 << 20;

  /// The space of a mounted file system.
  ///
  /// @param availableBytes the free space, less the part that is reserved for root
  public record Space(long sizeBytes, long usedBytes, long availableBytes) {}

  /// The inodes of a mounted file system.
  public record Inodes(long total, long used) {}

  /// The type of the device's file system, partition table or other signature; empty if it has
  /// none.
  ///
  /// @throws IOException if the device cannot be read, or has several signatures
  public Optional<String> probe(Path device) throws IOException {
    var result =
        tools.run(
            "util-linux",
            List.of("blkid", "-p", "-s", "TYPE", "-s", "PTTYPE", "-o", "value", device.toString()));
    if (result.exitCode() == BLKID_NOTHING_FOUND) {
      requireReadable(device); // blkid reports an I/O error in the same way
      return Optional.empty();
    }
    if (result.exitCode() != 0 || result.output().isEmpty()) {
      throw new StorageException.Unavailable(
          "cannot identify the content of %s (blkid exited with %d); inspect it with 'wipefs %1$s'"
              .formatted(device, result.exitCode()));
    }
    return result.output().lines().findFirst();
  }

  /// Creates a file system.
  ///
  /// @param encrypted whether zeroes take space and discards do nothing
  /// @throws IOException if the device is too small, or `mkfs` fails
  public void format(Path device, FileSystemType type, boolean encrypted) throws IOException {
    if (SysfsBlockDevice.of(device).sizeBytes() < type.minimumBytes()) {
      throw new StorageException.InvalidArgument(
          "%s needs a volume of at least %s; grow the volume first"
              .formatted(type, HumanFormat.bytes(type.minimumBytes())));
    }
    var command = new ArrayList<>(List.of("mkfs." + type, "-q"));
    if (encrypted) {
      // Unwritten sectors are random: they hold no stale journal, but may resemble a signature.
      command.addAll(
          type == FileSystemType.EXT4
              ? List.of("-F", "-E", "nodiscard,lazy_itable_init=1,lazy_journal_init=1")
              : List.of("-f", "-K"));
    }
    command.add(device.toString());
    run(type.typeName(), command);
  }

  /// Creates a file system without `lost+found`, which databases and images do not expect. `e2fsck`
  /// creates it when needed.
  ///
  /// @throws IOException as for [#format]
  public void formatEmpty(Path device, FileSystemType type, boolean encrypted) throws IOException {
    format(device, type, encrypted);
    if (type == FileSystemType.EXT4) {
      run(type.typeName(), List.of("debugfs", "-w", "-R", "rmdir lost+found", device.toString()));
    }
  }

  /// Checks an unmounted ext file system if it is marked with errors, and makes the repairs that
  /// lose nothing. Other types check themselves when they are mounted.
  ///
  /// @return the errors that need a manual repair, if any
  public Optional<String> repair(Path device, String type) throws IOException {
    if (!FileSystemCommands.isExt(type)) {
      return Optional.empty();
    }
    var result =
        tools.run(
            FileSystemCommands.debianPackage(type),
            FileSystemCommands.repairExt(device.toString(), false));
    return result.exitCode() < FSCK_ERRORS_LEFT ? Optional.empty() : Optional.of(result.reason());
  }

  /// Replays the journal on a writable device, by a mount that no other process sees.
  ///
  /// @param directory any existing directory
  public void replayJournal(Path device, String type, Path directory) throws IOException {
    var options = options(type, true, List.of("ro", "nosuid", "nodev", "noexec"));
    var result =
        tools.run(
            "util-linux",
            MountSandbox.inMount(type, options, device.toString(), directory, List.of("true")));
    if (result.exitCode() != 0) {
      throw new StorageException.Unavailable(
          "cannot replay the journal of the %s on %s: %s; check a clone with fsck"
              .formatted(type, device, result.reason()));
    }
  }

  /// Mounts a file system.
  ///
  /// @param writableDevice if false, the journal must have been [replayed][#replayJournal]
  /// @param options override those of [FileSystemCommands#mountOptions]
  public void mount(
      Path device, String type, boolean writableDevice, Path mountPoint, List<String> options)
      throws IOException {
    tools.runChecked(
        MOUNT,
        List.of(
            "mount",
            "-t",
            type,
            "-o",
            options(type, writableDevice, options),
            device.toString(),
            mountPoint.toString()));
  }

  private static String options(String type, boolean writableDevice, List<String> more) {
    return Stream.concat(
            FileSystemCommands.mountOptions(type, writableDevice).stream(), more.stream())
        .collect(Collectors.joining(","));
  }

  /// Makes a directory or a device node appear at `target`.
  ///
  /// @param options those of `source`: remounting the result read-only would clear its restrictions
  public void bind(Path source, Path target, boolean readOnly, List<String> options)
      throws IOException {
    var all = new ArrayList<>(List.of(readOnly ? "bind,ro" : "bind"));
    options.stream().filter(Set.of("ro", "nosuid", "nodev", "noexec")::contains).forEach(all::add);
    tools.runChecked(
        MOUNT, List.of("mount", "-o", String.join(",", all), source.toString(), target.toString()));
  }

  /// Unmounts without accessing the mount point, which fails or hangs if the device is dead.
  ///
  /// Tries again for a few seconds, because a file system without users can be busy for a moment:
  /// during a `statfs`, such as that of Lumeo's monitoring, and while a new process holds copies of
  /// its parent's file descriptors. Stops if the mount is gone after a pause: another may be below
  /// it.
  ///
  /// @param mountPoint a canonical path
  /// @throws StorageException.Busy if it keeps open files
  public void unmount(String mountPoint) throws IOException {
    unmount(mountPoint, new RetryWindow(UNMOUNT_TIMEOUT, UNMOUNT_INTERVAL)::awaitNextAttempt);
  }

  /// @param awaitNextAttempt pauses after a failure, or returns false to give up
  void unmount(String mountPoint, BooleanSupplier awaitNextAttempt) throws IOException {
    var device = deviceAt(mountPoint);
    do {
      var outcome = tools.run(MOUNT, List.of("umount", "--no-canonicalize", mountPoint));
      if (outcome.exitCode() == 0) {
        return;
      }
      if (device.isEmpty() || !awaitNextAttempt.getAsBoolean()) {
        throw new StorageException.Busy(
            "cannot unmount %s: %s; close any open files on it"
                .formatted(mountPoint, outcome.reason()));
      }
    } while (deviceAt(mountPoint).equals(device));
  }

  private static Optional<String> deviceAt(String mountPoint) throws IOException {
    return MountTable.read().at(mountPoint).map(MountEntry::device);
  }

  /// Removes a mount from the namespace, even if it has open files.
  ///
  /// @throws IOException if it is not mounted
  public void unmountLazily(String mountPoint) throws IOException {
    tools.runChecked(MOUNT, List.of("umount", "--lazy", "--no-canonicalize", mountPoint));
  }

  /// The reason why this process cannot grow a mounted file system of this type, even as root.
  public Optional<String> growthObstacle(String type) throws IOException {
    if (!type.matches("ext[34]|xfs")) {
      return Optional.of("Lumeo grows only ext4 and XFS, not " + type);
    }
    boolean lacksCapability =
        FileSystemCommands.isExt(type)
            && Files.readAllLines(Path.of("/proc/self/status")).stream()
                .filter(line -> line.startsWith("CapBnd:"))
                .noneMatch(line ->
                    new BigInteger(line.substring("CapBnd:".length()).strip(), 16)
                        .testBit(CAP_SYS_RESOURCE));
    return lacksCapability
        ? Optional.of(
            "without CAP_SYS_RESOURCE, %s grows only when its resized volume is mounted again"
                .formatted(type))
        : Optional.empty();
  }

  /// Grows a mounted file system to the size of its device.
  ///
  /// @param scratch any directory that only root can change
  public void grow(Path device, MountEntry mount, Path scratch) throws IOException {
    var command = FileSystemCommands.grow(mount.type(), device.toString(), scratch.toString());
    if (command.isEmpty()) {
      throw new StorageException.Unsupported(growthObstacle(mount.type()).orElseThrow());
    }
    // The kernel rejects a second resize, and an agent may be growing it as well.
    runIn(List.of("flock", device.toString()), mount, scratch, command);
  }

  /// Grows an unmounted ext file system to the size of its device, after a full check.
  ///
  /// @throws IOException if it has errors or cannot grow
  public void growUnmountedExt(Path device) throws IOException {
    // resize2fs refuses to run if this has left errors.
    tools.run("e2fsprogs", FileSystemCommands.repairExt(device.toString(), true));
    tools.runChecked("e2fsprogs", FileSystemCommands.growExt(device.toString()));
  }

  /// The bytes of a device beyond the end of its unmounted ext or XFS file system; otherwise 0.
  public long unusedDeviceBytes(Path device) throws IOException {
    try (var in = new FileInputStream(device.toFile())) {
      var start = new byte[FileSystemSuperblock.BYTES];
      in.readNBytes(start, 0, start.length);
      long deviceBytes = SysfsBlockDevice.of(device).sizeBytes();
      return deviceBytes
          - new FileSystemSuperblock(ByteBuffer.wrap(start)).sizeBytes().orElse(deviceBytes);
    }
  }

  /// Discards the free space of a mounted file system, and flushes the discards.
  ///
  /// @param scratch any directory that only root can change
  /// @throws IOException if the device does not support discards, or fails
  public void trim(Path device, MountEntry mount, Path scratch) throws IOException {
    // The blocks of a deleted file are free only after the next commit.
    tools.runChecked("coreutils", List.of("sync", "-f", mount.target()));
    runIn(List.of(), mount, scratch, FileSystemCommands.trim(scratch.toString()));
    tools.runChecked("coreutils", List.of("sync", device.toString()));
  }

  /// Measures a mounted file system without device I/O; empty if the caller cannot reach it.
  public Optional<Space> space(String mountPoint) {
    var root = new File(mountPoint);
    long sizeBytes = root.getTotalSpace();
    return sizeBytes == 0
        ? Optional.empty()
        : Optional.of(
            new Space(
                sizeBytes, Math.max(0, sizeBytes - root.getFreeSpace()), root.getUsableSpace()));
  }

  /// Counts the inodes of a mounted file system.
  ///
  /// @throws IOException if the caller cannot reach it
  public Inodes inodes(String mountPoint) throws IOException {
    var counts =
        tools
            .runChecked("coreutils", List.of("stat", "--file-system", "--format=%c %d", mountPoint))
            .split(" ", -1);
    long total = Long.parseLong(counts[0]);
    return new Inodes(total, total - Long.parseLong(counts[1]));
  }

  /// The reason why a mounted file system has stopped working, if it has. Needs no device I/O.
  public Optional<String> failure(MountEntry mount) {
    try {
      Files.readAttributes(Path.of(mount.target()), BasicFileAttributes.class);
      return mount.failure();
    } catch (AccessDeniedException | NoSuchFileException | InvalidPathException _) {
      return mount.failure(); // the caller cannot reach it
    } catch (IOException _) {
      // The options of an XFS do not show this.
      return Optional.of("its file system has shut down after an error; see the kernel log");
    }
  }

  private void runIn(List<String> wrapper, MountEntry mount, Path scratch, List<String> command)
      throws IOException {
    var program = Stream.concat(wrapper.stream(), command.stream()).toList();
    var result = tools.run("util-linux", MountSandbox.atTrustedPath(mount, scratch, program));
    if (result.exitCode() != 0) {
      throw new IOException(
          "%s failed on %s: %s".formatted(command.getFirst(), mount.target(), result.reason()));
    }
  }

  private void run(String type, List<String> command) throws IOException {
    tools.runChecked(FileSystemCommands.debianPackage(type), command);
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
