package io.lumeo.host;

import io.lumeo.block.StorageException;
import io.lumeo.common.BoundedProbes;
import io.lumeo.filesystem.FileSystemCommands;
import io.lumeo.host.bridge.LoopBridge;
import io.lumeo.host.kernel.KernelDevices;
import io.lumeo.host.records.AttachmentRecordFile;
import io.lumeo.host.records.StackState;
import io.lumeo.host.records.StackState.Link;
import io.lumeo.nbd.NbdControlRequest;
import io.lumeo.nbd.client.LocalNbdExport;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/// The layers that present one volume as a block device: a [VolumeProxy] unless the server is
/// reached directly, the *transport*, and dm-crypt if that decrypts. The transport is an NBD
/// device, or a loop device on a [LoopBridge].
///
/// It keeps no state in memory, and every method can be repeated after a crash. Those that change
/// it need the attachment's lock, except for [#reconnect] and [#abort].
///
/// @param directory the attachment's, which also names its devices in sysfs
record DeviceStack(DeviceAttacher host, Path directory, Attachment attachment) {
  private static final System.Logger LOG = System.getLogger(DeviceStack.class.getName());
  private static final BoundedProbes SERVER_CALLS = new BoundedProbes(Duration.ofSeconds(3));

  /// The current state. An abort may change it at any time.
  StackState state() {
    return new AttachmentRecordFile(directory).stack();
  }

  /// The device for its users. Needs no privileges.
  ///
  /// @param devices from [KernelDevices#byBackend]
  Optional<Path> top(Map<String, Path> devices) {
    return Optional.ofNullable(devices.get(cryptName()))
        .or(() -> transport(devices).filter(_ -> !state().dmCrypt()));
  }

  Optional<Path> transport(Map<String, Path> devices) {
    return Stream.of(directory, directBackend(), bridge().file())
        .map(backend -> devices.get(backend.toString()))
        .filter(Objects::nonNull)
        .findFirst();
  }

  /// Builds all layers, and returns the top.
  Path create() throws IOException {
    var source = attachment.source();
    boolean hasNbd = host.kernel.enableNbd();
    var decryption = attachment.decryption();
    // The kernel finds no partitions on a mapped device.
    boolean dmCrypt =
        decryption != null
            && attachment.purpose() != Attachment.Purpose.DEVICE
            && decryption.range() == null
            && !source.readOnly()
            && host.kernel.enableCrypt();
    boolean direct =
        serverExport().isPresent()
            && !attachment.hasOverlay()
            && (dmCrypt || !attachment.decrypts());
    update(state -> state.withLayers(direct, dmCrypt));
    if (!direct) {
      proxy().start(attachment);
    }
    if (attachment.hasOverlay()) {
      replayJournal(connect(hasNbd, false, false));
    }
    if (!dmCrypt) {
      return connect(hasNbd, source.readOnly(), attachment.purpose() == Attachment.Purpose.DEVICE);
    }
    // The transport is made only when the header is written, so that it caches no older one.
    host.services.unlock(
        directory,
        attachment,
        keyFile -> {
          var existing = transport();
          host.kernel.createCrypt(
              existing.isPresent() ? existing.get() : connect(hasNbd, false, false),
              cryptName(),
              keyFile);
        });
    return crypt().orElseThrow(this::gone);
  }

  /// Makes the top show the size of a volume that has grown.
  void grow(long volumeBytes, long plaintextBytes) throws IOException {
    var transport = transport().orElseThrow(this::gone);
    if (KernelDevices.isLoop(transport) && !bridge().wasStarted()) {
      growFuseExport(state().dmCrypt() ? volumeBytes : plaintextBytes);
    } else if (!isDirect()) {
      proxy().kill(); // the size of QEMU's export is fixed
      resume();
    }
    if (bridge().wasStarted()) {
      bridge().grow();
    }
    if (KernelDevices.isLoop(transport)) {
      host.kernel.grow(transport, transportName());
    } else {
      host.kernel.growNbd(transport, export(), transportName());
    }
    if (state().dmCrypt()) {
      host.kernel.grow(crypt().orElseThrow(this::gone), cryptName());
    }
  }

  /// For a loop device from before an upgrade, which lies on the proxy itself.
  private void growFuseExport(long sizeBytes) throws IOException {
    proxy().resize(attachment, sizeBytes);
    host.await(() -> Files.size(bridge().file()) >= sizeBytes); // FUSE caches it for a second
  }

