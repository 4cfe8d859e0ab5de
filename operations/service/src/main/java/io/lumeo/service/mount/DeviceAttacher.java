package io.lumeo.service.mount;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.lumeo.block.DeviceNumber;
import io.lumeo.block.StorageException;
import io.lumeo.block.linux.Errno;
import io.lumeo.block.linux.LinuxSyscalls;
import io.lumeo.common.RetryWindow;
import io.lumeo.common.UnixSockets;
import io.lumeo.common.json.Json;
import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.common.text.UnitFormat;
import java.io.Closeable;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/// Attaches volumes to this host as block devices. See `docs/design/attachments.md`.
///
/// A logical volume is its own device. Any other volume gets a [VolumeProxy], with a kernel NBD
/// device in front of it if the kernel has them, and otherwise a FUSE file and a loop device.
///
/// It keeps no state in memory: devices are found in sysfs by the attachment's directory. Every
/// method can be repeated after a crash. Changes to one attachment are serialized, also between
/// processes.
///
/// @param root holds a directory for each attachment, and is empty after a reboot
record DeviceAttacher(Path root, ExternalToolRunner tools) {
  /// The attacher that all commands and plug-ins share.
  static final DeviceAttacher SYSTEM =
      new DeviceAttacher(Path.of("/run/lumeo-attachments"), new ExternalToolRunner());

  private static final Logger LOG = System.getLogger(DeviceAttacher.class.getName());
  private static final Path BLOCK_DEVICES = Path.of("/sys/block");
  private static final String SOURCE = "source.json";
  private static final String DEVICE_LINK = "device";
  private static final String MOUNT = "mount";
  private static final Duration SETTLE_TIMEOUT = Duration.ofSeconds(10);
  private static final Duration POLL = Duration.ofMillis(20);

  /// Attaches a volume, unless it is attached, and returns its device. A failure leaves nothing
  /// behind.
  ///
  /// @param name identifies the attachment on this host: any text, usually the volume's UUID
  Path attach(String name, VolumeSource source) throws IOException {
    try (var _ = lock(directory(name))) {
      return attach(directory(name), source);
    }
  }

  private Path attach(Path directory, VolumeSource source) throws IOException {
    var device = deviceOf(directory);
    if (device.isPresent() && resume(directory, device.get())) {
      var attached = source(directory);
      if (!attached.equals(source)) {
        throw new StorageException.Busy(
            "%s is already attached as %s, %s; unmount it first"
                .formatted(
                    attached.address(),
                    device.get(),
                    attached.readOnly() ? "read-only" : "writable"));
      }
      return device.get();
    }
    remove(directory);
    try {
      return create(directory, source);
    } catch (IOException e) {
      try {
        remove(directory);
      } catch (IOException cleanup) {
        e.addSuppressed(cleanup);
      }
      throw e;
    }
  }

  /// The device of an attachment. Needs no privileges, except for a logical volume.
  Optional<Path> device(String name) throws IOException {
    return deviceOf(directory(name));
  }

  /// The reason why an attachment cannot do I/O now, if there is a visible one.
  Optional<String> problem(String name) throws IOException {
    var directory = directory(name);
    var source = source(directory);
    if (!source.isDevice() && !proxy(directory).isRunning()) {
      return Optional.of("its qemu-storage-daemon has exited");
    }
    return source
        .socket()
        .filter(socket -> !UnixSockets.isListening(socket))
        .map("no server is listening on %s"::formatted);
  }

  /// Makes the device of a volume that has grown show its new size.
  void grow(String name, long sizeBytes) throws IOException {
    try (var _ = lock(directory(name))) {
      grow(directory(name), sizeBytes);
    }
  }

  private void grow(Path directory, long sizeBytes) throws IOException {
    var device = deviceOf(directory).orElseThrow();
    if (sizeOf(device) >= sizeBytes) {
      return;
    }
    var proxy = proxy(directory);
    if (isLoop(device)) {
      proxy.resize(source(directory), sizeBytes);
      await(() -> Files.size(proxy.file()) >= sizeBytes); // FUSE caches the size for a second
      tools.runChecked(MOUNT, List.of("losetup", "--set-capacity", device.toString()));
    } else if (isNbd(device)) {
      proxy.kill(); // the size of an NBD export is fixed
      resume(directory, device);
    }
    if (sizeOf(device) < sizeBytes) {
      throw new StorageException.Failed(
          "%s still has %d bytes instead of %d; try again, or unmount and mount the volume"
              .formatted(device, sizeOf(device), sizeBytes));
    }
  }

