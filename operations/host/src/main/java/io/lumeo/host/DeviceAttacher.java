package io.lumeo.host;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.lumeo.block.StorageException;
import io.lumeo.block.TrustedDirectory;
import io.lumeo.block.linux.Errno;
import io.lumeo.block.linux.LinuxSyscalls;
import io.lumeo.common.RetryWindow;
import io.lumeo.common.UnixSockets;
import io.lumeo.common.json.Json;
import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.filesystem.ExternalToolRunner;
import io.lumeo.filesystem.FileSystemCommands;
import io.lumeo.filesystem.FileSystemTools;
import io.lumeo.filesystem.MountTable;
import io.lumeo.filesystem.SysfsBlockDevice;
import java.io.Closeable;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.stream.Stream;

/// Attaches volumes to this host as block devices. See `docs/design/attachments.md`.
///
/// A logical volume is its own device. Any other volume gets a [VolumeProxy], with a kernel NBD
/// device in front of it if the kernel has them, and otherwise a FUSE file and a loop device.
///
/// It keeps no state in memory: devices are found in sysfs by the attachment's directory. Every
/// method can be repeated after a crash. Changes to one attachment are serialized, also between
/// processes.
///
/// @param root holds a readable [Attachment] record and a private directory for each attachment,
///   and is empty after a reboot
public record DeviceAttacher(Path root, ExternalToolRunner tools) {
  /// The attacher that all commands and plug-ins share.
  public static final DeviceAttacher SYSTEM =
      new DeviceAttacher(Path.of("/run/lumeo-attachments"), new ExternalToolRunner());

  public static final String DETACHED = "it was detached by force; unmount it on this host";
  static final String PROXY_EXITED = "its qemu-storage-daemon has exited";

  private static final Logger LOG = System.getLogger(DeviceAttacher.class.getName());
  private static final Duration PROBE_TIMEOUT = Duration.ofSeconds(15);
  private static final Path BLOCK_DEVICES = Path.of("/sys/block");
  private static final String RECORD = ".json";
  private static final String WATCHED = "watched";
  private static final String NBD_BACKEND = "backend";
  private static final String LOOP_BACKEND = "loop/backing_file";
  private static final String MOUNT = "mount";
  private static final Duration SETTLE_TIMEOUT = Duration.ofSeconds(10);
  private static final Duration POLL = Duration.ofMillis(20);

  /// Runs in an attachment's directory. It waits until the sysfs attribute `$1` is no longer `$2`,
  /// and then does the rest of [#detach] under the lock `$3`. Its relative paths cannot reach a
  /// later attachment of the same volume.
  private static final String WATCHER_SCRIPT =
      """
      while [ -e watched ] && read -r value <"$1" && [ "$value" = "$2" ]; do sleep 1; done
      exec 9>>"$3"
      flock 9 && [ -e watched ] || exit
      if read -r pid <pid && grep -qF "$PWD/pid" "/proc/$pid/cmdline"; then
        kill "$pid"
        rm -f "$PWD.json" # tells the server, without waiting for init to reap the proxy
        timeout 10 tail -s 0.05 --pid "$pid" -f /dev/null || kill -KILL "$pid"
      fi
      umount --lazy -c "$PWD/disk"
      rm -rf "$PWD" "$PWD.json"
      """;

  public FileSystemTools fileSystems() {
    return new FileSystemTools(tools);
  }

  /// Attaches a volume, unless it is attached, and returns its device. A failure leaves nothing
  /// behind.
  ///
  /// @throws StorageException.Busy if it is attached from another source
  public Path attach(Attachment wanted) throws IOException {
    var directory = directory(wanted.id());
    try (var _ = lock(directory)) {
      var device = deviceOf(directory);
      if (device.isPresent() && resume(directory, device.get())) {
        var attached = record(directory).source();
        if (attached.isDetached()) {
          throw new StorageException.Busy(
              "'%s' is still attached as %s, but %s"
                  .formatted(wanted.displayName(), device.get(), DETACHED));
        }
        if (!attached.isSameAs(wanted.source())) {
          throw new StorageException.Busy(
              "%s is already attached as %s, %s; unmount it first"
                  .formatted(
                      attached.address(),
                      device.get(),
                      attached.readOnly() ? "read-only" : "writable"));
        }
        if (record(directory).decrypts() != wanted.decrypts()) {
          throw new StorageException.Busy(
              "'%s' is already attached as %s, %s decryption; detach it first"
                  .formatted(
                      wanted.displayName(), device.get(), wanted.decrypts() ? "without" : "with"));
        }
        return device.get();
      }
      remove(directory);
      try {
        return create(directory, JsonRecordMapper.with(wanted, "source", wanted.source().pinned()));
      } catch (IOException e) {
        try (Closeable _ = () -> remove(directory)) {
          throw e;
        }
      }
    }
  }

