package io.lumeo.host;

import io.lumeo.block.StorageException;
import io.lumeo.block.TrustedDirectory;
import io.lumeo.common.BoundedCall;
import io.lumeo.common.BoundedProbes;
import io.lumeo.common.RetryWindow;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.filesystem.FileSystemTools;
import io.lumeo.filesystem.MountTable;
import io.lumeo.filesystem.SysfsBlockDevice;
import io.lumeo.host.share.ShareManager;
import io.lumeo.problem.RemedyAction;
import io.lumeo.storage.FileSystemInfo;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import java.util.function.Supplier;

/// Attaches, checks and mounts volumes on this host, for commands, fstab and plug-ins. Requires
/// root. Thread-safe.
public final class VolumeMounter {
  private static final DeviceAttacher DEVICES = DeviceAttacher.SYSTEM;
  private static final LocalAttachmentController ATTACHMENTS = LocalAttachmentController.SYSTEM;
  private static final FileSystemTools FILE_SYSTEMS = DEVICES.fileSystems();

  /// How long a forced unmount waits for storage that makes no progress.
  private static final Duration FORCE_TIMEOUT = Duration.ofSeconds(10);

  /// More than ext4 leaves unused at the end of a device.
  private static final long MIN_OFFLINE_GROWTH_BYTES = 16L << 20;

  /// Decides what is mounted from a device, and may format it.
  @FunctionalInterface
  public interface ContentPolicy<E extends Exception> {
    /// Returns the type of the file system.
    ///
    /// @throws E if the content must not be mounted
    String prepare(Path device) throws E, IOException;
  }

  private VolumeMounter() {}

  /// Checks that the caller is root.
  ///
  /// @throws StorageException if it is not
  public static void requireRoot() throws StorageException {
    if (!TrustedDirectory.callerIsRoot()) {
      throw new StorageException.Denied(
          "mounting and unmounting require root; run the command again with sudo");
    }
  }

  /// Checks that no volume is attached from a pool.
  ///
  /// @throws StorageException.Busy if one is
  public static void requireNoAttachment(Path directory) throws IOException {
    var attached = LocalAttachmentController.SYSTEM.list(it -> it.isFrom(directory));
    if (!attached.isEmpty()) {
      throw new StorageException.Busy(
          attached.getFirst().description(), attached.getFirst().releaseRemedy());
    }
  }

  /// Mounts a volume, unless it is mounted there and works. A writable file system is checked
  /// first, and grown to fill the volume. A failure leaves nothing behind but the mount point.
  ///
  /// @param mountPoint a [canonical][#canonical] path
  /// @param warnings receives what went wrong without preventing the mount
  /// @return the device
  /// @throws E if the policy rejects its content
  public static <E extends Exception> Path mount(
      Attachment attachment,
      Path mountPoint,
      List<String> options,
      ContentPolicy<E> content,
      Consumer<String> warnings)
      throws E, IOException {
    try (var _ = DEVICES.lockSequence(attachment.id())) {
      releaseIfUnusable(attachment.id(), mountPoint, warnings);
      var existing = DEVICES.device(attachment.id());
      var table = MountTable.read();
      var mounted = table.at(mountPoint.toString());
      if (mounted.isPresent()
          && (existing.isEmpty() || !table.of(existing.get()).contains(mounted.get()))) {
        throw new StorageException.AlreadyExists(
            "something else is mounted at %s; unmount it first".formatted(mountPoint));
      }
      var device = DEVICES.attach(attachment);
      try {
        if (mounted.isEmpty()) {
          mountDevice(attachment, device, content.prepare(device), mountPoint, options, warnings);
        }
      } catch (Exception e) {
        try (Closeable _ = existing.isEmpty() ? () -> DEVICES.detach(attachment.id()) : null) {
          throw e;
        }
      }
      if (attachment.purpose() == Attachment.Purpose.MOUNT) {
        DEVICES.detachWhenUnused(attachment, device);
      }
      return device;
    }
  }