  /// Removes an attachment, or what an interrupted call has left of it.
  ///
  /// @throws StorageException.Busy if the device is still mounted, in any mount namespace
  void detach(String name) throws IOException {
    try (var _ = lock(directory(name))) {
      remove(directory(name));
    }
  }

  private void remove(Path directory) throws IOException {
    var device = deviceOf(directory);
    if (device.isPresent() && !await(() -> isUnclaimed(device.get()))) {
      throw new StorageException.Busy(
          "%s is still mounted or in use; stop the programs that use it".formatted(device.get()));
    }
    if (device.filter(DeviceAttacher::isLoop).isPresent()) {
      tools.runChecked(MOUNT, List.of("losetup", "--detach", device.get().toString()));
    } else if (device.filter(DeviceAttacher::isNbd).isPresent()) {
      kernelClient().disconnect(device.get());
    }
    var proxy = proxy(directory);
    proxy.stop();
    if (MountTable.read().at(proxy.file().toString()).isPresent()) {
      tools.runChecked(MOUNT, List.of("umount", "--lazy", "-c", proxy.file().toString()));
    }
    if (Files.exists(directory)) {
      for (var file : list(directory)) {
        Files.delete(file);
      }
      Files.delete(directory);
    }
  }

  /// Fails all pending and future I/O of an attachment, so that it can be unmounted without its
  /// server. Cached writes are lost.
  void abort(String name) throws IOException {
    try (var _ = lock(directory(name))) {
      var device = device(name);
      if (device.filter(DeviceAttacher::isNbd).isPresent()) {
        kernelClient().disconnect(device.get());
      }
      proxy(directory(name)).kill();
    }
  }

  /// Restarts the proxies of NBD devices whose I/O waits for one. A failure is logged.
  void recover() throws IOException {
    for (var directory : Files.isDirectory(root) ? list(root) : List.<Path>of()) {
      if (Files.exists(directory.resolve(DEVICE_LINK)) || proxy(directory).isRunning()) {
        continue;
      }
      try (var _ = lock(directory)) {
        var device = deviceOf(directory).filter(DeviceAttacher::isNbd);
        if (device.isPresent()) {
          resume(directory, device.get());
        }
      } catch (IOException e) {
        LOG.log(
            Level.WARNING, "cannot resume the attachment in {0}: {1}", directory, e.getMessage());
      }
    }
  }

  /// Attachments share a fixed number of lock files, so that none has to be deleted.
  private Closeable lock(Path directory) throws IOException {
    var locks = Files.createDirectories(root.resolveSibling(root.getFileName() + ".locks"));
    var file = locks.resolve(String.valueOf(directory.getFileName()).substring(0, 2));
    int descriptor =
        LinuxSyscalls.open(
            file.toString(),
            LinuxSyscalls.O_RDWR | LinuxSyscalls.O_CREAT | LinuxSyscalls.O_CLOEXEC,
            0600);
    int result =
        descriptor < 0 ? descriptor : LinuxSyscalls.flock(descriptor, LinuxSyscalls.LOCK_EX);
    if (result < 0) {
      LinuxSyscalls.close(descriptor);
      throw new StorageException.Failed(
          "cannot lock %s: %s".formatted(file, Errno.describe(-result)));
    }
    return () -> LinuxSyscalls.close(descriptor);
  }

