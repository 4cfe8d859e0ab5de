package io.lumeo.service.mount;

import static java.util.Objects.requireNonNull;

import io.lumeo.block.StorageException;
import io.lumeo.block.TrustedDirectory;
import io.lumeo.common.RetryWindow;
import io.lumeo.problem.Remedy;
import io.lumeo.problem.RemedyAction;
import io.lumeo.service.client.RunningServerInfo;
import io.lumeo.storage.FileSystemInfo;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/// Mounts and unmounts the file systems of served volumes.
///
/// If the kernel has NBD devices, `nbd-client` connects one to the server's socket. Otherwise
/// `nbdfuse` exposes the volume as a file, and `losetup` attaches it. Cluster volumes use
/// `qemu-storage-daemon`, the only client that reconnects and resends requests when a gateway dies.
final class VolumeMounter {
  private static final int WAIT_SECONDS = 60;
  private static final Duration POLL = Duration.ofMillis(20);
  private static final String MOUNT = "mount";
  private static final String UTIL_LINUX = "util-linux";
  private static final String NBD_CLIENT = "nbd-client";

  private final Path directory;
  private final Optional<GatewayDirectory> gateway;
  private final MountRecordStore records;
  private final NbdDevices nbdDevices = new NbdDevices(Path.of("/"));
  private final ExternalToolRunner tools;

  /// Creates a mounter for the volumes served from `directory`.
  VolumeMounter(Path directory, ExternalToolRunner tools) throws IOException {
    this.directory = directory;
    this.gateway = GatewayDirectory.at(directory);
    this.records = MountRecordStore.of(directory);
    this.tools = tools;
  }

  /// A request to mount a volume.
  ///
  /// @param name the key of the mount record: the stored name, or `VOLUME@SNAPSHOT` if there are no
  ///   credentials to resolve it
  /// @param snapshot `VOLUME@SNAPSHOT`; null for a volume, or if it is unknown
  /// @param export the NBD export name
  /// @param written whether the volume contains any data or has an external origin
  /// @param suid whether set-user-ID bits and file capabilities take effect
  /// @param dev whether device files can be opened
  record MountRequest(
      String name,
      @Nullable String snapshot,
      String export,
      Path mountPoint,
      @Nullable FileSystemType fileSystem,
      boolean readOnly,
      boolean written,
      boolean suid,
      boolean dev) {
    String displayName() {
      return MountRecord.displayName(name, snapshot);
    }
  }

  /// Mounts the volume. A failure leaves nothing behind but the mount point.
  MountRecord mount(MountRequest request) throws IOException {
    var socket = check(request);
    requireRoot();
    clearLeftovers(request.name());
    Files.createDirectories(request.mountPoint());
    var mount =
        MountRecord.planned(
                request.name(),
                request.mountPoint().toRealPath().toString(),
                request.readOnly(),
                records.bootId())
            .withSnapshot(request.snapshot());
    try {
      mount = attach(socket, request.export(), mount);
      var type = fileSystem(request, device(mount));
      tools.runChecked(MOUNT, mountCommand(request, mount, type));
      return mount;
    } catch (IOException e) {
      undoAfter(e, request.name());
      throw e;
    }
  }

  /// Checks that a server is running, the mount point is valid, and the volume is not mounted.
  ///
  /// @return the NBD socket
  String check(MountRequest request) throws IOException {
    var socket = gateway.isPresent() ? gateway.get().socket().toString() : serverSocket();
    if (Files.exists(request.mountPoint(), LinkOption.NOFOLLOW_LINKS)
        && !Files.isDirectory(request.mountPoint())) {
      throw new StorageException.InvalidArgument(
          "%s is not a directory; choose another mount point".formatted(request.mountPoint()));
    }
    var mountedAt = mountPoint(request.name());
    if (mountedAt.isPresent()) {
      throw new StorageException.AlreadyExists(
          "'%s' is mounted at %s".formatted(request.displayName(), mountedAt.get()),
          unmountRemedy(request.displayName(), directory)
              .withInstruction("unmount it first with '{command}'"));
    }
    return socket;
  }

  private static void requireRoot() throws StorageException {
    if (!TrustedDirectory.callerIsRoot()) {
      throw new StorageException.Denied(
          "mounting and unmounting require root; run the command again with sudo");
    }
  }