  /// The selected attachments that have a device, with that device. Needs no privileges.
  Map<Attachment, Path> list(Predicate<Attachment> selected) throws IOException {
    var records = records(selected);
    var devices = records.isEmpty() ? Map.<String, Path>of() : devicesByBackend();
    var attached = new LinkedHashMap<Attachment, Path>();
    for (var attachment : records) {
      deviceOf(attachment, devices).ifPresent(device -> attached.put(attachment, device));
    }
    return attached;
  }

  /// The selected attachments, including those whose device is gone.
  List<Attachment> records(Predicate<Attachment> selected) throws IOException {
    var records = new ArrayList<Attachment>();
    for (var file : Files.isDirectory(root) ? children(root) : List.<Path>of()) {
      if (file.toString().endsWith(RECORD)) {
        read(file).filter(selected).ifPresent(records::add);
      }
    }
    return records;
  }

  /// Returns whether an attachment has ended, and removes its remains if so. A later attachment of
  /// the same volume is not touched.
  boolean removeIfEnded(Attachment attachment) throws IOException {
    var directory = directory(attachment.id());
    try (var _ = lock(directory)) {
      if (read(recordFile(directory)).filter(attachment::equals).isEmpty()) {
        return true;
      }
      if (deviceOf(directory).isPresent()) {
        return false;
      }
      remove(directory);
      return true;
    }
  }

  /// The device of an attachment. Needs no privileges.
  ///
  /// @throws IOException if the kernel's state cannot be read
  public Optional<Path> device(String id) throws IOException {
    return deviceOf(directory(id));
  }

  /// The reason why an attachment cannot do I/O now, if there is a visible one.
  ///
  /// @throws IOException if the kernel's state cannot be read
  public Optional<String> problem(Attachment attachment) throws IOException {
    if (hasLostProxy(attachment)) {
      return Optional.of(PROXY_EXITED);
    }
    // The proxy's connection may work although a new one fails, as during a DNS outage.
    var problem = attachment.source().serverProblem();
    return problem.isPresent() && attachment.isRemote() && completesRead(attachment)
        ? Optional.empty()
        : problem;
  }

  /// A flush would prove nothing, because QEMU omits it if there was no write. Another process
  /// reads, because the read cannot be interrupted.
  private boolean completesRead(Attachment attachment) throws IOException {
    var device = device(attachment.id());
    if (device.isEmpty()) {
      return false;
    }
    var reader =
        tools()
            .start(
                "coreutils",
                new ProcessBuilder(
                    "dd",
                    "if=" + device.get(),
                    "of=/dev/null",
                    "bs=4k",
                    "count=1",
                    "iflag=direct"));
    try {
      return reader.waitFor(PROBE_TIMEOUT) && reader.exitValue() == 0;
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted while reading " + device.get());
    } finally {
      reader.destroy();
    }
  }

  /// Makes an idle mount by 0.2.0 reconnect, because a new server records it only then.
  void announceIfLegacy(Attachment attachment) throws IOException {
    var source = attachment.source();
    if (source.claim() != null
        && source.generation() != null
        && !attachment.isRemote()
        && source.serverProblem().isEmpty()) {
      var _ = completesRead(attachment);
    }
  }

  boolean hasLostProxy(Attachment attachment) throws IOException {
    return !attachment.isDirect() && !proxy(directory(attachment.id())).isRunning();
  }

  /// The lock file of [FrozenFileSystem].
  Path freezeLock(String id) {
    return directory(id).resolve("freeze");
  }