  /// Makes the top disappear at its last close. The daemon then removes the other layers.
  void removeOnClose(Path top) throws IOException {
    if (state().dmCrypt()) {
      host.kernel.removeOnClose(top, cryptName());
    } else if (state().isAborted() && KernelDevices.isNbd(top)) {
      disconnect(top);
    } else {
      host.kernel.removeOnClose(top, transportName());
      update(state -> state.withReleasing(true));
    }
  }

  /// Removes the devices, but not the proxy.
  ///
  /// @throws StorageException.Busy if a program keeps one open
  void removeDevices() throws IOException {
    var crypt = crypt().orElse(null);
    if (crypt != null) {
      try (var _ = host.kernel.pin(crypt)) {
        if (crypt().isPresent()) {
          host.kernel.removeOnClose(crypt, cryptName());
        }
      }
      if (!host.await(() -> crypt().isEmpty())) {
        throw stillOpen(crypt);
      }
    }
    var transport = transport().orElse(null);
    if (transport != null && isDirect() && attachment.purpose() == Attachment.Purpose.DEVICE) {
      flush(transport);
    }
    if (transport != null && !release(transport)) {
      update(state -> state.withReleasing(true));
      throw stillOpen(transport);
    }
  }

  /// Fails all pending and future I/O.
  void abort() throws IOException {
    var transport = transport();
    // A full /run must not keep the I/O from being failed.
    try (Closeable _ = () -> failIo(transport)) {
      if (transport.isPresent()) {
        update(
            state -> state.transitionTo(Link.ABORTED)); // first, or the daemon would reconnect it
      }
    }
  }

  private void failIo(Optional<Path> transport) throws IOException {
    if (transport.filter(KernelDevices::isNbd).isPresent()) {
      if (isDirect() && attachment.source().hasHolder() && !attachment.source().isServerStopped()) {
        var _ = SERVER_CALLS.ask(attachment, this::closeAtServer);
      }
      disconnect(transport.get());
    }
    bridge().kill();
    proxy().kill();
  }

  /// Whether its proxy or its bridge has exited.
  boolean hasLostProxy() throws IOException {
    if (bridge().wasStarted() && !bridge().isRunning()) {
      return true;
    }
    return !attachment.isOwnDevice()
        && !isDirect()
        && (state().link() == Link.RESUMING || !proxy().isRunning());
  }

  /// Whether the transport would take a new proxy. A FUSE file ends with its process.
  boolean canResume() throws IOException {
    return !state().isAborted()
        && !attachment.isUnreadable()
        && (transport().filter(KernelDevices::isNbd).isPresent() || bridge().isRunning());
  }

  /// Restarts a dead proxy. Returns false if the device is lost.
  boolean resume() throws IOException {
    if (hasLostProxy() && canResume()) {
      update(state -> state.transitionTo(Link.RESUMING));
      proxy().kill(); // an interrupted start may have left one without an export
      proxy().start(attachment);
      offerConnection(transport().orElseThrow(this::gone));
      update(state -> state.transitionTo(Link.CONNECTED));
    }
    return !state().isAborted() && !hasLostProxy();
  }

  /// Offers a direct attachment a new connection, which the kernel takes only if its own is dead.
  /// Takes no lock, because the holder of one may be waiting for I/O.
  void reconnect() throws IOException {
    var transport = isDirect() ? transport().orElse(null) : null;
    if (transport != null && !state().isAborted() && !attachment.isUnreadable()) {
      offerConnection(transport);
    }
    // An abort may have been interrupted, or overtaken by the new connection.
    if (transport != null && state().isAborted() && KernelDevices.isNbd(transport)) {
      disconnect(transport);
    }
  }

  /// Gives a bridge the current address. It reconnects by itself.
  void redirectBridge() throws IOException {
    if (bridge().wasStarted()) {
      bridge().redirect(export());
    }
  }

  private void offerConnection(Path transport) throws IOException {
    if (KernelDevices.isNbd(transport)) {
      host.kernel.reconnect(transport, export(), transportName());
    } else {
      redirectBridge();
    }
  }

