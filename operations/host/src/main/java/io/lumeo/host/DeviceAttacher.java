package io.lumeo.host;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.lumeo.block.StorageException;
import io.lumeo.common.BoundedProbes;
import io.lumeo.common.RetryWindow;
import io.lumeo.common.UnixSockets;
import io.lumeo.common.json.Json;
import io.lumeo.filesystem.ExternalToolRunner;
import io.lumeo.filesystem.FileSystemTools;
import io.lumeo.filesystem.SysfsBlockDevice;
import io.lumeo.host.kernel.KernelDevices;
import io.lumeo.host.kernel.LinuxKernelDevices;
import io.lumeo.host.records.AttachmentRecordFile;
import io.lumeo.nbd.NbdControlRequest;
import io.lumeo.problem.RemedyAction;
import java.io.Closeable;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/// Attaches volumes to this host as block devices. See `docs/design/attachments.md`.
///
/// A logical volume is its own device. Any other volume gets a [DeviceStack].
///
/// It keeps no state in memory: devices are found in sysfs by the attachment's directory. Every
/// method can be repeated after a crash. Changes to one attachment are serialized, also between
/// processes.
public final class DeviceAttacher {
  private static final ExternalToolRunner TOOLS = new ExternalToolRunner();

  /// The attacher that all commands and plug-ins share.
  public static final DeviceAttacher SYSTEM =
      new DeviceAttacher(
          Path.of("/run/lumeo-attachments"),
          new LinuxKernelDevices(TOOLS),
          new LinuxHostServices(),
          Duration.ofSeconds(10));

  public static final String DETACHED = "it was detached by force; unmount it on this host";
  static final String ABORTED = "it was disconnected from its server";
  static final String PROXY_EXITED = "a process that serves its device has exited";

  private static final Logger LOG = System.getLogger(DeviceAttacher.class.getName());
  private static final Duration POLL = Duration.ofMillis(20);
  private static final BoundedProbes RELEASES_AFTER_ABORT =
      new BoundedProbes(Duration.ofSeconds(1));
  private static final Pattern RECORD_NAME = Pattern.compile("[\\w-]{3,}");

  /// The suffix of the record of a remote attachment that has ended, until its server knows that.
  private static final String UNRELEASED = ".unreleased";

  /// A file with the [HostServices#namespace] of the process that attached it.
  private static final String NAMESPACE = "namespace";

  /// The content of a file with the suffix [#UNRELEASED].
  record PendingRelease(Attachment attachment, String namespace) {}

  final KernelDevices kernel;
  final HostServices services;
  private final Path root;
  private final Duration settleTimeout;

  /// @param root holds a readable [Attachment] record and a private directory for each attachment,
  ///   and is empty after a reboot
  /// @param settleTimeout how long the kernel or a server may take to show a change
  DeviceAttacher(Path root, KernelDevices kernel, HostServices services, Duration settleTimeout) {
    this.root = root;
    this.kernel = kernel;
    this.services = services;
    this.settleTimeout = settleTimeout;
  }

  Path root() {
    return root;
  }

  public ExternalToolRunner tools() {
    return TOOLS;
  }

  public FileSystemTools fileSystems() {
    return new FileSystemTools(TOOLS);
  }

  /// The ID of the present or the next attachment of a pool's volume.
  ///
  /// @throws IOException if the records or the pool's directory are inaccessible
  public String idOf(String uuid, Path pool) throws IOException {
    var namesakes = records(it -> it.volumeUuid().equals(uuid));
    var own = namesakes.stream().filter(it -> it.belongsTo(pool)).findFirst();
    if (own.isPresent()) {
      return own.get().id();
    }
    return namesakes.stream().anyMatch(it -> it.id().equals(uuid))
        ? Attachment.idOfCopy(uuid, pool.toRealPath())
        : uuid;
  }