  /// A read-only loop device on an attached device, until that is detached. A read-only bind mount
  /// does not protect a device.
  ///
  /// @throws IOException if no loop device is available
  public Path createReadOnlyView(Path device) throws IOException {
    var existing = readOnlyView(device);
    return existing.isPresent()
        ? existing.get()
        : Path.of(
            tools.runChecked(
                MOUNT, List.of("losetup", "--find", "--show", "--read-only", device.toString())));
  }

  /// The result of [#createReadOnlyView], if there is one.
  ///
  /// @throws IOException if the kernel's state cannot be read
  public static Optional<Path> readOnlyView(Path device) throws IOException {
    return Optional.ofNullable(devicesByBackend().get(device.toString()));
  }

  /// Makes the device of a volume that has grown show its new size.
  ///
  /// @throws IOException if the device keeps its old size
  public void grow(String id, long sizeBytes) throws IOException {
    try (var _ = lock(directory(id))) {
      grow(directory(id), sizeBytes);
    }
  }

  /// Makes an attachment use its pool's new directory. Even a connection through the old socket
  /// would keep the old disk from being unmounted.
  void followPool(Attachment attachment, Path source, Path target) throws IOException {
    var directory = directory(attachment.id());
    var address = attachment.source().address();
    var old = attachment.source().socket().orElse(null);
    var socket = old == null ? null : PoolReference.relocate(old, source, target);
    var moved =
        JsonRecordMapper.with(
            attachment,
            Map.of(
                "directory",
                target.toString(),
                "source",
                JsonRecordMapper.with(
                    attachment.source(),
                    "address",
                    address.replace("?socket=" + old, "?socket=" + socket))));
    try (var _ = lock(directory)) {
      if (socket != null
          && !socket.equals(old)
          && UnixSockets.isListening(socket)
          && proxy(directory).isRunning()) {
        if (!Files.getOwner(socket).equals(Files.getOwner(target))) {
          throw new StorageException.Denied(
              "%s does not belong to the pool's owner; check who serves it".formatted(socket));
        }
        proxy(directory).reconnect(moved);
      }
      if (Files.exists(recordFile(directory))) {
        writeRecord(directory, moved);
      }
    }
  }

  private void grow(Path directory, long volumeBytes) throws IOException {
    var attachment = record(directory);
    var device =
        deviceOf(directory).orElseThrow(() -> new NoSuchFileException(directory.toString()));
    var disk = SysfsBlockDevice.of(device);
    long sizeBytes = volumeBytes - (attachment.decrypts() ? unlocked(attachment).headerBytes() : 0);
    if (disk.sizeBytes() >= sizeBytes || attachment.hasOverlay()) {
      return;
    }
    var proxy = proxy(directory);
    await(() -> attachment.source().hasGrownTo(volumeBytes));
    if (isLoop(device)) {
      proxy.resize(attachment, sizeBytes);
      await(() -> Files.size(proxy.file()) >= sizeBytes); // FUSE caches the size for a second
      tools.runChecked(MOUNT, List.of("losetup", "--set-capacity", device.toString()));
    } else if (isNbd(device)) {
      proxy.kill(); // the size of an NBD export is fixed
      resume(directory, device);
    }
    if (disk.sizeBytes() < sizeBytes) {
      throw new StorageException.Failed(
          "%s still has %d bytes instead of %d; try again, or unmount and mount the volume"
              .formatted(device, disk.sizeBytes(), sizeBytes));
    }
  }

  /// The key file and the header of an attachment that decrypts.
  ///
  /// @throws IOException if it has not been unlocked
  public ProxyEncryption.Unlocked unlocked(Attachment attachment) throws IOException {
    return encryption(attachment).unlocked();
  }

  public ProxyEncryption encryption(Attachment attachment) {
    return new ProxyEncryption(proxy(directory(attachment.id())), attachment);
  }

  /// Works on the LUKS header of a volume, through the proxy that decrypts it or a temporary one.
  ///
  /// @throws IOException if the volume cannot be opened, or the function fails
  public <T> T withHeader(Attachment wanted, ProxyEncryption.HeaderFunction<T> function)
      throws IOException {
    var directory = directory(wanted.id());
    try (var _ = lock(directory)) {
      if (deviceOf(directory).isPresent()) {
        return encryption(record(directory)).withHeader(function);
      }
      remove(directory);
      try (Closeable _ = () -> remove(directory)) {
        var attachment = JsonRecordMapper.with(wanted, "source", wanted.source().pinned());
        save(directory, attachment);
        proxy(directory).startWithoutExport(attachment.source());
        return encryption(attachment).withHeader(function);
      }
    }
  }

