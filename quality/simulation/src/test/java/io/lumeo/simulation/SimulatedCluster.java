package io.lumeo.simulation;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.lumeo.block.holder.LegacyHolderTags;
import io.lumeo.cluster.datanode.Datanode;
import io.lumeo.cluster.datanode.MemoryExtentStore;
import io.lumeo.cluster.datanode.MemoryMarkerStore;
import io.lumeo.cluster.gateway.AttachedVolume;
import io.lumeo.cluster.gateway.Gateway;
import io.lumeo.cluster.master.MasterMetadataBackup;
import io.lumeo.cluster.master.MasterSettings;
import io.lumeo.cluster.master.MasterStateMachine;
import io.lumeo.cluster.master.server.Master;
import io.lumeo.cluster.metadata.ClusterState;
import io.lumeo.cluster.metadata.DatanodeMetadata;
import io.lumeo.cluster.metadata.ExtentMetadata;
import io.lumeo.cluster.metadata.StateImageReader;
import io.lumeo.cluster.protocol.ClusterAdminRequest;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterRequest;
import io.lumeo.cluster.protocol.ClusterTimeouts;
import io.lumeo.cluster.protocol.ClusterVolumeChange;
import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.cluster.protocol.MasterClient;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.cluster.protocol.ProtocolVersion;
import io.lumeo.cluster.protocol.ReplicaCounts;
import io.lumeo.cluster.protocol.ReplicatedLog;
import io.lumeo.cluster.protocol.ReplicatedLog.RaftMember;
import io.lumeo.cluster.protocol.RpcHandler;
import io.lumeo.cluster.protocol.RpcTransport;
import io.lumeo.cluster.protocol.status.EnrolledPeer;
import io.lumeo.testing.SimulatedClock;
import io.lumeo.testing.SimulatedEventLoop;
import io.lumeo.testing.SimulatedNetwork;
import io.lumeo.testing.SimulatedReplicatedLog;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// A whole cluster in one thread: the real masters, datanodes and gateways on a simulated clock,
/// network, consensus and disks. Nothing happens between calls; those that wait move the clock.
///
/// Its processes are `master-1`, `datanode-1`, `gateway-1` and so on. Each has its name as its
/// address, and those with the same number share a host.
final class SimulatedCluster {
  /// How long, in simulated time, a call waits before it fails the test.
  static final Duration TIMEOUT = Duration.ofMinutes(2);

  static final String ADMIN = "admin";

  /// The initial layout of a cluster.
  ///
  /// @param disks per datanode
  /// @param tierBytes the size of an extra performance-tier disk per datanode; 0 for none
  /// @param zones assigned to the datanodes round-robin
  record Shape(
      ExtentGeometry geometry,
      int masters,
      int datanodes,
      int gateways,
      int disks,
      long diskBytes,
      long tierBytes,
      int zones) {
    /// 3 masters, 4 datanodes with one disk of 64 extents, 2 gateways; extents of 8 blocks of 16
    /// bytes.
    static final Shape SMALL = new Shape(new ExtentGeometry(16, 8), 3, 4, 2, 1, 64 * 128);

    /// In one zone, without tiers.
    Shape(
        ExtentGeometry geometry,
        int masters,
        int datanodes,
        int gateways,
        int disks,
        long diskBytes) {
      this(geometry, masters, datanodes, gateways, disks, diskBytes, 0, 1);
    }

    Shape withTier(long newTierBytes) {
      return new Shape(
          geometry, masters, datanodes, gateways, disks, diskBytes, newTierBytes, zones);
    }

    Shape withZones(int newZones) {
      return new Shape(
          geometry, masters, datanodes, gateways, disks, diskBytes, tierBytes, newZones);
    }

    Shape withNodes(int newMasters, int newDatanodes, int newGateways) {
      return new Shape(
          geometry, newMasters, newDatanodes, newGateways, disks, diskBytes, tierBytes, zones);
    }

    Shape withDisks(int newDisks, long newDiskBytes) {
      return new Shape(
          geometry, masters, datanodes, gateways, newDisks, newDiskBytes, tierBytes, zones);
    }
  }

