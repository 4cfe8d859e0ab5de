package io.lumeo.host.image;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.StorageException;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.filesystem.ExternalToolRunner;
import io.lumeo.host.image.MountableImage.Partition;
import io.lumeo.nbd.server.TemporaryNbdServer;
import java.io.BufferedReader;
import java.io.Closeable;
import java.io.IOException;
import java.io.Writer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;

/// The virtual machine of libguestfs, which mounts the file systems of one disk and shows them to
/// root through FUSE. It activates the disk's volume groups in its own kernel. Its writes go to a
/// temporary overlay. Not thread-safe.
final class GuestAppliance implements Closeable {
  private static final ExternalToolRunner TOOLS = new ExternalToolRunner();
  private static final String LVM_ROOT = "/lvm";

  /// Without KVM, the first start builds and boots the appliance for minutes.
  private static final long START_TIMEOUT_MINUTES = 15;

  /// The guest chooses these names, and a line of `guestfish` can run commands on the host.
  private static final Pattern LOGICAL_VOLUME = Pattern.compile("/dev((/[\\w+][\\w+.-]*){2})");

  private final String name;
  private final Path mountPoint;
  private final Process process;
  private final Writer commands;
  private final BufferedReader output;
  private final CloseableStack resources;
  private final List<String> logicalVolumes = new ArrayList<>();
  private final List<String> volumeFailures = new ArrayList<>();

  /// The errors of the partitions that could not be mounted, by their numbers.
  private final Map<Integer, String> failures = new HashMap<>();

  private GuestAppliance(String name, Path mountPoint, Process process, CloseableStack resources) {
    this.name = name;
    this.mountPoint = mountPoint;
    this.process = process;
    this.resources = resources;
    commands = process.outputWriter(UTF_8);
    output = process.inputReader(UTF_8);
  }

  /// Boots an appliance, and mounts partitions.
  ///
  /// @throws StorageException.Unsupported if libguestfs is not installed
  static GuestAppliance start(
      String name,
      BlockDevice disk,
      int sectorBytes,
      List<Partition> partitions,
      MountDirectory directory)
      throws IOException {
    if (!TOOLS.canRun("guestfish")) {
      throw new StorageException.Unsupported(
          "%s contains %s, which Lumeo reads with libguestfs; install the package guestfish or libguestfs"
              .formatted(name, partitions.getFirst().type()));
    }
    var resources = new CloseableStack();
    try {
      var socket = directory.newFile("socket");
      resources.add(TemporaryNbdServer.start(disk, socket));
      var mountPoint = directory.newMountPoint();
      var builder = new ProcessBuilder("guestfish", "--no-progress-bars").redirectErrorStream(true);
      // Under libvirt, QEMU would run as a user who cannot reach the socket.
      builder.environment().put("LIBGUESTFS_BACKEND", "direct");
      var appliance =
          new GuestAppliance(name, mountPoint, TOOLS.start("guestfish", builder), resources);
      resources.onClose(appliance::stop);
      appliance.boot(socket, sectorBytes, partitions);
      return appliance;
    } catch (IOException | RuntimeException e) {
      try (resources) {
        throw e;
      }
    }
  }

  /// The root of one of the partitions that it was started with.
  Path root(Partition partition) throws StorageException {
    var failure = failures.get(partition.number());
    if (failure != null) {
      throw new StorageException.Unavailable(
          "cannot mount the %s of %s: %s".formatted(partition.type(), name, failure));
    }
    return Path.of(mountPoint + (partition.isLvm() ? LVM_ROOT : "/" + partition.number()));
  }

  /// `/GROUP/VOLUME` for each logical volume that has a file system.
  List<String> logicalVolumes() {
    return logicalVolumes;
  }

  /// The errors of the logical volumes that have content, but could not be mounted.
  List<String> volumeFailures() {
    return volumeFailures;
  }

  @Override
  public void close() throws IOException {
    resources.close();
  }