  /// Stops the proxy that an interrupted command has left without a device. It keeps its volume in
  /// use.
  ///
  /// @throws IOException if the proxy does not exit
  public void removeIfIncomplete(String id) throws IOException {
    var directory = directory(id);
    try (var _ = lock(directory)) {
      if (deviceOf(directory).isEmpty()) {
        remove(directory);
      }
    }
  }

  /// Removes an attachment, or what an interrupted call has left of it.
  ///
  /// @throws StorageException.Busy if the device is still open or mounted, in any mount namespace
  public void detach(String id) throws IOException {
    try (var _ = lock(directory(id))) {
      remove(directory(id));
    }
  }

  /// Makes a mounted attachment end with its last mount, so that a plain `umount` releases the
  /// volume.
  void detachWhenUnused(Attachment attachment, Path device) throws IOException {
    var directory = directory(attachment.id());
    try (var _ = lock(directory)) {
      if (!attachment.isDirect()) {
        releaseOnClose(directory, device);
        watch(directory, device);
      }
    }
  }

  private void remove(Path directory) throws IOException {
    var device = deviceOf(directory).orElse(null);
    if (device != null && !await(() -> deviceOf(directory).isEmpty() || isUnclaimed(device))) {
      throw new StorageException.Busy(
          "%s is still mounted or in use; stop the programs that use it".formatted(device));
    }
    if (device != null && !record(directory).isDirect() && !release(directory, device)) {
      watch(directory, device);
      throw new StorageException.Busy(
          "%s is still open, and is detached when the last program closes it".formatted(device));
    }
    var proxy = proxy(directory);
    proxy.stop();
    if (MountTable.read().at(proxy.file().toString()).isPresent()) {
      fileSystems().unmountLazily(proxy.file().toString());
    }
    read(recordFile(directory)).ifPresent(DeviceAttacher::releaseAtServer);
    if (Files.exists(directory)) {
      for (var file : children(directory)) {
        Files.deleteIfExists(file);
      }
      Files.delete(directory);
    }
    Files.deleteIfExists(recordFile(directory));
  }

  /// An unreachable server must not prevent a detach. The [RemoteAttachmentMonitor] tries again.
  private static void releaseAtServer(Attachment attachment) {
    try {
      attachment.source().release();
    } catch (IOException e) {
      LOG.log(
          Level.WARNING,
          "the server may still list {0} as attached here: {1}",
          attachment.displayName(),
          e.getMessage());
    }
  }

  /// Removes the device, or returns false if a program keeps it open.
  private boolean release(Path directory, Path device) throws IOException {
    // While it is open here, its number cannot pass to another volume.
    int descriptor =
        LinuxSyscalls.open(device.toString(), LinuxSyscalls.O_RDONLY | LinuxSyscalls.O_CLOEXEC, 0);
    try {
      if (deviceOf(directory).isPresent() && Files.notExists(directory.resolve(WATCHED))) {
        releaseOnClose(directory, device);
      }
    } finally {
      LinuxSyscalls.close(descriptor);
    }
    return await(() -> deviceOf(directory).isEmpty());
  }

  private void releaseOnClose(Path directory, Path device) throws IOException {
    if (isLoop(device)) {
      tools.runChecked(MOUNT, List.of("losetup", "--detach", device.toString()));
    } else {
      kernelClient().disconnectOnClose(device, directory.toString());
    }
  }

  private void watch(Path directory, Path device) throws IOException {
    // A remote attachment has a monitor instead.
    if (!directory.resolve(WATCHED).toFile().createNewFile() || record(directory).isRemote()) {
      return;
    }
    var attribute =
        BLOCK_DEVICES
            .resolve(device.getFileName())
            .resolve(isLoop(device) ? LOOP_BACKEND : NBD_BACKEND);
    var backend = isLoop(device) ? proxy(directory).file() : directory;
    var command = new ArrayList<>(ExternalToolRunner.ownScope("cleanup of " + device));
    command.addAll(
        List.of(
            "env",
            "-C",
            directory.toString(),
            "setsid",
            "-f",
            "sh",
            "-c",
            "exec >/dev/null 2>&1\n" + WATCHER_SCRIPT,
            "lumeo-attachment-watcher",
            attribute.toString(),
            backend.toString(),
            lockFile("", directory).toString()));
    tools.runChecked("util-linux", command);
  }

