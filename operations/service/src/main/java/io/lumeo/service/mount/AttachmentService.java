package io.lumeo.service.mount;

import io.lumeo.block.DeviceNumber;
import io.lumeo.block.StorageException;
import io.lumeo.block.holder.VolumeHolder;
import io.lumeo.common.RetryWindow;
import io.lumeo.filesystem.FileSystemCommands;
import io.lumeo.filesystem.FileSystemTools;
import io.lumeo.filesystem.FileSystemType;
import io.lumeo.filesystem.LuksHeaderEditor;
import io.lumeo.filesystem.MountEntry;
import io.lumeo.filesystem.MountTable;
import io.lumeo.filesystem.SysfsBlockDevice;
import io.lumeo.host.Attachment;
import io.lumeo.host.Decryption;
import io.lumeo.host.DeviceAttacher;
import io.lumeo.host.GatewayDirectory;
import io.lumeo.host.LocalAttachmentController;
import io.lumeo.host.VolumeMounter;
import io.lumeo.host.VolumeSource;
import io.lumeo.service.VolumeLookup;
import io.lumeo.service.local.LocalServiceContext;
import io.lumeo.service.local.ResolvedStorageSystem;
import io.lumeo.service.volume.ProvisioningService;
import io.lumeo.service.volume.VolumeService;
import io.lumeo.storage.InventoryScope;
import io.lumeo.storage.Volume;
import io.lumeo.storage.naming.StorageAddress;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.IncompleteCopyValidator;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Attaches and mounts volumes of the default system for plug-ins. Requires root.
///
/// Every method is idempotent, and works from the kernel's state rather than from memory. Methods
/// that take a UUID do not contact the storage system. Calls for one volume must not overlap.
///
/// @param gateway the directory of this host's gateway, for cluster volumes; null for the one in
///   the cluster's directory
/// @param keyFile a temporary file with the key of an encrypted volume; null for the keys that this
///   host knows
public record AttachmentService(
    LocalServiceContext context, @Nullable Path gateway, @Nullable Path keyFile) {
  private static final DeviceAttacher DEVICES = DeviceAttacher.SYSTEM;
  private static final FileSystemTools FILE_SYSTEMS = DEVICES.fileSystems();
  private static final LocalAttachmentController ATTACHMENTS = LocalAttachmentController.SYSTEM;

  /// Replaces [ProvisioningService#BLANK] while the only data of a volume is from `mkfs`.
  private static final String FORMATTING = "lumeo.formatting";

  /// The usage of a mounted file system.
  ///
  /// @param availableBytes the free space, less the part that is reserved for root
  public record FileSystemUsage(
      long sizeBytes, long usedBytes, long availableBytes, long inodes, long usedInodes) {}

  /// A file system that is ready to be mounted.
  ///
  /// @param options those that any mount of it needs
  public record FileSystemDevice(Path device, String type, List<String> options) {}

  /// The state of a path at which a volume is mounted.
  ///
  /// @param usage null for a raw device, and if there is a problem
  /// @param problem the reason why I/O fails or waits, or null
  public record MountStatus(
      long deviceBytes,
      boolean readOnly,
      @Nullable FileSystemUsage usage,
      @Nullable String problem) {}

  /// A service that uses the keys that this host knows.
  public AttachmentService(LocalServiceContext context, @Nullable Path gateway) {
    this(context, gateway, null);
  }

  /// Checks that the caller can attach volumes.
  ///
  /// @throws StorageException.Denied if it is not root
  public static void requireRoot() throws StorageException {
    VolumeMounter.requireRoot();
  }

  /// Attaches a volume for use as a raw device. It will never be formatted.
  ///
  /// @throws StorageException if it cannot be activated or has no address
  public Path attachDevice(Volume volume) throws IOException {
    var device = attach(volume, attachment(volume, Attachment.Purpose.DEVICE));
    markUsed(volume);
    return device;
  }

  /// Attaches a volume, and formats it if it is [blank][ProvisioningService#BLANK] and has no
  /// signature.
  ///
  /// @param type null for the existing one, or else ext4
  /// @throws StorageException.Refused if it holds anything but that file system
  public FileSystemDevice attachFileSystem(Volume volume, @Nullable FileSystemType type)
      throws IOException {
    var attachment = attachment(volume, Attachment.Purpose.MANAGED_MOUNT);
    boolean wasAttached = DEVICES.device(volume.uuid()).isPresent();
    var device = attach(volume, attachment);
    var found = prepare(attachment, volume, device, type);
    if (!wasAttached && !volume.readOnly()) {
      VolumeMounter.requireConsistent(attachment, device, found);
    }
    return new FileSystemDevice(
        device, found, withDiscards(FileSystemCommands.mountOptions(found, !volume.readOnly())));
  }

  /// Without discards, the space of deleted files never returns to the pool.
  private static List<String> withDiscards(List<String> options) {
    return Stream.concat(Stream.of("discard"), options.stream()).toList();
  }

  /// Returns the type of the file system, which a blank volume gets first.
  private String prepare(
      Attachment attachment, Volume volume, Path device, @Nullable FileSystemType type)
      throws IOException {
    if (needsFormatting(attachment, volume, device)) {
      var storage = new ProvisioningService(context);
      storage.retag(volume, List.of(FORMATTING), List.of(ProvisioningService.BLANK));
      FILE_SYSTEMS.formatEmpty(
          device, Objects.requireNonNullElse(type, FileSystemType.EXT4), attachment.decrypts());
      return requireFileSystem(storage.resolve(volume.uuid()), device, type);
    }
    return requireFileSystem(volume, device, type);
  }

  private static boolean needsFormatting(Attachment attachment, Volume volume, Path device)
      throws IOException {
    boolean isBlank = volume.tags().contains(ProvisioningService.BLANK);
    if (isBlank && attachment.decrypts()) {
      return DEVICES.withHeader(attachment, LuksHeaderEditor::isBlank);
    }
    boolean isUnwritten = volume.data() == null || volume.data().usedBytes() == 0;
    return ((isBlank && isUnwritten) || volume.tags().contains(FORMATTING))
        && FILE_SYSTEMS.probe(device).isEmpty();
  }

  private String requireFileSystem(Volume volume, Path device, @Nullable FileSystemType type)
      throws IOException {
    var found = FILE_SYSTEMS.probe(device);

    var wanted = type == null ? List.of(FileSystemType.values()) : List.of(type);
    var name = found.orElse("no file system");
    if (wanted.stream().noneMatch(it -> it.typeName().equals(name))) {
      throw new StorageException.Refused(
          "volume '%s' contains %s instead of %s, and is not formatted because it may hold data"
              .formatted(volume.name(), name, type == null ? "ext4 or xfs" : type));
    }
    markUsed(volume);
    return name;
  }

  /// Mounts a volume as in [#attachFileSystem], and grows a writable file system that is smaller
  /// than the volume. A dead mount without users is replaced. If mounting fails, the volume is
  /// detached again.
  ///
  /// @throws StorageException if the volume cannot be used, or something else is mounted there
  public void mount(
      Volume volume, Path mountPoint, @Nullable FileSystemType type, List<String> options)
      throws IOException {
    var directory = VolumeMounter.canonical(mountPoint);
    var mounted = existingMount(volume.uuid(), directory);
    if (mounted.isPresent() && type != null && !type.typeName().equals(mounted.get().type())) {
      throw new StorageException.AlreadyExists(
          "%s is already mounted as %s, not %s".formatted(directory, mounted.get().type(), type));
    }
    var attachment = attachment(volume, Attachment.Purpose.MANAGED_MOUNT);
    VolumeMounter.<StorageException>mount(
        attachment,
        directory,
        attachment.decrypts() ? options : withDiscards(options),
        device -> prepare(attachment, volume, device, type),
        context::warn);
    VolumeMounter.tryToGrow(() -> grow(volume), context::warn);
  }

  /// Makes a mounted directory or the attached device of a volume appear at `target`.
  ///
  /// @throws StorageException.AlreadyExists if `target` is mounted differently
  public void bind(String uuid, Path source, Path target, boolean readOnly, List<String> options)
      throws IOException {
    var mounted = existingMount(uuid, target);
    if (mounted.isEmpty()) {
      if (Files.isDirectory(source)) {
        Files.createDirectories(target);
      } else if (Files.notExists(target)) {
        Files.createFile(target);
      }
      FILE_SYSTEMS.bind(
          readOnly && !Files.isDirectory(source) ? DEVICES.createReadOnlyView(source) : source,
          target,
          readOnly,
          options);
    } else if (mounted.get().readOnly() != readOnly && !isMountedReadOnly(source)) {
      throw new StorageException.AlreadyExists(
          "%s is already mounted %s".formatted(target, readOnly ? "writable" : "read-only"));
    }
  }

  private static boolean isMountedReadOnly(Path path) throws IOException {
    return MountTable.read().at(canonical(path)).filter(MountEntry::readOnly).isPresent();
  }

  /// Whether a volume's file system has another mount than the one at `mountPoint`.
  public boolean isMountedElsewhere(String uuid, Path mountPoint) throws IOException {
    return ATTACHMENTS.find(uuid).stream()
        .flatMap(status -> status.mountPoints().stream())
        .anyMatch(other -> !VolumeMounter.isPropagated(other, mountPoint.toString()));
  }

  /// Describes the mount at `path`; empty if it is not of this volume.
  public Optional<MountStatus> status(String uuid, Path path) throws IOException {
    var mount = mountOf(uuid, path);
    var status = ATTACHMENTS.find(uuid).orElse(null);
    if (mount.isEmpty() || status == null) {
      return Optional.empty();
    }
    var target = mount.get().target();
    var fileSystem = status.mountPoints().contains(target) ? status.fileSystem() : null;
    var problem =
        fileSystem != null && fileSystem.problem() != null
            ? fileSystem.problem()
            : DEVICES
                .problem(status.attachment())
                .orElseGet(
                    () -> DEVICES.isDetached(status.attachment()) ? DeviceAttacher.DETACHED : null);
    var usage = fileSystem != null && problem == null ? usage(target) : null;
    return Optional.of(
        new MountStatus(
            SysfsBlockDevice.of(Path.of(status.device())).sizeBytes(),
            mount.get().readOnly(),
            usage,
            problem));
  }

  private static @Nullable FileSystemUsage usage(String mountPoint) throws IOException {
    var inodes = FILE_SYSTEMS.inodes(mountPoint);
    return FILE_SYSTEMS
        .space(mountPoint)
        .map(space ->
            new FileSystemUsage(
                space.sizeBytes(),
                space.usedBytes(),
                space.availableBytes(),
                inodes.total(),
                inodes.used()))
        .orElse(null);
  }

  /// Grows the device of an attached volume, and its file system if that is mounted writable.
  public void grow(Volume volume) throws IOException {
    ATTACHMENTS.grow(volume.uuid(), volume.sizeBytes(), true);
    changeReadOnlyView(volume.uuid(), "--set-capacity");
  }

  /// Unmounts everything at `path`, even if its device is dead.
  ///
  /// @throws IOException if it is busy
  public void unmount(Path path) throws IOException {
    var mountPoint = canonical(path);
    ATTACHMENTS.thawAbandoned();
    while (MountTable.read().at(mountPoint).isPresent()) {
      FILE_SYSTEMS.unmount(mountPoint);
    }
  }

  /// Detaches a volume, if it is attached.
  ///
  /// @throws StorageException.Busy if it is still mounted, in any mount namespace
  public void detach(String uuid) throws IOException {
    changeReadOnlyView(uuid, "--detach");
    DEVICES.detach(uuid);
  }

  private static void changeReadOnlyView(String uuid, String option) throws IOException {
    var device = DEVICES.device(uuid);
    var view = device.isPresent() ? DEVICES.readOnlyView(device.get()) : device;
    if (view.isPresent()) {
      DEVICES.tools().runChecked("mount", List.of("losetup", option, view.get().toString()));
    }
  }

  /// The source of a volume, which is activated if necessary.
  VolumeSource source(String system, Volume volume, boolean readOnly) throws IOException {
    var target = context.locator().locate(system);

    var directory = gateway == null ? target.directory() : Optional.of(gateway);
    var own = directory.flatMap(GatewayDirectory::at);
    if (own.isPresent()) {

      return VolumeSource.nbd(own.get().socket().toString(), volume.uuid(), readOnly);
    }
    var address = volume.attributes().address();
    if (address == null && !volume.active() && directory.isEmpty()) {
      var lookup = VolumeLookup.any(new StorageAddress(system, volume.uuid()));
      new VolumeService(context).activate(lookup, true);
      address =
          context
              .read(
                  system,
                  InventoryScope.of(lookup.address().path()),
                  (_, names) -> lookup.resolve(names))
              .attributes()
              .address();
    }
    if (address == null || gateway != null) {
      throw new StorageException.Unavailable(
          gateway == null
              ? "volume '%s' is not exported; start its server".formatted(volume.name())
              : "%s is not the directory of a gateway".formatted(gateway));
    }
    if (address.startsWith("/")) {
      return localDevice(target, address, readOnly);
    }
    return VolumeSource.of(address, volume.uuid(), readOnly);
  }

  /// A device of another host could have the same path as one of this host.
  private static VolumeSource localDevice(
      ResolvedStorageSystem target, String path, boolean readOnly) throws IOException {
    if (!target.configured().setup().settings().location().shell().destination().isEmpty()) {
      throw new StorageException.Unsupported(
          "%s is a device of %s; run this on that host".formatted(path, target.name()));
    }
    return new VolumeSource(path, readOnly);
  }

  private Attachment attachment(Volume volume, Attachment.Purpose purpose) throws IOException {
    var source = source("", IncompleteCopyValidator.check(volume), volume.readOnly());
    if (DEVICES.device(volume.uuid()).isEmpty()) {
      requireNoClient("", volume);
    }
    var directory =
        gateway == null ? context.locator().locate("").directory() : Optional.of(gateway);
    var attachment =
        Attachment.of(volume.uuid(), volume.storedName(), null, directory, purpose, source);
    if (keyFile != null) {
      return attachment.decryptedVolume(new Decryption(keyFile.toString(), true, null));
    }
    return VolumeTags.isEncrypted(volume.tags())
        ? attachment.decryptedVolume(Decryption.with(null))
        : attachment;
  }

  private static Path attach(Volume volume, Attachment attachment) throws IOException {
    var device = DEVICES.attach(attachment);
    DEVICES.grow(volume.uuid(), volume.sizeBytes());
    return device;
  }

  /// A server takes a moment to notice a disconnect.
  void requireNoClient(String system, Volume volume) throws IOException {
    DEVICES.removeIfIncomplete(volume.uuid());
    if (volume.holders().stream().anyMatch(it -> it.access() != VolumeHolder.Access.BLOCKED)) {
      return; // its server decides
    }
    var retries = new RetryWindow(Duration.ofSeconds(3), Duration.ofMillis(200));
    while (context.read(
        system, InventoryScope.POOLS, (storage, _) -> storage.isInUse(volume.uuid()))) {
      if (!retries.awaitNextAttempt()) {

        throw new StorageException.Busy(
            "volume '%s' is in use by another client or host; disconnect that first"
                .formatted(volume.name()));
      }
    }
  }

  private void markUsed(Volume volume) throws IOException {
    new ProvisioningService(context)
        .retag(volume, List.of(), List.of(ProvisioningService.BLANK, FORMATTING));
  }

  /// Empty if nothing is mounted at `path`.
  private static Optional<MountEntry> existingMount(String uuid, Path path) throws IOException {
    var mount = mountOf(uuid, path);
    if (mount.isEmpty() && MountTable.read().at(canonical(path)).isPresent()) {
      throw new StorageException.AlreadyExists(
          "something else is mounted at %s; unmount it first".formatted(path));
    }
    return mount;
  }

  /// The mount at `path`, if it is the volume's file system or its device.
  private static Optional<MountEntry> mountOf(String uuid, Path path) throws IOException {
    var device = DEVICES.device(uuid);
    var table = MountTable.read();
    var mount = table.at(canonical(path));
    if (device.isEmpty() || mount.isEmpty()) {
      return Optional.empty();
    }
    boolean matches =
        table.of(device.get()).contains(mount.get())
            || (mount.get().type().endsWith("tmpfs")
                && (DeviceNumber.at(path).equals(DeviceNumber.at(device.get()))
                    || DeviceNumber.at(path)
                        .equals(
                            DeviceNumber.at(
                                DEVICES.readOnlyView(device.get()).orElse(device.get())))));
    return matches ? mount : Optional.empty();
  }

  /// The path as the mount table has it. Only the parent is accessed.
  private static String canonical(Path path) throws IOException {
    var absolute = path.toAbsolutePath().normalize();
    var parent = absolute.getParent();
    return (parent == null
            ? absolute
            : VolumeMounter.canonical(parent).resolve(absolute.getFileName()))
        .toString();
  }
}