  private Path create(Path directory, VolumeSource source) throws IOException {
    Files.createDirectories(root);
    Files.createDirectory(
        directory,
        PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
    Files.write(directory.resolve(SOURCE), Json.write(source));
    if (source.isDevice()) {
      if (!Files.exists(Path.of(source.address()))) {
        throw new StorageException.Failed(
            "%s does not exist; check that udev is running, or run 'vgmknodes'"
                .formatted(source.address()));
      }
      return Files.createSymbolicLink(directory.resolve(DEVICE_LINK), Path.of(source.address()))
          .toRealPath();
    }
    var proxy = proxy(directory);
    var kernel = loadKernelClient();
    if (kernel.isPresent()) {
      proxy.startNbd(source);
      return kernel.get().connect(proxy.socket(), directory.toString());
    }
    proxy.startFuse(source);
    // No --direct-io: over QEMU's FUSE export it has corrupted scattered small writes.
    var command = new ArrayList<>(List.of("losetup", "--find", "--show"));
    if (source.readOnly()) {
      command.add("--read-only");
    }
    command.add(proxy.file().toString());
    return Path.of(tools.runChecked(MOUNT, command));
  }

  /// Restarts a dead proxy. Returns false if the device is lost: a FUSE file dies with its daemon.
  private boolean resume(Path directory, Path device) throws IOException {
    var source = source(directory);
    var proxy = proxy(directory);
    if (source.isDevice() || (isLoop(device) && proxy.isRunning())) {
      return true;
    }
    if (isLoop(device)) {
      return false;
    }
    if (!proxy.isRunning()) {
      proxy.startNbd(source);
    }
    try {
      kernelClient().reconnect(device, proxy.socket(), directory.toString());
    } catch (IOException e) {
      proxy.kill(); // so that recovery tries again
      throw e;
    }
    return true;
  }

  private Optional<Path> deviceOf(Path directory) throws IOException {
    var link = directory.resolve(DEVICE_LINK);
    if (Files.exists(link)) {
      return Optional.of(link.toRealPath());
    }
    var file = proxy(directory).file().toString();
    return list(BLOCK_DEVICES).stream()
        .filter(disk ->
            hasValue(disk.resolve("backend"), directory.toString())
                || hasValue(disk.resolve("loop/backing_file"), file))
        .map(disk -> Path.of("/dev").resolve(disk.getFileName()))
        .findFirst();
  }

  private Optional<KernelNbdClient> loadKernelClient() throws IOException {
    if (Files.notExists(Path.of("/sys/module/nbd"))
        && Files.isDirectory(Path.of("/lib/modules", System.getProperty("os.version")))) {
      tools.run("kmod", List.of("modprobe", "--quiet", "nbd")); // fails if there is no module
    }
    return KernelNbdClient.find();
  }

  private static KernelNbdClient kernelClient() throws IOException {
    return KernelNbdClient.find()
        .orElseThrow(() ->
            new StorageException.Unsupported(
                "cannot configure NBD devices here; use the host's network namespace"));
  }

  /// The name is hashed, because it may come from a client and a socket's path is limited.
  private Path directory(String name) {
    return root.resolve(UUID.nameUUIDFromBytes(name.getBytes(UTF_8)).toString());
  }

  private VolumeProxy proxy(Path directory) {
    return new VolumeProxy(directory, tools);
  }

  private static VolumeSource source(Path directory) throws IOException {
    var tree = Json.read(Files.readAllBytes(directory.resolve(SOURCE)));
    return JsonRecordMapper.fromTree(tree, VolumeSource.class);
  }

  private static boolean isLoop(Path device) {
    return device.toString().startsWith("/dev/loop");
  }

  private static boolean isNbd(Path device) {
    return device.toString().startsWith("/dev/nbd");
  }

  static long sizeOf(Path device) throws IOException {
    var sectors = Path.of("/sys/dev/block", DeviceNumber.at(device).toString(), "size");
    return Long.parseLong(Files.readString(sectors).strip()) * UnitFormat.SECTOR_BYTES;
  }

  private static boolean isUnclaimed(Path device) {
    int descriptor =
        LinuxSyscalls.open(
            device.toString(),
            LinuxSyscalls.O_RDONLY | LinuxSyscalls.O_EXCL | LinuxSyscalls.O_CLOEXEC,
            0);
    if (descriptor >= 0) {
      LinuxSyscalls.close(descriptor);
    }
    return descriptor != -Errno.EBUSY;
  }

  private static boolean hasValue(Path attribute, String value) {
    try {
      return Files.readString(attribute).strip().equals(value);
    } catch (IOException _) {
      return false; // another kind of device, or one that is detached or being detached
    }
  }

  private static List<Path> list(Path directory) throws IOException {
    try (var files = Files.list(directory)) {
      return files.toList();
    }
  }

  private interface Condition {
    boolean holds() throws IOException;
  }

  private static boolean await(Condition condition) throws IOException {
    var retries = new RetryWindow(SETTLE_TIMEOUT, POLL);
    while (!condition.holds()) {
      if (!retries.awaitNextAttempt()) {
        return false;
      }
    }
    return true;
  }
}