  /// Fails all pending and future I/O of an attachment, so that it can be unmounted without its
  /// server. Cached writes are lost.
  void abort(String id) throws IOException {
    try (var _ = lock(directory(id))) {
      abort(directory(id));
    }
  }

  private void abort(Path directory) throws IOException {
    var device = deviceOf(directory).filter(DeviceAttacher::isNbd);
    if (device.isPresent()) {
      kernelClient().disconnect(device.get());
      watch(directory, device.get()); // it disappears when it is closed
    }
    proxy(directory).kill();
  }

  /// Like [#abort(String)], but does not touch a later attachment of the same volume.
  void abortIfCurrent(Attachment attachment) throws IOException {
    var directory = directory(attachment.id());
    try (var _ = lock(directory)) {
      if (read(recordFile(directory)).filter(attachment::equals).isPresent()) {
        abort(directory);
      }
    }
  }

  /// Restarts the proxy of an NBD device whose I/O waits for one. A failure is logged.
  void recover(Attachment attachment) throws IOException {
    if (!hasLostProxy(attachment)) {
      return;
    }
    var directory = directory(attachment.id());
    try (var _ = lock(directory)) {
      var device = deviceOf(directory).filter(DeviceAttacher::isNbd);
      if (device.isPresent() && hasLostProxy(attachment)) {
        resume(directory, device.get());
      }
    } catch (IOException e) {
      LOG.log(
          Level.WARNING,
          "cannot resume the attachment of {0}: {1}",
          attachment.displayName(),
          e.getMessage());
    }
  }

  /// Excludes other sequences of calls for this attachment, such as attaching, checking and
  /// mounting. Not reentrant.
  ///
  /// @throws IOException if the lock file is inaccessible
  public Closeable lockSequence(String id) throws IOException {
    return flock(lockFile("sequence-", directory(id)));
  }

  private Closeable lock(Path directory) throws IOException {
    return flock(lockFile("", directory));
  }

  /// Attachments share a fixed number of lock files, so that none has to be deleted.
  private Path lockFile(String prefix, Path directory) throws IOException {
    var locks = Files.createDirectories(root.resolveSibling(root.getFileName() + ".locks"));
    return locks.resolve(prefix + String.valueOf(directory.getFileName()).substring(0, 3));
  }