  /// Stands between the network and every process: sees, delays, fails or changes requests.
  interface Interceptor {
    CompletableFuture<? extends Record> handle(
        PeerIdentity from, String to, ClusterRequest<?> request, RpcHandler service);
  }

  /// Hears of each command once, when the first master has applied it.
  interface Observer {
    void applied(byte[] command, Object outcome, ClusterState state);
  }

  final Shape shape;
  final ClusterTimeouts timings;

  /// The oldest master version, as reported to the masters.
  Supplier<ProtocolVersion> oldestMaster = () -> NextProtocolVersion.NUMBER;

  final SimulatedClock clock = new SimulatedClock();
  final SimulatedNetwork network;
  final SimulatedReplicatedLog log;

  private final Random random;
  private final SortedMap<String, SimulatedEventLoop> loops = new TreeMap<>();
  private final Map<String, RpcHandler> services = new HashMap<>();
  private final Map<String, MasterStateMachine> machines = new HashMap<>();
  private final Map<String, List<Datanode.Disk>> disks = new HashMap<>();
  private final Map<String, MemoryMarkerStore> markers = new HashMap<>();
  private final MasterClient admin;
  private ClusterState newest;
  private long newestDecision;
  private Interceptor interceptor = (from, _, request, service) -> service.handle(from, request);
  private Observer observer = (_, _, _) -> {};
  private int submitted;
  private @Nullable MasterMetadataBackup backup;

  /// Starts all processes, and waits until the masters know the datanodes.
  SimulatedCluster(Random random, Shape shape) {
    this(random, shape, ClusterTimeouts.STANDARD);
  }

  SimulatedCluster(Random random, Shape shape, ClusterTimeouts timings) {
    this.timings = timings;
    this.random = random;
    this.shape = shape;
    this.network = new SimulatedNetwork(clock, random);
    var masters = numbered("master", shape.masters());
    this.log =
        new SimulatedReplicatedLog(
            clock, random, network, masters.stream().map(SimulatedCluster::member).toList());
    this.newest = new ClusterState(shape.geometry());
    var loop = new SimulatedEventLoop(clock, random);
    this.admin =
        new MasterClient(
            loop,
            network.from(ADMIN, new PeerIdentity(PeerIdentity.Role.ADMIN, ADMIN), loop),
            masters);
    masters.forEach(this::start);
    numbered("datanode", shape.datanodes()).forEach(this::start);
    numbered("gateway", shape.gateways()).forEach(this::start);
    runUntil(
        "the datanodes are registered",
        () -> state().nodes().stream().filter(DatanodeMetadata::up).count() == shape.datanodes());
  }

  static RaftMember member(String name) {
    return new RaftMember(name, name, name);
  }

  static ClusterVolumeChange.Options thin(int replicas) {
    return ClusterVolumeChange.Options.thin(replicas);
  }

  static ClusterVolumeChange.Options thick(int replicas) {
    return new ClusterVolumeChange.Options(
        replicas, ReplicaCounts.of(replicas).minReplicas(), true, null, false);
  }

  // Processes

  /// Starts a process that is new or was killed. A new master waits to be added.
  void start(String name) {
    start(name, name);
  }

  /// The same at another address than its name, which only a datanode can have.
  void start(String name, String address) {
    var loop = new SimulatedEventLoop(clock, random);
    var role = role(name);
    var peers = network.from(name, new PeerIdentity(role, name), loop);
    RpcHandler service =
        switch (role) {
          case MASTER -> startMaster(name, loop, peers);
          case DATANODE -> startDatanode(name, address, loop, peers);
          case GATEWAY -> startGateway(name, loop, peers);
          case ADMIN, ANONYMOUS -> throw new IllegalArgumentException(name);
        };
    loops.put(name, loop);
    services.put(name, service);
    network.listen(
        address, loop, (from, request) -> interceptor.handle(from, name, request, service));
  }

  /// Cuts the power of a process: its disks lose or tear what was not flushed.
  void kill(String name) {
    loop(name).kill();
    stores(name).forEach(store -> store.crash(random));
  }

  void restart(String name) {
    kill(name);
    start(name);
  }