  private String serverSocket() throws IOException {
    var server =
        RunningServerInfo.find(directory)
            .orElseThrow(() ->
                new StorageException.Failed(
                    "no server is running for %s".formatted(directory),
                    RemedyAction.SERVE_POOL
                        .of(directory)
                        .withInstruction("start one with '{command}'")));
    if (server.nbdSocket() == null) {
      throw new StorageException.Unsupported(
          "the server of %s has no Unix socket; start it with --nbd unix".formatted(directory));
    }
    return server.nbdSocket();
  }

  /// The owner of the pool's directory, if that is neither the caller nor root.
  Optional<String> foreignOwner() throws IOException {
    try (var dir = TrustedDirectory.open(directory)) {
      return dir.foreignOwner();
    }
  }

  /// The volume's mount point, if Lumeo has mounted it.
  Optional<String> mountPoint(String name) throws IOException {
    var found = records.read(name);
    return found.isPresent() && isMounted(found.get())
        ? found.map(MountRecord::mountPoint)
        : Optional.empty();
  }

  /// Leftovers of an interrupted mount would block the next.
  private void clearLeftovers(String name) throws IOException {
    var left = records.read(name);
    if (left.isPresent()) {
      undo(left.get());
    }
  }

  private void undoAfter(IOException failure, String name) {
    try {
      clearLeftovers(name);
    } catch (IOException e) {
      failure.addSuppressed(e);
    }
  }

  /// Attaches the volume as a block device.
  private MountRecord attach(String socket, String export, MountRecord mount) throws IOException {
    return nbdDevices.exist() && gateway.isEmpty()
        ? attachNbd(socket, export, mount)
        : attachLoop(socket, export, mount);
  }

  private MountRecord attachNbd(String socket, String export, MountRecord mount)
      throws IOException {
    var device = nbdDevices.findFree();
    var attached = records.write(mount.withDevice(device));
    var command =
        new ArrayList<>(List.of("nbd-client", "-unix", socket, "-N", export, device, "-persist"));
    if (mount.readOnly()) {
      command.add("-R");
    }
    tools.runChecked(NBD_CLIENT, command);
    return records.write(attached.withConnection(awaitConnection(device)));
  }

  /// nbd-client may be a moment ahead of the kernel.
  private NbdDevices.DeviceConnection awaitConnection(String device) throws IOException {
    var retries = new RetryWindow(Duration.ofSeconds(WAIT_SECONDS), POLL);
    while (true) {
      var connection = nbdDevices.connection(device);
      if (connection.isPresent()) {
        return connection.get();
      }
      if (!retries.awaitNextAttempt()) {
        throw new IOException(
            "%s is not connected after %d seconds".formatted(device, WAIT_SECONDS));
      }
    }
  }

  private MountRecord attachLoop(String socket, String export, MountRecord mount)
      throws IOException {
    var exposed = exposeAsFile(socket, export, mount);
    var command = new ArrayList<>(List.of("losetup", "--find", "--show"));
    if (mount.readOnly()) {
      command.add("--read-only");
    }
    command.add(disk(exposed).toString());
    return records.write(exposed.withDevice(tools.runChecked(MOUNT, command)));
  }

  private MountRecord exposeAsFile(String socket, String export, MountRecord mount)
      throws IOException {
    var fuse = Files.createTempDirectory("lumeo-volume-");
    var planned = saveRecord(mount.withFuse(fuse.toString(), null), fuse);
    var program = gateway.isPresent() ? NbdFuseClient.QEMU : NbdFuseClient.NBDFUSE;
    long running =
        program.start(
            tools,
            new NbdFuseClient.FuseExport(socket, export, disk(planned), mount.readOnly()),
            pid -> records.write(mount.withFuse(fuse.toString(), pid)));
    return mount.withFuse(fuse.toString(), running);
  }

  /// The mount point is a new directory of the caller's. In the pool's directory, which may be
  /// another user's, a link could make root mount over anything.
  private MountRecord saveRecord(MountRecord mount, Path fuse) throws IOException {
    try {
      return records.write(mount);
    } catch (IOException e) {
      Files.delete(fuse);
      throw e;
    }
  }

  private static String device(MountRecord mount) {
    return requireNonNull(mount.device());
  }