  /// Releases a dead mount that has no user, and what an interrupted command has left.
  private static void releaseIfUnusable(String id, Path mountPoint, Consumer<String> warnings)
      throws IOException {
    var status = ATTACHMENTS.find(id).orElse(null);
    if (status == null) {
      return;
    }
    var fileSystem = status.fileSystem();
    if (fileSystem == null
        && status.attachment().purpose() == Attachment.Purpose.MOUNT
        && DEVICES.kernel.isUnclaimed(Path.of(status.device()))) {
      DEVICES.detach(id);
    } else if (fileSystem != null && status.is(FileSystemInfo.MountState.FAILED)) {
      var failure =
          "the mount of '%s' has failed: %s"
              .formatted(status.attachment().displayName(), fileSystem.problem());
      var other =
          status.mountPoints().stream()
              .filter(path -> !isPropagated(path, mountPoint.toString()))
              .findFirst();
      if (other.isPresent()) {
        throw new StorageException.Busy(
            "%s; it is replaced once %s is unmounted".formatted(failure, other.get()));
      }
      release(status, false);
      warnings.accept(failure + "; mounting it again");
    }
  }

  private static void mountDevice(
      Attachment attachment,
      Path device,
      String type,
      Path mountPoint,
      List<String> options,
      Consumer<String> warnings)
      throws IOException {
    boolean writable = !attachment.source().readOnly();
    long unusedBytes = 0;
    if (writable && !options.contains("ro") && DEVICES.kernel.isUnclaimed(device)) {
      requireConsistent(attachment, device, type);
      unusedBytes = FILE_SYSTEMS.unusedDeviceBytes(device);
    }
    boolean growsOnline = FILE_SYSTEMS.growthObstacle(type).isEmpty();
    if (!growsOnline && unusedBytes >= MIN_OFFLINE_GROWTH_BYTES) {
      tryToGrow(() -> FILE_SYSTEMS.growUnmountedExt(device), warnings);
    }
    var all = new ArrayList<>(options);
    if (!writable) {
      all.add("ro");
    } else if (attachment.decrypts() && type.equals("ext4")) {
      all.addFirst("noinit_itable"); // encrypted zeroes would take 1.6% of the volume's size
    }
    Files.createDirectories(mountPoint);
    FILE_SYSTEMS.mount(device, type, writable, mountPoint, all);
    if (growsOnline && unusedBytes > 0) {
      tryToGrow(() -> ATTACHMENTS.grow(attachment.id(), 0, true), warnings);
    }
  }

  /// Checks an unmounted file system before it is mounted writable.
  ///
  /// @throws StorageException.Damaged if it needs a manual repair
  public static void requireConsistent(Attachment attachment, Path device, String type)
      throws IOException {
    var errors = FILE_SYSTEMS.repair(device, type);
    if (errors.isPresent()) {
      throw new StorageException.Damaged(
          "the file system of '%s' has errors that need a manual repair (%s)"
              .formatted(attachment.displayName(), errors.get()),
          RemedyAction.ATTACH_VOLUME
              .of(attachment.displayName())
              .withInstruction(
                  "take a snapshot, get a device with '{command}', and run e2fsck on it"));
    }
  }

  /// An attempt to grow a file system.
  public interface Growth {
    /// Grows it.
    ///
    /// @throws IOException if it keeps its size

    void run() throws IOException;
  }

  /// Grows a file system, and only warns if that fails. A full pool must not keep a volume from
  /// being mounted.
  public static void tryToGrow(Growth growth, Consumer<String> warnings) {
    try {
      growth.run();
    } catch (IOException e) {
      warnings.accept("the file system does not fill its volume: " + e.getMessage());
    }
  }

  /// Removes all mounts of an attachment, and detaches it.
  ///
  /// @param force whether to discard cached writes if its server is not running
  /// @throws StorageException.Busy if a program or container uses it
  public static void unmount(String id, boolean force) throws IOException {
    requireRoot();
    try (var _ = DEVICES.lockSequence(id)) {
      var status = ATTACHMENTS.find(id);
      if (status.isPresent()) {
        release(status.get(), force);
      }
    }
  }

  /// As [#unmount], but fails the volume's I/O if that waits, now or during the unmount. That needs
  /// neither its server, nor its users, nor the locks of other commands. A volume that works is
  /// unmounted cleanly.
  ///
  /// @param warnings is told if data was discarded, and if programs keep the failed device
  /// @throws StorageException.Busy if it works, and a program or container uses it
  public static void forceUnmount(AttachmentStatus status, Consumer<String> warnings)
      throws IOException {
    requireRoot();
    var attachment = status.attachment();
    if (attachment.isOwnDevice()) {
      unmount(attachment.id(), true);
    } else if (!responds(status) || !unmountUnlessStalled(status)) {
      DEVICES.abort(attachment.id());
      warnings.accept(
          "disconnected '%s'; any unwritten data is lost".formatted(attachment.displayName()));
      releaseAborted(status, warnings);
    }
  }