  void pause(String name) {
    loop(name).pause();
  }

  void resume(String name) {
    loop(name).resume();
  }

  boolean isAlive(String name) {
    return !loop(name).isDead();
  }

  /// Cuts the network in both directions between two groups; `network.heal()` restores it.
  void partition(List<String> these, List<String> those) {
    for (var one : these) {
      for (var other : those) {
        if (!one.equals(other)) {
          network.cut(one, other);
          network.cut(other, one);
        }
      }
    }
  }

  void isolate(String name) {
    partition(List.of(name), names());
  }

  /// All processes that were ever started.
  List<String> names() {
    return List.copyOf(loops.keySet());
  }

  List<String> names(PeerIdentity.Role role) {
    return loops.keySet().stream().filter(name -> role(name) == role).toList();
  }

  /// Waits for a leading master, and names it.
  String leader() {
    runUntil("a master leads", () -> log.leader() != null);
    return requireNonNull(log.leader());
  }

  SimulatedEventLoop loop(String name) {
    return requireNonNull(loops.get(name), name);
  }

  Master master(String name) {
    return (Master) requireNonNull(services.get(name), name);
  }

  Datanode datanode(String name) {
    return (Datanode) requireNonNull(services.get(name), name);
  }

  Gateway gateway(String name) {
    return (Gateway) requireNonNull(services.get(name), name);
  }

  Datanode.Settings settings(String datanode) {
    return new Datanode.Settings(
        datanode,
        datanode,
        host(datanode),
        zone(datanode),
        masterAddresses(),
        shape.geometry(),
        timings);
  }

  /// The disks of a datanode; none for other processes.
  List<MemoryExtentStore> stores(String name) {
    return disks.getOrDefault(name, List.of()).stream()
        .map(disk -> (MemoryExtentStore) disk.store())
        .toList();
  }

  /// The disk of a datanode that is in the performance tier.
  Optional<MemoryExtentStore> tier(String name) {
    return disks.getOrDefault(name, List.of()).stream()
        .filter(Datanode.Disk::performance)
        .map(disk -> (MemoryExtentStore) disk.store())
        .findAny();
  }

  /// Gives a datanode these disks from its next start on.
  void setDisks(String name, List<Datanode.Disk> replacements) {
    disks.put(name, List.copyOf(replacements));
  }

  /// Puts an empty disk in place of one, from the datanode's next start on.
  void replaceDisk(String name, int index) {
    var changed = new ArrayList<>(requireNonNull(disks.get(name)));
    changed.set(index, emptyDisk(index));
    setDisks(name, changed);
  }

  /// The state of the master that has applied the most. It must not be changed.
  ClusterState state() {
    return newest;
  }

  ClusterState state(String master) {
    return requireNonNull(machines.get(master), master).state();
  }

  void intercept(Interceptor replacement) {
    interceptor = replacement;
  }

  void observe(Observer replacement) {
    observer = replacement;
  }

  /// The masters' state, as `lumeo cluster backup` gets it.
  byte[] backUp(String id, boolean freeze) throws ClusterException {
    var part = call(new ClusterAdminRequest.Backup(id, freeze, 0));
    assertThat(part.bytes().byteSize()).isEqualTo(part.totalBytes());
    return part.bytes().toArray(ValueLayout.JAVA_BYTE);
  }

  /// Destroys all masters, and starts them again from a backup.
  void restore(byte[] image) throws IOException {
    restore(image, List.of());
  }

  /// @param removed the removed datanodes that the masters have recorded
  void restore(byte[] image, List<EnrolledPeer> removed) throws IOException {
    names(PeerIdentity.Role.MASTER).forEach(this::kill);
    log.wipe();
    newest = new ClusterState(shape.geometry());
    newestDecision = 0;
    backup =
        new MasterMetadataBackup(
            StateImageReader.verify(shape.geometry(), new ByteArrayInputStream(image)),
            () -> new ByteArrayInputStream(image),
            List.of(),
            removed);
    names(PeerIdentity.Role.MASTER).forEach(this::start);
  }