  private static Path disk(MountRecord mount) {
    return Path.of(requireNonNull(mount.fuseDirectory()), "disk");
  }

  /// Returns the device's file system type, and formats a blank device if requested.
  private String fileSystem(MountRequest request, String device) throws IOException {
    var probe =
        tools.run(
            UTIL_LINUX,
            List.of("blkid", "-p", "-s", "TYPE", "-s", "PTTYPE", "-o", "value", device));
    var wanted = request.fileSystem();
    if (!probe.output().isEmpty()) {
      var found = probe.output().lines().findFirst().orElse("");
      if (found.equals(FileSystemInfo.ENCRYPTED)) {
        throw new StorageException.InvalidArgument(
            ("'%s' is encrypted; attach it with nbd-client, unlock it with cryptsetup and"
                    + " mount the unlocked device")
                .formatted(request.displayName()));
      }
      if (found.equals("gpt") || found.equals("dos")) {
        throw new StorageException.InvalidArgument(
            "'%s' has partitions (%s); attach it with nbd-client and mount one of them, such as /dev/nbd0p1"
                .formatted(request.displayName(), found));
      }
      if (wanted != null && !found.equals(wanted.typeName())) {
        throw new StorageException.AlreadyExists(
            "'%s' already contains %s and will not be reformatted; omit --fs to mount it"
                .formatted(request.displayName(), found));
      }
      return found;
    }
    if (request.readOnly()) {
      throw new StorageException.ReadOnly(
          "'%s' has no file system and is read-only; create the file system on a writable volume"
              .formatted(request.displayName()));
    }
    if (wanted == null) {
      throw new StorageException.InvalidArgument(
          "'%s' has no file system; create one with --fs ext4 or --fs xfs"
              .formatted(request.displayName()));
    }
    if (request.written()) {
      throw new StorageException.AlreadyExists(
          ("'%s' contains unrecognized data and will not be formatted; create a new volume,"
                  + " or trim this one if the data is not needed")
              .formatted(request.displayName()));
    }
    tools.runChecked(wanted.debianPackage(), wanted.mkfsCommand(device));
    return wanted.typeName();
  }

  private static List<String> mountCommand(MountRequest request, MountRecord mount, String type) {
    // Any client that can write the volume controls the owner and mode of its files.
    var options =
        new ArrayList<>(
            List.of(request.suid() ? "suid" : "nosuid", request.dev() ? "dev" : "nodev"));
    if (mount.readOnly()) {
      options.add("ro");
      // A snapshot of a mounted file system has a journal to replay, which takes writing.
      switch (type) {
        case "ext3", "ext4" -> options.add("noload");
        case "xfs" -> options.add("norecovery");
        default -> {}
      }
    }
    if (type.equals("xfs")) {
      // A snapshot has its origin's UUID, and XFS mounts no UUID twice unless told to.
      options.add("nouuid");
    }
    return List.of(
        "mount", "-t", type, "-o", String.join(",", options), device(mount), mount.mountPoint());
  }

  /// Unmounts the volume and detaches its devices.
  MountRecord umount(MountRecord mount) throws IOException {
    requireRoot();
    undo(mount);
    return mount;
  }

  /// Returns the mount record with this key. `name` is for the error message.
  MountRecord find(String key, String name) throws IOException {
    return records
        .read(key)
        .orElseThrow(() ->
            new StorageException.NotFound(
                "'%s' is not mounted by '%s'"
                    .formatted(name, RemedyAction.MOUNT_VOLUME.of().command())));
  }

  /// Undoes the steps in reverse order, skipping those that are not in effect.
  private void undo(MountRecord mount) throws IOException {
    if (isMounted(mount)) {
      unmount(mount.mountPoint());
    }
    if (mount.device() != null) {
      detach(mount, mount.device());
    }
    if (mount.fuseDirectory() != null) {
      stopFuse(mount, mount.fuseDirectory());
    }
    records.remove(mount.volume());
  }

  private void unmount(String mountPoint) throws IOException {
    var outcome = tools.run(MOUNT, List.of("umount", mountPoint));
    if (outcome.exitCode() != 0) {
      var reason = outcome.output().lines().findFirst().orElse("").replaceFirst("\\.$", "");
      throw new StorageException.Busy(
          "cannot unmount %s: %s; close any open files on it".formatted(mountPoint, reason));
    }
  }

