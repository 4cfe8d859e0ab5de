package io.lumeo.service.mount;

import io.lumeo.block.StorageException;
import io.lumeo.block.TrustedDirectory;
import io.lumeo.problem.Remedy;
import io.lumeo.problem.RemedyAction;
import io.lumeo.storage.FileSystemInfo;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// Mounts and unmounts volumes for `lumeo volume mount`, and records the mounts in a directory.
final class VolumeMounter {
  private static final DeviceAttacher DEVICES = DeviceAttacher.SYSTEM;
  private static final FileSystemTools FILE_SYSTEMS = new FileSystemTools(DEVICES.tools());

  private final Path directory;
  private final MountRecordStore records;

  /// Creates a mounter that keeps its records in `directory`, usually that of a pool or gateway.
  VolumeMounter(Path directory) {
    this.directory = directory;
    this.records = MountRecordStore.of(directory);
  }

  /// A request to mount a volume.
  ///
  /// @param name the key of the mount record: the stored name, or `VOLUME@SNAPSHOT` if there are no
  ///   credentials to resolve it
  /// @param snapshot `VOLUME@SNAPSHOT`; null for a volume, or if it is unknown
  /// @param attachment the name of its attachment
  /// @param written whether the volume contains any data or has an external origin
  /// @param suid whether set-user-ID bits and file capabilities take effect
  /// @param dev whether device files can be opened
  record MountRequest(
      String name,
      @Nullable String snapshot,
      String attachment,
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
  MountRecord mount(MountRequest request, VolumeSource source) throws IOException {
    clearLeftovers(request.name());
    var attached = DEVICES.device(request.attachment());
    if (attached.isPresent()) {
      throw new StorageException.Busy(
          "'%s' is attached as %s, probably for a container; stop that first, or mount a snapshot"
              .formatted(request.displayName(), attached.get()));
    }
    var mountPoint = Files.createDirectories(request.mountPoint()).toRealPath();
    var mount =
        records.write(
            new MountRecord(
                request.name(),
                request.snapshot(),
                mountPoint.toString(),
                request.readOnly(),
                request.attachment()));
    try {
      var device = DEVICES.attach(mount.attachment(), source);
      var type = fileSystem(request, device);
      FILE_SYSTEMS.mount(device, type, mountPoint, options(request, type));
      return mount;
    } catch (IOException e) {
      undoAfter(e, request.name());
      throw e;
    }
  }

  /// Checks that the mount point is valid, and that the volume is not mounted.
  void check(MountRequest request) throws IOException {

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
  }

  static void requireRoot() throws StorageException {
    if (!TrustedDirectory.callerIsRoot()) {
      throw new StorageException.Denied(
          "mounting and unmounting require root; run the command again with sudo");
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

  /// Returns the device's file system type, and formats a blank device if requested.
  private static String fileSystem(MountRequest request, Path device) throws IOException {
    var signature = FILE_SYSTEMS.probe(device);
    var wanted = request.fileSystem();
    if (signature.isPresent()) {
      var found = signature.get();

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
    FILE_SYSTEMS.format(device, wanted);
    return wanted.typeName();
  }

  private static List<String> options(MountRequest request, String type) {
    // Any client that can write the volume controls the owner and mode of its files.
    var options =
        new ArrayList<>(
            List.of(request.suid() ? "suid" : "nosuid", request.dev() ? "dev" : "nodev"));
    if (request.readOnly()) {
      options.add("ro");
      // A snapshot of a mounted file system has a journal to replay, which takes writing.
      switch (type) {
        case "ext3", "ext4" -> options.add("noload");
        case "xfs" -> options.add("norecovery");
        default -> {}
      }
    }
    return options;
  }

  /// Unmounts the volume and detaches its device.
  ///
  /// @param force whether to discard cached writes if the server is not running
  MountRecord umount(MountRecord mount, boolean force) throws IOException {
    requireRoot();
    var problem = isMounted(mount) ? DEVICES.problem(mount.attachment()) : Optional.<String>empty();
    if (problem.isPresent()) {
      if (!force) {
        throw new StorageException.Busy(
            "cannot flush '%s': %s; start its server, or discard unwritten data with --force"
                .formatted(mount.displayName(), problem.get()));
      }
      DEVICES.abort(mount.attachment());
      FILE_SYSTEMS.unmount(mount.mountPoint());
    }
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
      FILE_SYSTEMS.unmount(mount.mountPoint());
    }
    DEVICES.detach(mount.attachment());
    records.remove(mount.volume());
  }

  private static boolean isMounted(MountRecord mount) throws IOException {
    var device = DEVICES.device(mount.attachment());
    return device.isPresent() && MountTable.read().at(mount.mountPoint(), device.get()).isPresent();
  }

  /// Unmounts the volume, from any working directory.
  static Remedy unmountRemedy(String volume, Path directory) {
    return RemedyAction.UNMOUNT_VOLUME.of(volume, directory.toAbsolutePath().normalize());
  }
}