  private static boolean responds(AttachmentStatus status) throws IOException {
    var attachment = status.attachment();
    if (status.is(FileSystemInfo.MountState.FAILED)
        || DEVICES.isAborted(attachment)
        || attachment.source().isServerStopped()) {
      return false;
    }
    Supplier<Boolean> recovery =
        () -> {
          DEVICES.tryToRecover(attachment);
          return !DEVICES.isDetached(attachment);
        };
    return reachesServer(status)
        && new BoundedProbes(FORCE_TIMEOUT).ask(attachment, recovery).orElse(true)
        && !DEVICES.hasLostProxy(attachment)
        && !isStalled(status);
  }

  /// The device's connection may work although a new one fails or is slow, so the device decides.
  private static boolean reachesServer(AttachmentStatus status) throws IOException {
    var source = status.attachment().source();
    if (!status.attachment().isUnreadable() && source.probeServer().isEmpty()) {
      return true;
    }
    return source.socket().isEmpty()
        ? DEVICES.kernel.completesRead(Path.of(status.device()))
        : progressesLocally(status);
  }

  /// Whether a server on this host listens, and the device does not stall. An idle device needs a
  /// read to show that.
  private static boolean progressesLocally(AttachmentStatus status) throws IOException {
    var source = status.attachment().source();
    return source.socket().isPresent()
        && !source.isServerGone()
        && finishesUnless(
            () -> DEVICES.kernel.completesRead(Path.of(status.device())), () -> isStalled(status));
  }

  private static boolean isStalled(AttachmentStatus status) throws IOException {
    try {
      return SysfsBlockDevice.of(Path.of(status.device())).isStalledFor(FORCE_TIMEOUT);
    } catch (NoSuchFileException _) {
      return false; // it has just been removed
    }
  }

  /// Returns false if the device stalls first, as when the last writes find the pool full.
  private static boolean unmountUnlessStalled(AttachmentStatus status) throws IOException {
    try {
      return finishesUnless(
          () -> {
            unmount(status.attachment().id(), true);
            return true;
          },
          () -> isStalled(status) || !reachesServer(status));
    } catch (IOException e) {
      if (DEVICES.isAborted(status.attachment())) {
        return false;
      }
      throw e;
    }
  }

  /// Runs `work` on another thread, and returns false if it `hangs` before it ends.
  private static boolean finishesUnless(Callable<Boolean> work, DeviceAttacher.Condition hangs)
      throws IOException {
    var call = BoundedCall.start("unmount", work);
    while (call.await(Duration.ofSeconds(1)).result().isEmpty()) {
      if (hangs.holds() && !call.isDone()) {
        return false;
      }
    }
    return true;
  }

  /// The daemon removes the rest when the last user of the device is gone.
  private static void releaseAborted(AttachmentStatus status, Consumer<String> warnings)
      throws IOException {
    var attachment = status.attachment();
    try {
      ShareManager.SYSTEM.withdraw(attachment.id());
    } catch (IOException e) {
      warnings.accept("its share has not ended yet: " + e.getMessage());
    }
    var device = DEVICES.device(attachment.id()).orElse(null);
    if (device != null) {
      removeMounts(status, true);
    }
    try {
      DEVICES.detach(attachment.id());
    } catch (StorageException.Busy _) {
      if (device != null && DEVICES.device(attachment.id()).isPresent()) {
        DEVICES.detachWhenUnused(attachment, device);
      }
      warnings.accept(
          "%s is still open or mounted in a container, and all its I/O fails; stop its users before you mount '%s' again"
              .formatted(status.device(), attachment.displayName()));
    }
  }

