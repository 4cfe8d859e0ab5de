package io.lumeo.host;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.block.StorageException;
import io.lumeo.block.holder.HolderRequest;
import io.lumeo.block.holder.HolderRequest.RequestState;
import io.lumeo.host.bridge.LoopBridge;
import io.lumeo.host.kernel.KernelDevices;
import io.lumeo.nbd.NbdControlRequest;
import io.lumeo.nbd.NbdControlRequest.Operation;
import io.lumeo.nbd.client.LocalNbdExport;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// A kernel, proxies and a server in memory. It fails the test if a device loses its proxy or its
/// holder by an orderly step. Not thread-safe.
final class SimulatedDevices implements KernelDevices, HostServices, AttachmentController {
  /// The death of the calling process.
  static final class Killed extends Error {
    private static final long serialVersionUID = 1;
  }

  static final class Device {
    final Path path;
    boolean isMounted;
    boolean isRemovedOnClose;
    boolean isConnected = true;
    boolean isAborted;
    boolean isDirect;
    String backend = "";

    Device(Path path) {
      this.path = path;
    }
  }

  /// By the directories of their attachments.
  final Map<Path, Device> devices = new TreeMap<>();

  /// By their names.
  final Map<String, Device> mapped = new TreeMap<>();

  final Set<Path> proxies = new TreeSet<>();
  final Set<Path> bridges = new TreeSet<>();
  final Set<String> holders = new TreeSet<>();
  final List<String> calls = new ArrayList<>();
  final DeviceAttacher attacher;

  boolean hasNbd = true;
  boolean isLocal;
  boolean isEncrypted;
  boolean isReachable = true;
  boolean isGranted = true;
  boolean canFreeze = true;
  long sizeBytes;
  HolderRequest request = HolderRequest.NONE;
  Runnable whenFrozen = () -> {};
  String namespace = "own";
  int daemonStarts;

  /// The number of steps that succeed before one fails or is killed; negative for all.
  int stepsUntilFault = -1;

  boolean faultKills;

  private final Set<Path> deadLinks = new TreeSet<>();
  private final Map<String, Path> localRecords = new HashMap<>();
  private int mappedCount;
  private final Map<Path, String> claims = new HashMap<>();

  SimulatedDevices(Path directory) {
    attacher = new DeviceAttacher(directory.resolve("attachments"), this, this, Duration.ZERO);
  }

  /// As [VolumeMounter#mount].
  void mount(String id) throws IOException {
    var attachment =
        new Attachment(
            id,
            id,
            null,
            null,
            null,
            Attachment.Purpose.MOUNT,
            isLocal
                ? VolumeSource.nbd("/nbd.sock", id, false)
                : VolumeSource.of(new RemoteVolume("server", 1, id, "/", false, 0), false),
            isEncrypted ? Decryption.with(null) : null);
    var device = attacher.attach(attachment);
    device(device).isMounted = true;
    attacher.detachWhenUnused(attachment, device);
  }

  /// A plain `umount`.
  void unmount(String id) {
    find(id).ifPresent(device -> device.isMounted = false);
    above(attacher.directory(id)).ifPresent(device -> device.isMounted = false);
    removeClosed();
  }

  Optional<Device> find(String id) {
    return Optional.ofNullable(devices.get(attacher.directory(id)));
  }

  void killProxy(Path directory) {
    proxies.remove(directory);
    Optional.ofNullable(devices.get(directory))
        .filter(it -> !it.isDirect && KernelDevices.isNbd(it.path))
        .ifPresent(device -> device.isConnected = false);
  }

  /// Proxies and bridges reconnect by themselves.
  void restartServer() {
    for (var device : devices.values()) {
      if (device.isDirect && device.isConnected) {
        device.isConnected = false;
        deadLinks.add(device.path);
      }
    }
  }

  /// A local server releases the attachments whose records are gone or replaced.
  void sweepHolders() {
    holders.removeIf(id ->
        localRecords.containsKey(id)
            && (Files.notExists(localRecords.get(id)) || !claims.containsValue(id)));
  }

  private Optional<Device> above(Path directory) {
    return Optional.ofNullable(mapped.get("lumeo-" + directory.getFileName()));
  }

  private static Path directoryOf(String backend) {
    return Path.of(backend.replaceFirst("/direct$", ""));
  }

  @Override
  public void flush(Path device) throws IOException {
    reachServer();
  }

  private void step() throws IOException {
    if (stepsUntilFault-- == 0) {
      if (faultKills) {
        throw new Killed();
      }
      throw new StorageException.Unavailable("injected");
    }
  }