  /// Puts the directories of all masters back to when the log had so many entries, and starts them.
  void rollBackMasters(int entries) {
    names(PeerIdentity.Role.MASTER).forEach(this::kill);
    log.truncate(entries);
    newest = new ClusterState(shape.geometry());
    newestDecision = 0;
    names(PeerIdentity.Role.MASTER).forEach(this::start);
  }

  /// The masters' state, as `lumeo cluster export-master` gets it.
  byte[] export() throws IOException {
    var image = new ByteArrayOutputStream();
    state().save(image);
    return image.toByteArray();
  }

  // Time

  void run(Duration time) {
    clock.advance(time);
  }

  /// Moves the clock until `condition` holds, and fails if it does not within [#TIMEOUT].
  ///
  /// @return how long it took, to within a sixteenth
  Duration runUntil(String what, BooleanSupplier condition) {
    long begin = clock.nanos();
    if (!runUntil(condition, TIMEOUT)) {
      throw new AssertionError("timed out after %s waiting until %s".formatted(TIMEOUT, what));
    }
    return Duration.ofNanos(clock.nanos() - begin);
  }

  /// Whether `condition` came to hold within `limit`.
  boolean runUntil(BooleanSupplier condition, Duration limit) {
    for (long passed = 0; !condition.getAsBoolean(); ) {
      if (passed >= limit.toNanos()) {
        return false;
      }
      long step = Math.max(500_000, passed / 16);
      clock.advance(Duration.ofNanos(step));
      passed += step;
    }
    return true;
  }

  /// Waits for a result.
  <T> T await(CompletableFuture<T> result) throws ClusterException {
    runUntil("a request is answered", result::isDone);
    if (result.isCompletedExceptionally()) {
      throw ClusterException.of(result.exceptionNow());
    }
    return result.resultNow();
  }

  // Administration

  /// Sends a request to the leading master.
  <R extends Record> CompletableFuture<R> send(ClusterRequest<R> request) {
    admin.updateAddresses(masterAddresses());
    return admin.call(request, Duration.ofSeconds(15), Duration.ofSeconds(30));
  }

  <R extends Record> R call(ClusterRequest<R> request) throws ClusterException {
    return await(send(request));
  }

  void submit(ClusterVolumeChange change) throws ClusterException {
    call(new ClusterAdminRequest.Submit("change-" + ++submitted, change));
  }

  /// Creates a volume whose uuid is its name.
  void create(String name, int extents, ClusterVolumeChange.Options options)
      throws ClusterException {
    long sizeBytes = extents * shape.geometry().extentBytes();
    submit(new ClusterVolumeChange.Create(name, name, sizeBytes, options, new TreeSet<>()));
  }

  void snapshot(String volume, String name) throws ClusterException {
    var snapshot = new ClusterVolumeChange.SnapshotSpec(volume, name, name, new TreeSet<>());
    submit(new ClusterVolumeChange.Snapshot(List.of(snapshot)));
  }

  void clone(String source, String name) throws ClusterException {
    submit(new ClusterVolumeChange.Clone(source, name, name, null, new TreeSet<>()));
  }

  /// The change that restricts a volume to a gateway or to `none`; null lifts the restriction.
  ClusterVolumeChange restriction(String volume, @Nullable String node) {
    var removed =
        Stream.concat(names(PeerIdentity.Role.GATEWAY).stream(), Stream.of("none"))
            .filter(other -> !other.equals(node))
            .map(LegacyHolderTags.ATTACHED_TO::concat)
            .toList();
    var added = Stream.ofNullable(node).map(LegacyHolderTags.ATTACHED_TO::concat).toList();
    return new ClusterVolumeChange.Update(volume, null, added, removed, null, null);
  }

  /// The extent in a slot of a volume.
  ExtentMetadata extent(String volume, int slot) {
    var uuid = state().volume(volume).orElseThrow().uuid();
    return state().extent(state().slot(uuid, slot).orElseThrow().pid()).orElseThrow();
  }

  // I/O

  AttachedVolume attach(String gateway, String volume) throws ClusterException {
    return await(gateway(gateway).attachAsync(volume));
  }