  /// Attaches a volume, unless it is attached, and returns its device. A failure leaves nothing
  /// behind.
  ///
  /// @throws StorageException.Busy if it is attached from another source
  public Path attach(Attachment wanted) throws IOException {
    var directory = directory(wanted.id());
    try (var _ = lock(directory)) {
      var device = deviceOf(directory);
      if (device.isPresent() && record(directory).isUnreadable()) {
        throw new StorageException.Busy(
            "'%s' is attached as %s, but its record %s is unreadable"
                .formatted(wanted.displayName(), device.get(), recordFile(directory)),
            RemedyAction.DETACH_VOLUME
                .of(device.get())
                .withInstruction("release it first with '{command}'"));
      }
      if (device.isPresent() && stack(record(directory)).resume()) {
        var attached = record(directory).source();
        if (isDetached(record(directory))) {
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
        return create(directory, wanted.pinned());
      } catch (IOException e) {
        try (Closeable _ = () -> remove(directory)) {
          throw e;
        }
      }
    }
  }

  /// The selected attachments that have a device, with that device. Needs no privileges. With them,
  /// it also replaces a daemon that was killed.
  Map<Attachment, Path> list(Predicate<Attachment> selected) throws IOException {
    var records = records(_ -> true);
    if (records.stream().anyMatch(this::isSupervisedHere)) {
      services.startDaemon();
    }
    return devicesOf(records.stream().filter(selected).toList());
  }

  /// Omits the attachments without a device.
  private Map<Attachment, Path> devicesOf(Collection<Attachment> records) throws IOException {
    var devices = records.isEmpty() ? Map.<String, Path>of() : kernel.byBackend();
    var attached = new LinkedHashMap<Attachment, Path>();
    for (var attachment : records) {
      deviceOf(attachment, devices).ifPresent(device -> attached.put(attachment, device));
    }
    return attached;
  }

  /// The selected attachments, including those whose device is gone or whose record is unreadable.
  List<Attachment> records(Predicate<Attachment> selected) throws IOException {
    return files(AttachmentRecordFile.SUFFIX).stream()
        .flatMap(file -> read(root.resolve(recordName(file))).stream())
        .filter(selected)
        .toList();
  }

  /// The attachments that have ended in the caller's namespaces, and still need [#releaseAtServer].
  List<Attachment> unreleased() throws IOException {
    var own = services.namespace();
    return files(UNRELEASED).stream()
        .flatMap(file -> readOrDiscard(file).stream())
        .filter(it -> it.namespace.equals(own))
        .map(PendingRelease::attachment)
        .toList();
  }

  /// Whether the daemon in the caller's namespaces is responsible for it.
  public boolean isSupervisedHere(Attachment attachment) {
    try {
      return !attachment.isOwnDevice()
          && Files.readString(directory(attachment.id()).resolve(NAMESPACE))
              .equals(services.namespace());
    } catch (IOException e) {
      return e instanceof NoSuchFileException; // otherwise the caller is not root
    }
  }

  private List<Path> files(String suffix) throws IOException {
    return (Files.isDirectory(root) ? children(root) : List.<Path>of())
        .stream()
            .filter(file ->
                file.toString().endsWith(suffix) && RECORD_NAME.matcher(recordName(file)).matches())
            .toList();
  }

  private static String recordName(Path file) {
    var name = String.valueOf(file.getFileName());
    return name.substring(0, name.lastIndexOf('.'));
  }

  private static Optional<PendingRelease> readOrDiscard(Path file) {
    try {
      return AttachmentRecordFile.read(file, PendingRelease.class);
    } catch (IOException e) {
      if (file.toFile().delete()) {
        LOG.log(
            Level.ERROR,
            "discarded the unreadable {0}: {1}; a server may still list a volume as attached here",
            file,
            e.getMessage());
      }
      return Optional.empty();
    }
  }

  /// Rewrites the records of an earlier format. A failure is logged, since they stay readable.
  void upgradeRecords() throws IOException {
    for (var attachment : records(it -> !it.isUnreadable())) {
      try {
        new AttachmentRecordFile(directory(attachment.id())).upgrade();
      } catch (IOException e) {
        LOG.log(
            Level.WARNING,
            "cannot convert the record of {0}: {1}",
            attachment.displayName(),
            e.getMessage());
      }
    }
  }

  /// Fails with the reason if an attachment's record is unreadable.
  void requireReadable(Attachment attachment) throws IOException {
    var _ = new AttachmentRecordFile(directory(attachment.id())).read(Attachment.class);
  }

  /// The device of an attachment. Needs no privileges.
  public Optional<Path> device(String id) throws IOException {
    return deviceOf(directory(id));
  }

  /// The reason why an attachment cannot do I/O now, if there is a visible one.
  public Optional<String> problem(Attachment attachment) throws IOException {
    if (hasLostProxy(attachment)) {
      return Optional.of(PROXY_EXITED);
    }
    if (isAborted(attachment)) {
      return Optional.of(ABORTED);
    }
    // The proxy's connection may work although a new one fails, as during a DNS outage.
    var problem = attachment.source().serverProblem();
    return problem.isPresent() && attachment.isRemote() && completesRead(attachment)
        ? Optional.empty()
        : problem;
  }

  /// Whether its server says that it was detached by force, so that all its I/O fails.
  public boolean isDetached(Attachment attachment) {
    try {
      if (attachment.source().hasHolder()) {
        var _ = services.request(attachment, NbdControlRequest.Operation.CHECK);
      }
      return false;
    } catch (IOException e) {
      return e instanceof StorageException.NotFound;
    }
  }

  /// Whether [#abort(String)] has failed its I/O.
  boolean isAborted(Attachment attachment) {
    return stack(attachment).state().isAborted();
  }

  private boolean completesRead(Attachment attachment) throws IOException {
    var device = device(attachment.id());
    return device.isPresent() && kernel.completesRead(device.get());
  }

  boolean hasLostProxy(Attachment attachment) throws IOException {
    return stack(attachment).hasLostProxy();
  }

  DeviceStack stack(Attachment attachment) {
    return new DeviceStack(this, directory(attachment.id()), attachment);
  }

  /// The lock file of [io.lumeo.filesystem.FrozenFileSystem].
  Path freezeLock(String id) {
    return directory(id).resolve("freeze");
  }

  /// A read-only loop device on an attached device, until that is detached. A read-only bind mount
  /// does not protect a device.
  ///
  /// @throws IOException if no loop device is available
  public Path createReadOnlyView(Path device) throws IOException {
    var existing = readOnlyView(device);
    return existing.isPresent() ? existing.get() : kernel.createLoop(device, true, false);
  }

  /// The result of [#createReadOnlyView], if there is one.
  public Optional<Path> readOnlyView(Path device) throws IOException {
    return Optional.ofNullable(kernel.byBackend().get(device.toString()));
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
        attachment.movedTo(
            target.toString(),
            attachment
                .source()
                .withAddress(address.replace("?socket=" + old, "?socket=" + socket)));
    try (var _ = lock(directory)) {
      boolean isServed = socket != null && !socket.equals(old) && UnixSockets.isListening(socket);
      if (isServed && proxy(directory).isRunning()) {
        if (!Files.getOwner(Objects.requireNonNull(socket)).equals(Files.getOwner(target))) {
          throw new StorageException.Denied(
              "%s does not belong to the pool's owner; check who serves it".formatted(socket));
        }
        proxy(directory).reconnect(moved);
      }
      new AttachmentRecordFile(directory).replace(moved);
      stack(moved).redirectBridge();
      if (isServed && stack(moved).state().direct()) {
        var _ = services.request(moved, NbdControlRequest.Operation.DISCONNECT);
        stack(moved).reconnect();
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
    if (!attachment.isOwnDevice()) {
      await(() -> attachment.source().hasGrownTo(volumeBytes));
      stack(attachment).grow(volumeBytes, sizeBytes);
    }
    if (disk.sizeBytes() < sizeBytes) {
      throw new StorageException.Unavailable(
          "%s still has %d bytes instead of %d; try again, or unmount and mount the volume"
              .formatted(device, disk.sizeBytes(), sizeBytes));
    }
  }

  /// The key file and the header of an attachment that decrypts.
  ///
  /// @throws IOException if it has not been unlocked
  public AttachmentEncryption.Unlocked unlocked(Attachment attachment) throws IOException {
    return encryption(attachment).unlocked();
  }

  public AttachmentEncryption encryption(Attachment attachment) {
    return new AttachmentEncryption(new QemuProxy(directory(attachment.id()), TOOLS), attachment);
  }

  /// Works on the LUKS header of a volume, through its attachment or a temporary one.
  public <T> T withHeader(Attachment wanted, AttachmentEncryption.HeaderFunction<T> function)
      throws IOException {
    var directory = directory(wanted.id());
    try (var _ = lock(directory)) {
      if (deviceOf(directory).isPresent()) {
        return encryption(record(directory)).withHeader(function);
      }
      remove(directory);
      try (Closeable _ = () -> remove(directory)) {
        var attachment = wanted.pinned();
        save(directory, attachment);
        if (attachment.source().localExport(null, true).isEmpty()) {
          new QemuProxy(directory, TOOLS).startWithoutExport(attachment.source());
        }
        return encryption(attachment).withHeader(function);
      }
    }
  }

  /// Removes an attachment that has no device: it was unmounted, or its command was interrupted.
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
      if (!attachment.isOwnDevice()) {
        stack(attachment).removeOnClose(device);
      }
    }
  }

  private void remove(Path directory) throws IOException {
    var device = deviceOf(directory).orElse(null);
    if (device != null
        && !await(() -> deviceOf(directory).isEmpty() || kernel.isUnclaimed(device))) {
      throw new StorageException.Busy(
          "%s is still mounted or in use; stop the programs that use it".formatted(device));
    }
    var attachment = read(directory);
    if (attachment.isPresent()) {
      stack(attachment.get()).removeDevices();
    }
    proxy(directory).stop();
    services.bridge(directory).stop();
    if (attachment.filter(it -> it.source().hasHolder()).isPresent()) {
      release(directory, attachment.get());
    }
    new AttachmentRecordFile(directory).delete();
  }

  /// A server on this host also sees that the record is gone. After an abort it probably hangs, so
  /// its answer is not worth a long wait.
  private void release(Path directory, Attachment attachment) throws IOException {
    if (attachment.source().socket().isPresent() && isAborted(attachment)) {
      var _ = RELEASES_AFTER_ABORT.ask(attachment, () -> tryToRelease(attachment));
    } else {
      releaseOrDefer(directory, attachment);
    }
  }

  private boolean tryToRelease(Attachment attachment) {
    try {
      releaseAtServer(attachment);
      return true;
    } catch (IOException e) {
      LOG.log(
          Level.DEBUG, "the server of {0} is gone: {1}", attachment.displayName(), e.getMessage());
      return false;
    }
  }

  /// An unreachable server must not prevent a detach.
  private void releaseOrDefer(Path directory, Attachment attachment) throws IOException {
    try {
      releaseAtServer(attachment);
    } catch (IOException e) {
      LOG.log(
          attachment.source().socket().isPresent() ? Level.DEBUG : Level.WARNING,
          "the server may still list {0} as attached here: {1}",
          attachment.displayName(),
          e.getMessage());
      if (attachment.isRemote() && e instanceof StorageException.Unavailable) {
        var draft =
            Files.write(
                Files.createDirectories(directory).resolve("release"),
                Json.write(new PendingRelease(attachment, services.namespace())));
        Files.move(draft, unreleasedFile(attachment), StandardCopyOption.ATOMIC_MOVE);
        services.startDaemon();
      }
    }
  }

  /// Tells the server that an attachment has ended. Idempotent.
  void releaseAtServer(Attachment attachment) throws IOException {
    var _ = services.request(attachment, NbdControlRequest.Operation.RELEASE);
    forgetUnreleased(attachment);
  }

  void forgetUnreleased(Attachment attachment) throws IOException {
    Files.deleteIfExists(unreleasedFile(attachment));
  }

  private Path unreleasedFile(Attachment attachment) {
    return Path.of(directory(Objects.requireNonNull(attachment.source().claim())) + UNRELEASED);
  }

  /// Fails all pending and future I/O of an attachment, so that it can be unmounted without its
  /// server. Cached writes are lost. Takes no lock, because the holder of one may be waiting for
  /// that I/O.
  void abort(String id) throws IOException {
    var attachment = read(directory(id));
    if (attachment.isPresent()) {
      stack(attachment.get()).abort();
    }
  }

  /// Like [#abort(String)], but does not touch a later attachment of the same volume.
  void abortIfCurrent(Attachment attachment) throws IOException {
    var directory = directory(attachment.id());
    try (var _ = lock(directory)) {
      if (read(directory).filter(attachment::equals).isPresent()) {
        stack(attachment).abort();
      }
    }
  }

  /// Restarts the proxy of a device whose I/O waits for one.
  void recover(Attachment attachment) throws IOException {
    if (!hasLostProxy(attachment)) {
      return;
    }
    var directory = directory(attachment.id());
    try (var _ = lock(directory)) {
      if (deviceOf(directory).isPresent()) {
        stack(record(directory)).resume();
      }
    }
  }

  /// Does what the daemon would do for waiting I/O, for a caller that can go on without that. A
  /// failure is logged.
  void tryToRecover(Attachment attachment) {
    try {
      recover(attachment);
      if (attachment.source().socket().filter(UnixSockets::isListening).isPresent()) {
        stack(attachment).reconnect();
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
  public Closeable lockSequence(String id) throws IOException {
    return new AttachmentRecordFile(directory(id)).lock("sequence-");
  }

  private static Closeable lock(Path directory) throws IOException {
    return new AttachmentRecordFile(directory).lock("");
  }

  private Path create(Path directory, Attachment attachment) throws IOException {
    var source = attachment.source();
    if (source.isDevice() && !Files.exists(Path.of(source.address()))) {
      throw new StorageException.Unavailable(
          "%s does not exist; check that udev is running, or run 'vgmknodes'"
              .formatted(source.address()));
    }
    save(directory, attachment);
    if (attachment.isOwnDevice()) {
      return Path.of(source.address()).toRealPath();
    }
    services.registerForShutdown(attachment);
    services.startDaemon();
    return stack(attachment).create();
  }

  /// Records an attachment here and at its server. Sets the modes regardless of the umask: an
  /// unprivileged server must see the record.
  private void save(Path directory, Attachment attachment) throws IOException {
    Files.setPosixFilePermissions(
        Files.createDirectories(root), PosixFilePermissions.fromString("rwxr-xr-x"));
    Files.createDirectory(
        directory,
        PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
    Files.writeString(directory.resolve(NAMESPACE), services.namespace());
    upgradeRecords(); // no daemon runs for logical volumes
    new AttachmentRecordFile(directory).create(attachment);
    services.acquire(attachment, recordFile(directory));
  }

  private Optional<Path> deviceOf(Path directory) throws IOException {
    var attachment = read(directory);
    return attachment.isPresent()
        ? deviceOf(attachment.get(), kernel.byBackend())
        : Optional.empty();
  }

  private Optional<Path> deviceOf(Attachment attachment, Map<String, Path> devices)
      throws IOException {
    return attachment.isOwnDevice() ? attachment.source().device() : stack(attachment).top(devices);
  }

  /// The name is hashed, because it may come from a client and a socket's path is limited.
  Path directory(String name) {
    var recordName =
        name.startsWith(Attachment.UNREADABLE)
            ? name.substring(Attachment.UNREADABLE.length())
            : "";
    return root.resolve(
        RECORD_NAME.matcher(recordName).matches()
            ? recordName
            : UUID.nameUUIDFromBytes(name.getBytes(UTF_8)).toString());
  }

  VolumeProxy proxy(Path directory) {
    return services.proxy(directory);
  }

  private static Path recordFile(Path directory) {
    return new AttachmentRecordFile(directory).path();
  }

  private static Attachment record(Path directory) throws IOException {
    return read(directory).orElseThrow(() -> new NoSuchFileException(directory.toString()));
  }

  private static Optional<Attachment> read(Path directory) {
    var file = new AttachmentRecordFile(directory);
    try {
      return file.read(Attachment.class);
    } catch (IOException _) {
      // The daemon and the doctor report the reason.
      return Optional.of(Attachment.unreadable(recordName(file.path()), file.path()));
    }
  }

  private static List<Path> children(Path directory) throws IOException {
    try (var files = Files.list(directory)) {
      return files.toList();
    }
  }

  interface Condition {
    boolean holds() throws IOException;
  }

  boolean await(Condition condition) throws IOException {
    var retries = new RetryWindow(settleTimeout, POLL);
    while (!condition.holds()) {
      if (!retries.awaitNextAttempt()) {
        return false;
      }
    }
    return true;
  }
}