  private void reachServer() throws IOException {
    step();
    if (!isReachable) {
      throw new StorageException.Unavailable("unreachable");
    }
  }

  private Device device(Path path) {
    return Stream.concat(devices.values().stream(), mapped.values().stream())
        .filter(it -> it.path.equals(path))
        .findFirst()
        .orElseThrow();
  }

  private void removeClosed() {
    mapped.values().removeIf(device -> device.isRemovedOnClose && !device.isMounted);
    devices
        .entrySet()
        .removeIf(it ->
            it.getValue().isRemovedOnClose
                && !it.getValue().isMounted
                && above(it.getKey()).isEmpty());
  }

  /// Reuses the lowest free number, as Linux does.
  private Path create(String prefix, Path directory) throws IOException {
    step();
    var used = devices.values().stream().map(it -> it.path).toList();
    var path =
        IntStream.iterate(0, i -> i + 1)
            .mapToObj(i -> Path.of(prefix + i))
            .filter(it -> !used.contains(it))
            .findFirst()
            .orElseThrow();
    assertThat(holders).contains(claims.get(directory));
    assertThat(devices.put(directory, new Device(path))).as("a second device").isNull();
    return path;
  }

  @Override
  public Map<String, Path> byBackend() throws IOException {
    step();
    var all = new HashMap<String, Path>();
    devices.forEach((directory, device) ->
        all.put(
            KernelDevices.isNbd(device.path) ? device.backend : bridge(directory).file().toString(),
            device.path));
    mapped.forEach((name, device) -> all.put(name, device.path));
    return all;
  }

  @Override
  public boolean enableNbd() {
    return hasNbd;
  }

  @Override
  public Path createNbd(LocalNbdExport export, String name, boolean readOnly) throws IOException {
    var path = create("/dev/nbd", directoryOf(name));
    device(path).backend = name;
    device(path).isDirect = !export.name().isEmpty();
    assertThat(proxies.contains(directoryOf(name)))
        .as("has a proxy")
        .isNotEqualTo(device(path).isDirect);
    return path;
  }

  @Override
  public void growNbd(Path device, LocalNbdExport export, String name) throws IOException {
    reconnect(device, export, name);
    calls.add("grow " + device);
  }

  @Override
  public void grow(Path device, String name) {
    calls.add("grow " + device);
  }

  @Override
  public LinkMonitor monitorLinks() throws IOException {
    step();
    assertThat(hasNbd).as("has a module to monitor").isTrue();
    deadLinks.clear();
    return new LinkMonitor() {
      @Override
      public Predicate<Path> poll() {
        var reported = Set.copyOf(deadLinks);
        deadLinks.clear();
        return reported::contains;
      }

      @Override
      public void close() {}
    };
  }

  @Override
  public boolean enableCrypt() {
    return true;
  }

  @Override
  public void createCrypt(Path ciphertext, String name, String keyFile) throws IOException {
    step();
    assertThat(mapped.put(name, new Device(Path.of("/dev/dm-" + mappedCount++)))).isNull();
  }

  @Override
  public void unlock(Path directory, Attachment attachment, AttachmentEncryption.KeyConsumer layer)
      throws IOException {
    reachServer();
    layer.open("key");
  }

  @Override
  public Path createLoop(Path file, boolean readOnly, boolean withPartitions) throws IOException {
    assertThat(bridges).contains(file.getParent());
    return create("/dev/loop", file.getParent());
  }

  @Override
  public void reconnect(Path path, LocalNbdExport export, String name) throws IOException {
    reachServer();
    if (!isGranted) {
      throw new StorageException.NotFound("no such export");
    }
    assertThat(device(path)).isSameAs(devices.get(directoryOf(name)));
    if (device(path).isAborted) {
      throw new StorageException.Unavailable("not configured");
    }
    device(path).isConnected = device(path).isDirect || proxies.contains(directoryOf(name));
  }

  @Override
  public void disconnect(Path path, String name) throws IOException {
    step();
    assertThat(name).isEqualTo(device(path).backend);
    device(path).isAborted = true;
    device(path).isRemovedOnClose = true;
    removeClosed();
  }

  @Override
  public void removeOnClose(Path path, String name) throws IOException {
    step();
    assertThat(device(path)).isSameAs(mapped.getOrDefault(name, devices.get(directoryOf(name))));
    device(path).isRemovedOnClose = true;
  }

  @Override
  public Closeable pin(Path device) {
    return this::removeClosed;
  }

  @Override
  public boolean isUnclaimed(Path path) {
    return !device(path).isMounted;
  }

  @Override
  public boolean completesRead(Path path) {
    return device(path).isConnected && isGranted;
  }