  /// Fills a range with one value, and does not flush.
  void write(AttachedVolume volume, long offset, int lengthBytes, int value)
      throws ClusterException {
    await(volume.write(offset, MemorySegment.ofArray(filled(lengthBytes, value)), false));
  }

  byte[] read(AttachedVolume volume, long offset, int lengthBytes) throws ClusterException {
    return await(volume.read(offset, lengthBytes)).toArray(ValueLayout.JAVA_BYTE);
  }

  static byte[] filled(int lengthBytes, int value) {
    var bytes = new byte[lengthBytes];
    Arrays.fill(bytes, (byte) value);
    return bytes;
  }

  static PeerIdentity.Role role(String name) {
    return switch (name.charAt(0)) {
      case 'm' -> PeerIdentity.Role.MASTER;
      case 'd' -> PeerIdentity.Role.DATANODE;
      case 'g' -> PeerIdentity.Role.GATEWAY;
      default -> PeerIdentity.Role.ADMIN;
    };
  }

  private Master startMaster(String name, SimulatedEventLoop loop, RpcTransport peers) {
    var machine = new MasterStateMachine(shape.geometry());
    machines.put(name, machine);
    var replicated = log.start(member(name), loop, new Observed(machine));
    var master =
        new Master(
            loop,
            peers,
            replicated,
            machine,
            new MasterSettings(
                "simulated",
                timings,
                () -> oldestMaster.get(),
                NextProtocolVersion::requiredBy,
                2L << 30));

    if (backup != null) {
      master.restoreFrom(backup);
    }
    master.start();
    return master;
  }

  private Datanode startDatanode(
      String name, String address, SimulatedEventLoop loop, RpcTransport peers) {
    var own =
        disks.computeIfAbsent(
            name,
            _ ->
                IntStream.range(0, shape.disks() + (shape.tierBytes() > 0 ? 1 : 0))
                    .mapToObj(this::emptyDisk)
                    .toList());
    var settings = settings(name).withAddress(address);
    var datanode =
        new Datanode(
            loop,
            peers,
            settings,
            markers.computeIfAbsent(name, _ -> new MemoryMarkerStore()),
            own);
    datanode.start();
    return datanode;
  }

  private Gateway startGateway(String name, SimulatedEventLoop loop, RpcTransport peers) {
    var uri = "nbd://" + name + "/{name}";
    var settings =
        new Gateway.Settings(
            name, name, host(name), uri, masterAddresses(), shape.geometry(), timings);
    var gateway = new Gateway(loop, peers, settings);
    gateway.start();
    return gateway;
  }

  private Datanode.Disk emptyDisk(int index) {
    boolean performance = index == shape.disks();
    var store =
        new MemoryExtentStore(
            shape.geometry(), performance ? shape.tierBytes() : shape.diskBytes());
    return new Datanode.Disk("disk-" + (index + 1), performance, store);
  }

  private String zone(String datanode) {
    return "zone-"
        + Integer.parseInt(datanode.substring(datanode.indexOf('-') + 1)) % shape.zones();
  }

  private List<String> masterAddresses() {
    return log.members().stream().map(RaftMember::address).toList();
  }

  private static String host(String name) {
    return "host" + name.substring(name.indexOf('-'));
  }

  private static List<String> numbered(String role, int count) {
    return IntStream.rangeClosed(1, count).mapToObj(number -> role + "-" + number).toList();
  }

  /// A master's state machine that tells when it is the first to apply a command.
  private final class Observed implements ReplicatedLog.StateMachine {
    private final MasterStateMachine machine;

    Observed(MasterStateMachine machine) {
      this.machine = machine;
    }

    @Override
    public Object apply(byte[] command) {
      var outcome = machine.apply(command);
      if (machine.state().lastCommandIndex() > newestDecision) {
        newest = machine.state();
        newestDecision = newest.lastCommandIndex();
        observer.applied(command, outcome, newest);
      }
      return outcome;
    }

    @Override
    public void save(OutputStream snapshot) throws IOException {
      machine.save(snapshot);
    }

    @Override
    public void load(InputStream snapshot) throws IOException {
      machine.load(snapshot);
    }
  }
}