  private static Closeable flock(Path file) throws IOException {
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

  private Path create(Path directory, Attachment attachment) throws IOException {
    var source = attachment.source();
    if (source.isDevice() && !Files.exists(Path.of(source.address()))) {
      throw new StorageException.Failed(
          "%s does not exist; check that udev is running, or run 'vgmknodes'"
              .formatted(source.address()));
    }
    save(directory, attachment);
    if (attachment.isDirect()) {
      return Path.of(source.address()).toRealPath();
    }
    ShutdownUnmounter.register(attachment);
    if (attachment.isRemote()) {
      RemoteAttachmentMonitor.start(attachment);
    }
    var kernel = loadKernelClient();
    if (kernel.isPresent()) {
      proxy(directory).startNbd(attachment);
    } else {
      proxy(directory).startFuse(attachment);
    }
    if (attachment.hasOverlay()) {
      replayJournal(directory, connect(directory, kernel, false, false));
    }
    return connect(
        directory, kernel, source.readOnly(), attachment.purpose() == Attachment.Purpose.DEVICE);
  }

  /// Records an attachment here and at its server. Sets the modes regardless of the umask: an
  /// unprivileged server must see the record.
  private void save(Path directory, Attachment attachment) throws IOException {
    Files.setPosixFilePermissions(
        Files.createDirectories(root), PosixFilePermissions.fromString("rwxr-xr-x"));
    Files.createDirectory(
        directory,
        PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
    writeRecord(directory, attachment);
    // Root may let any user serve its directory.
    attachment
        .source()
        .acquire(
            recordFile(directory), "root".equals(attachment.owner()) ? null : attachment.owner());
  }

  private static void writeRecord(Path directory, Attachment attachment) throws IOException {
    var file = Files.write(directory.resolve("record"), Json.write(attachment));
    Files.setPosixFilePermissions(file, PosixFilePermissions.fromString(TrustedDirectory.READABLE));
    Files.move(file, recordFile(directory), StandardCopyOption.ATOMIC_MOVE);
  }

  /// Only this temporary device can write to the overlay. Later writes would be lost unnoticed.
  private void replayJournal(Path directory, Path device) throws IOException {
    var type = fileSystems().probe(device).filter(FileSystemCommands::hasJournal);
    if (type.isPresent()) {
      fileSystems().replayJournal(device, type.get(), directory);
    }
    if (!release(directory, device)) {
      throw new StorageException.Busy("another program has opened %s; try again".formatted(device));
    }
  }

  private Path connect(
      Path directory, Optional<KernelNbdClient> kernel, boolean readOnly, boolean withPartitions)
      throws IOException {
    var proxy = proxy(directory);
    if (kernel.isPresent()) {
      return kernel.get().connect(proxy.socket(), directory.toString(), readOnly);
    }
    // No --direct-io: over QEMU's FUSE export it has corrupted scattered small writes.
    var command = new ArrayList<>(List.of("losetup", "--find", "--show"));
    if (readOnly) {
      command.add("--read-only");
    }
    if (withPartitions) {
      command.add("--partscan");
    }
    command.add(proxy.file().toString());
    return Path.of(tools.runChecked(MOUNT, command));
  }

  /// Restarts a dead proxy. Returns false if the device is lost: a FUSE file dies with its daemon.
  private boolean resume(Path directory, Path device) throws IOException {
    var attachment = record(directory);
    var proxy = proxy(directory);
    if (!isNbd(device)) {
      return !hasLostProxy(attachment);
    }
    if (!proxy.isRunning()) {
      proxy.startNbd(attachment);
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
    var attachment = read(recordFile(directory));
    return attachment.isPresent()
        ? deviceOf(attachment.get(), devicesByBackend())
        : Optional.empty();
  }

  private Optional<Path> deviceOf(Attachment attachment, Map<String, Path> devices)
      throws IOException {
    if (attachment.isDirect()) {
      return attachment.source().device();
    }
    var directory = directory(attachment.id());
    return Stream.of(directory, proxy(directory).file())
        .map(backend -> devices.get(backend.toString()))
        .filter(Objects::nonNull)
        .findFirst();
  }

  /// The NBD devices by their names, and the loop devices by their files.
  private static Map<String, Path> devicesByBackend() throws IOException {
    var devices = new HashMap<String, Path>();
    for (var disk : children(BLOCK_DEVICES)) {
      var device = Path.of("/dev").resolve(disk.getFileName());
      try {
        devices.put(
            Files.readString(disk.resolve(isLoop(device) ? LOOP_BACKEND : NBD_BACKEND)).strip(),
            device);
      } catch (IOException _) {
        // It is another kind of device, or is detached or being detached.
      }
    }
    return devices;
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
  Path directory(String name) {
    return root.resolve(UUID.nameUUIDFromBytes(name.getBytes(UTF_8)).toString());
  }

  VolumeProxy proxy(Path directory) {
    return new VolumeProxy(directory, tools);
  }

  private static Path recordFile(Path directory) {
    return Path.of(directory + RECORD);
  }

  private static Attachment record(Path directory) throws IOException {
    return read(recordFile(directory))
        .orElseThrow(() -> new NoSuchFileException(directory.toString()));
  }

  private static Optional<Attachment> read(Path file) throws IOException {
    try {
      // An attachment outlives an upgrade, so its record may lack optional fields.
      return Optional.of(
          JsonRecordMapper.fromTree(Json.read(Files.readAllBytes(file)), Attachment.class));
    } catch (NoSuchFileException _) {
      return Optional.empty();
    }
  }

  static boolean isLoop(Path device) {
    return device.toString().startsWith("/dev/loop");
  }

  private static boolean isNbd(Path device) {
    return device.toString().startsWith("/dev/nbd");
  }

  /// Whether it is neither mounted in any namespace nor held by another device.
  static boolean isUnclaimed(Path device) {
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

  private static List<Path> children(Path directory) throws IOException {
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