  private void boot(Path socket, int sectorBytes, List<Partition> partitions) throws IOException {
    var booted = new CompletableFuture<Boolean>();
    var _ =
        booted
            .completeOnTimeout(false, START_TIMEOUT_MINUTES, TimeUnit.MINUTES)
            .thenAccept(inTime -> {
              if (!inTime) {
                kill();
              }
            });
    try {
      run(
          "add '' protocol:nbd server:unix:%s format:raw readonly:true blocksize:%d"
              .formatted(socket, sectorBytes),
          "run",
          "mkmountpoint " + LVM_ROOT);
      for (var partition : partitions.stream().filter(it -> !it.isLvm()).toList()) {
        int number = partition.number();
        var errors = mount("/dev/sda" + (number == 0 ? "" : number), "/" + number);
        if (!errors.isEmpty()) {
          failures.put(number, describe(errors));
        }
      }
      if (partitions.stream().anyMatch(Partition::isLvm)) {
        mountLogicalVolumes();
      }
      run("mount-local %s readonly:true options:use_ino".formatted(mountPoint));
      commands.write("mount-local-run\n");
      commands.close();
      Thread.ofPlatform().daemon().start(this::discardOutput);
      TOOLS.runChecked(
          "mount",
          List.of(
              "mount", "-o", "remount,bind,ro,nosuid,nodev,nosymfollow", mountPoint.toString()));
    } finally {
      booted.complete(true);
    }
  }

  /// Also those that are not activated at boot.
  private void mountLogicalVolumes() throws IOException {
    run("-vg-activate-all true");
    for (var line : run("lvs")) {
      var volume = LOGICAL_VOLUME.matcher(line);
      if (!volume.matches()) {
        continue;
      }
      var type = String.join(" ", run("-vfs-type " + line));
      if (type.isEmpty() || type.equals("swap")) {
        continue;
      }
      var path = LVM_ROOT + volume.group(1);
      run("-mkmountpoint " + path.substring(0, path.lastIndexOf('/'))); // it may exist
      var errors = mount(line, path);
      if (errors.isEmpty()) {
        logicalVolumes.add(volume.group(1));
      } else {
        run("-rmmountpoint " + path);
        volumeFailures.add(
            "cannot mount the logical volume %s of %s: %s".formatted(line, name, describe(errors)));
      }
    }
  }

  /// Returns the lines of its error.
  private List<String> mount(String device, String path) throws IOException {
    return run("mkmountpoint " + path, "-mount-ro %s %s".formatted(device, path));
  }

  /// Runs commands and returns their output. `guestfish` exits if one fails that lacks a leading
  /// `-`.
  private List<String> run(String... lines) throws IOException {
    var end = UUID.randomUUID().toString();
    commands.write(String.join("\n", lines) + "\necho " + end + "\n");
    commands.flush();
    var printed = new ArrayList<String>();
    for (var line = output.readLine(); !end.equals(line); line = output.readLine()) {
      if (line == null) {
        throw new StorageException.Unavailable(
            "libguestfs cannot open %s (%s); check it with libguestfs-test-tool"
                .formatted(name, describe(printed)));
      }
      printed.add(line);
    }
    return printed;
  }

  /// It would stop at a full pipe, and a damaged file system may make it print without end.
  private void discardOutput() {
    try {
      output.transferTo(Writer.nullWriter());
    } catch (IOException _) {
      // Killing the process has closed the pipe.
    }
  }

  private static String describe(List<String> errors) {
    return errors.isEmpty() ? "it was stopped" : HumanFormat.sanitize(errors.getFirst());
  }

  /// After the unmount it exits by itself and deletes its overlay, unless a file is still open.
  private void stop() throws IOException {
    try (Closeable _ = this::kill) {
      MountDirectory.unmountEverywhere(mountPoint);
      var _ = process.onExit().completeOnTimeout(process, 10, TimeUnit.SECONDS).join();
    }
  }

  private void kill() {
    process.descendants().forEach(ProcessHandle::destroyForcibly);
    process.destroyForcibly().onExit().join();
  }
}