  private void detach(MountRecord mount, String device) throws IOException {
    if (mount.fuseDirectory() == null) {
      if (isSameConnection(mount, nbdDevices.connection(device))) {
        tools.runChecked(NBD_CLIENT, List.of("nbd-client", "-d", device));
      }
    } else if (isSameLoopDevice(mount, device)) {
      tools.runChecked(MOUNT, List.of("losetup", "--detach", device));
    }
  }

  /// Another process may have reconnected an NBD device whose server went away.
  private static boolean isSameConnection(
      MountRecord mount, Optional<NbdDevices.DeviceConnection> now) {
    var recorded = mount.connection();
    return recorded != null && now.filter(recorded::matches).isPresent();
  }

  /// Another process may have reused a freed loop device.
  private static boolean isSameLoopDevice(MountRecord mount, String device) {
    var backing =
        Path.of("/sys/block", Path.of(device).getFileName().toString(), "loop/backing_file");
    try {
      return Files.readString(backing).strip().equals(disk(mount).toString());
    } catch (IOException _) {
      return false; // it is detached, or being detached (ENODEV)
    }
  }

  private void stopFuse(MountRecord mount, String fuseDirectory) throws IOException {
    // nbdfuse shows a single file by mounting over its directory, qemu by mounting over the file.
    for (var covered : List.of(fuseDirectory, disk(mount).toString())) {
      if (MountTable.read().at(covered).isPresent()) {
        unmountFuse(mount.displayName(), covered);
      }
    }
    if (mount.fusePid() != null) {
      awaitExit(mount.fusePid());
    }
    Files.deleteIfExists(disk(mount));
    Files.deleteIfExists(Path.of(fuseDirectory));
  }

  /// The kernel releases a loop device's file shortly after the detach, or later if another process
  /// is probing the device.
  private void unmountFuse(String volume, String fuseDirectory) throws IOException {
    var retries = new RetryWindow(Duration.ofSeconds(WAIT_SECONDS), POLL);
    while (tools.run(MOUNT, List.of("umount", fuseDirectory)).exitCode() != 0) {
      if (!retries.awaitNextAttempt()) {
        throw new StorageException.Busy(
            "'%s' is unmounted, but another process still has its device open".formatted(volume),
            unmountRemedy(volume, directory).withInstruction("retry '{command}' in a moment"));
      }
    }
  }

  /// nbdfuse exits on unmount and qemu on a signal; until then they may still be sending.
  private static void awaitExit(long pid) throws IOException {
    var process =
        ProcessHandle.of(pid)
            .filter(it -> NbdFuseClient.NBDFUSE.matches(it) || NbdFuseClient.QEMU.matches(it));
    if (process.isEmpty()) {
      return;
    }
    process.filter(NbdFuseClient.QEMU::matches).ifPresent(ProcessHandle::destroy);
    try {
      process.get().onExit().get(WAIT_SECONDS, TimeUnit.SECONDS);
    } catch (TimeoutException e) {
      throw new StorageException.Busy(
          "the NBD client (process " + pid + ") did not exit; stop it manually");
    } catch (ExecutionException e) {
      throw new IOException("the NBD client (process " + pid + ") cannot be monitored", e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted");
    }
  }

  /// Whether the device that was set up, and no other under its name, is mounted where it was.
  private boolean isMounted(MountRecord mount) throws IOException {
    var device = mount.device();
    return device != null
        && MountTable.read()
            .at(mount.mountPoint())
            .filter(entry -> entry.source().equals(device))
            .isPresent()
        && !isDeviceReused(mount, device);
  }

  /// A disconnected device has no owner, so a remaining mount on it is Lumeo's.
  private boolean isDeviceReused(MountRecord mount, String device) throws IOException {
    if (mount.fuseDirectory() != null) {
      return !isSameLoopDevice(mount, device);
    }
    var now = nbdDevices.connection(device);
    return now.isPresent() && !isSameConnection(mount, now);
  }

  /// Unmounts the volume, from any working directory.
  static Remedy unmountRemedy(String volume, Path directory) {
    return RemedyAction.UNMOUNT_VOLUME.of(volume, directory.toAbsolutePath().normalize());
  }
}