  private static void release(AttachmentStatus status, boolean force) throws IOException {
    var attachment = status.attachment();
    DEVICES.tryToRecover(attachment);
    var problem = DEVICES.problem(attachment);
    if (force
        && problem.isPresent()
        && !DEVICES.hasLostProxy(attachment)
        && !DEVICES.isAborted(attachment)
        && progressesLocally(status)) {
      problem = Optional.empty(); // only a new connection has timed out
    }
    boolean mayHaveWrites =
        !attachment.source().readOnly()
            && !status.is(FileSystemInfo.MountState.FAILED)
            && !DEVICES.isAborted(attachment);
    if (problem.isPresent() && mayHaveWrites && !force) {
      throw new StorageException.Busy(
          "cannot flush '%s': %s; start its server, or discard unwritten data with --force"
              .formatted(attachment.displayName(), problem.get()));
    }
    if (!force || problem.isEmpty()) {
      requireNoContainer(status);
    }
    if (problem.isPresent()) {
      DEVICES.abort(attachment.id());
    }
    boolean hadShare = ShareManager.SYSTEM.find(attachment.id()).isPresent();
    ShareManager.SYSTEM.withdrawFor(attachment.id(), force, () -> removeMounts(status, false));
    DEVICES.detach(attachment.id());
    if (hadShare) {
      releaseUnmountedSnapshots(attachment);
    }
  }

  /// Does at once what the daemon would do for those of a snapshot directory, so that a rollback
  /// can follow.
  private static void releaseUnmountedSnapshots(Attachment volume) throws IOException {
    for (var snapshot :
        DEVICES.records(
            it -> it.hasOverlay() && Objects.equals(it.directory(), volume.directory()))) {
      DEVICES.removeIfIncomplete(snapshot.id());
    }
  }

  private static void removeMounts(AttachmentStatus status, boolean evenIfBusy) throws IOException {
    var device = Path.of(status.device());
    ATTACHMENTS.thawIfAbandoned(status.attachment().id(), device);
    for (var mountPoint : status.mountPoints().reversed()) {
      var table = MountTable.read();
      // An earlier unmount may have propagated to it, or another file system may cover it.
      if (table.at(mountPoint).filter(table.of(device)::contains).isEmpty()) {
        continue;
      }
      if (evenIfBusy) {
        FILE_SYSTEMS.unmountLazily(mountPoint);
      } else {
        FILE_SYSTEMS.unmount(mountPoint);
      }
    }
  }

  /// Unmounting on the host would succeed, and leave the container's mount unmonitored. A container
  /// that is starting holds a copy of every mount for a moment.
  private static void requireNoContainer(AttachmentStatus status) throws IOException {
    var retries = new RetryWindow(Duration.ofSeconds(3), Duration.ofMillis(200));
    var device = Path.of(status.device());
    for (var user = container(device); user.isPresent(); user = container(device)) {
      if (!retries.awaitNextAttempt()) {
        throw new StorageException.Busy(
            "'%s' is in use at %s; stop that first"
                .formatted(status.attachment().displayName(), user.get()));
      }
    }
  }

  /// Describes a mount in another namespace that would outlast those in this one.
  private static Optional<String> container(Path device) throws IOException {
    var ownMounts = MountTable.read().of(device);
    for (var namespace : MountTable.readOtherNamespaces().entrySet()) {
      for (var mount : namespace.getValue().of(device)) {
        if (ownMounts.stream()
            .noneMatch(own ->
                own.propagates() == mount.propagates()
                    && isPropagated(mount.target(), own.target()))) {
          return Optional.of(
              "%s in the container of process %s"
                  .formatted(HumanFormat.sanitize(mount.target()), namespace.getKey().getName(1)));
        }
      }
    }
    return Optional.empty();
  }

  /// Whether a mount point looks like a propagated copy of `original`, by its last two path
  /// components. Mount propagation also shows a mount below each bind mount of one of its
  /// ancestors.
  public static boolean isPropagated(String mountPoint, String original) {
    return mountPoint.endsWith(
        original.substring(Math.max(0, original.lastIndexOf('/', original.lastIndexOf('/') - 1))));
  }

  /// The path as the mount table has it. It need not exist, and may be a dead mount.
  public static Path canonical(Path path) throws IOException {
    var absolute = path.toAbsolutePath();
    var parent = absolute.getParent();
    return parent == null || Files.exists(absolute)
        ? absolute.toRealPath()
        : canonical(parent).resolve(absolute.getFileName()).normalize();
  }
}