  @Override
  public VolumeProxy proxy(Path directory) {
    return new SimulatedProxy(directory, this);
  }

  @Override
  public LoopBridge bridge(Path directory) {
    return new SimulatedBridge(directory, this);
  }

  @Override
  public void acquire(Attachment attachment, Path record) throws IOException {
    reachServer();
    holders.add(attachment.source().claim());
    if (isLocal) {
      localRecords.put(attachment.source().claim(), record);
    }
    claims.put(attacher.directory(attachment.id()), attachment.source().claim());
    step(); // the reply is lost
  }

  @Override
  public NbdControlRequest.ControlReply request(Attachment attachment, Operation operation)
      throws IOException {
    reachServer();
    if (!isGranted) {
      throw new StorageException.NotFound("no access");
    }
    if (operation == Operation.RELEASE) {
      assertThat(devices.keySet())
          .as("the holders of devices")
          .map(claims::get)
          .doesNotContain(attachment.source().claim());
      holders.remove(attachment.source().claim());
    } else if (operation == Operation.THAWED) {
      request = request.answer(RequestState.THAWED);
    } else if (operation == Operation.DECLINE) {
      request = request.answer(RequestState.NONE);
    } else if (operation == Operation.FROZEN) {
      request = request.answer(RequestState.FROZEN);
      whenFrozen.run();
    }
    return new NbdControlRequest.ControlReply(
        attachment.id(),
        sizeBytes,
        request.state()
            == (operation == Operation.FROZEN ? RequestState.FROZEN : RequestState.FREEZE));
  }

  @Override
  public void registerForShutdown(Attachment attachment) throws IOException {
    step();
  }

  @Override
  public String namespace() {
    return namespace;
  }

  @Override
  public void startDaemon() {
    daemonStarts++;
  }

  @Override
  public boolean isDaemonStuck() {
    return false;
  }

  @Override
  public List<AttachmentStatus> list(Predicate<Attachment> selected) {
    return List.of();
  }

  @Override
  public Closeable freeze(String id) throws IOException {
    if (!canFreeze) {
      throw new StorageException.Unsupported("a raw device");
    }
    calls.add("freeze");
    return () -> calls.add("thaw");
  }

  @Override
  public void grow(String id, long newBytes, boolean fileSystem) {
    calls.add("grow %d %b".formatted(newBytes, fileSystem));
  }

  @Override
  public void trim(String id) {
    calls.add("trim");
  }

  private record SimulatedBridge(Path directory, SimulatedDevices host) implements LoopBridge {
    @Override
    public Path file() {
      return directory.resolve("disk");
    }

    @Override
    public void start(LocalNbdExport export, boolean canZero) throws IOException {
      Files.writeString(file(), export.socket().toString());
      host.reachServer();
      assertThat(host.proxies.contains(directory)).isEqualTo(export.name().isEmpty());
      assertThat(host.bridges.add(directory)).as("the only bridge").isTrue();
    }

    @Override
    public boolean wasStarted() {
      return Files.exists(file());
    }

    @Override
    public boolean isRunning() {
      return host.bridges.contains(directory);
    }

    @Override
    public LocalNbdExport export() throws IOException {
      return new LocalNbdExport(Path.of(Files.readString(file())), "", null);
    }

    @Override
    public boolean isWritable() {
      return true;
    }

    @Override
    public void redirect(LocalNbdExport export) throws IOException {
      host.step();
    }

    @Override
    public void grow() throws IOException {
      host.reachServer();
      host.calls.add("grow the bridge");
    }

    @Override
    public void kill() {
      host.bridges.remove(directory);
    }

    @Override
    public void stop() throws IOException {
      host.step();
      assertThat(host.devices).as("devices that lose their bridge").doesNotContainKey(directory);
      kill();
    }
  }

  private record SimulatedProxy(Path directory, SimulatedDevices host) implements VolumeProxy {
    @Override
    public void start(Attachment attachment) throws IOException {
      host.reachServer();
      assertThat(host.proxies.add(directory)).as("the only proxy").isTrue();
    }

    @Override
    public boolean isRunning() {
      return host.proxies.contains(directory);
    }

    @Override
    public void resize(Attachment attachment, long sizeBytes) throws IOException {
      host.reachServer();
    }

    @Override
    public void reconnect(Attachment attachment) throws IOException {
      host.reachServer();
    }

    @Override
    public void shortenKeepalive() throws IOException {
      host.step();
    }

    @Override
    public void stop() throws IOException {
      host.step();
      assertThat(host.devices).as("devices that lose their proxy").doesNotContainKey(directory);
      kill();
    }

    @Override
    public void kill() {
      host.killProxy(directory);
    }
  }
}