  /// Only this temporary device can write to the overlay. Later writes would be lost unnoticed.
  private void replayJournal(Path device) throws IOException {
    var type = host.fileSystems().probe(device).filter(FileSystemCommands::hasJournal);
    if (type.isPresent()) {
      host.fileSystems().replayJournal(device, type.get(), directory);
    }
    if (!release(device)) {
      throw new StorageException.Busy("another program has opened %s; try again".formatted(device));
    }
  }

  private Path connect(boolean hasNbd, boolean readOnly, boolean withPartitions)
      throws IOException {
    if (hasNbd) {
      return host.kernel.createNbd(export(), transportName(), readOnly);
    }
    if (!bridge().wasStarted()) {
      // QEMU zeroes by writing ciphertext, so each discard would allocate.
      bridge().start(export(), !attachment.decrypts() || state().dmCrypt());
    }
    return host.kernel.createLoop(
        bridge().file(), readOnly || !bridge().isWritable(), withPartitions);
  }

  /// Removes the transport, or returns false if a program keeps it open.
  private boolean release(Path device) throws IOException {
    try (var _ = host.kernel.pin(device)) {
      if (state().isAborted() && KernelDevices.isNbd(device)) {
        disconnect(device); // the abort may have been interrupted
      } else if (transport().isPresent() && !state().releasing()) {
        host.kernel.removeOnClose(device, transportName());
      }
    }
    return host.await(() -> transport().isEmpty());
  }

  /// A file system flushes when it is unmounted, and a proxy when it exits. A failure must not keep
  /// a fenced device attached.
  private void flush(Path transport) {
    try {
      if (!state().isAborted() && attachment.source().serverProblem().isEmpty()) {
        host.kernel.flush(transport);
      }
    } catch (IOException e) {
      LOG.log(
          System.Logger.Level.WARNING,
          "the last writes to {0} may be lost: {1}",
          attachment.displayName(),
          e.getMessage());
    }
  }

  /// Returns whether the server has closed the connection. [KernelDevices#disconnect] cannot do
  /// that for it from another PID namespace, or if the connection's server was not recorded.
  private boolean closeAtServer() {
    try {
      var _ = host.services.request(attachment, NbdControlRequest.Operation.DISCONNECT);
      return true;
    } catch (IOException e) {
      LOG.log(
          System.Logger.Level.DEBUG,
          "the server of {0} is gone: {1}",
          attachment.displayName(),
          e.getMessage());
      return false;
    }
  }

  private void disconnect(Path device) throws IOException {
    try (var _ = host.kernel.pin(device)) {
      if (transport().isPresent()) {
        host.kernel.disconnect(device, transportName());
      }
    }
  }

  private LocalNbdExport export() throws IOException {
    return isDirect()
        ? serverExport().orElseThrow()
        : new LocalNbdExport(proxy().socket(), "", null);
  }

  private Optional<LocalNbdExport> serverExport() {
    return attachment.source().localExport(attachment.serverUser(), false);
  }

  private Optional<Path> transport() throws IOException {
    return transport(host.kernel.byBackend());
  }

  private Optional<Path> crypt() throws IOException {
    return attachment.decrypts() || attachment.isUnreadable()
        ? Optional.ofNullable(host.kernel.byBackend().get(cryptName()))
        : Optional.empty();
  }

  /// Only the kernel or the bridge knows this of an attachment whose record is unreadable.
  private boolean isDirect() throws IOException {
    if (!attachment.isUnreadable()) {
      return state().direct();
    }
    return bridge().wasStarted()
        ? !bridge().export().socket().equals(proxy().socket())
        : host.kernel.byBackend().containsKey(directBackend().toString());
  }

  private String transportName() throws IOException {
    return (isDirect() ? directBackend() : directory).toString();
  }

  private Path directBackend() {
    return directory.resolve("direct");
  }

  private String cryptName() {
    return "lumeo-" + directory.getFileName();
  }

  private VolumeProxy proxy() {
    return host.proxy(directory);
  }

  private LoopBridge bridge() {
    return host.services.bridge(directory);
  }

  private void update(UnaryOperator<StackState> change) throws IOException {
    new AttachmentRecordFile(directory).update(change);
  }

  private StorageException gone() {
    return new StorageException.NotFound(
        "'%s' is no longer attached".formatted(attachment.displayName()));
  }

  private static StorageException stillOpen(Path device) {
    return new StorageException.Busy(
        "%s is still open, and is detached when the last program closes it".formatted(device));
  }
}
