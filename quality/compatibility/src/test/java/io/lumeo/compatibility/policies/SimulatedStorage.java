package io.lumeo.compatibility.policies;

import io.lumeo.block.StorageException;
import io.lumeo.ceph.CephDriver;
import io.lumeo.ceph.InMemoryCeph;
import io.lumeo.cluster.driver.ClusterDriver;
import io.lumeo.cluster.node.InProcessCluster;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.lvm.LvmDriverConfig;
import io.lumeo.lvm.LvmStorageSystem;
import io.lumeo.lvm.SimulatedHost;
import io.lumeo.nbd.client.NbdClient;
import io.lumeo.pools.NbdExportController;
import io.lumeo.pools.PoolConnector;
import io.lumeo.pools.PoolHandle;
import io.lumeo.pools.PoolStorageSystem;
import io.lumeo.storage.ForwardingStorageSystem;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.InventoryScope;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.Volume;
import io.lumeo.storage.content.VolumeFileSystemInspector;
import io.lumeo.storage.plan.Change;
import io.lumeo.thin.PoolOptions;
import io.lumeo.thin.volume.PoolFiles;
import io.lumeo.thin.volume.ThinVolumeManager;
import java.io.Closeable;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.net.UnixDomainSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeSet;

/// A real driver on storage that follows a simulated clock, with one volume named `data`.
abstract class SimulatedStorage implements Closeable {
  private static final long MIB = 1 << 20;
  private static final int BLOCK = 64 << 10;

  /// The kinds of storage.
  enum Kind {
    LINEAR_LVM,
    THIN_LVM,
    POOL,
    CEPH,
    CLUSTER;

    SimulatedStorage create(Path directory, InstantSource clock) throws Exception {
      return switch (this) {
        case LINEAR_LVM -> new Lvm(directory, clock, false, 100_000);
        case THIN_LVM -> new Lvm(directory, clock, true, 100_000);
        case POOL -> new OwnPool(directory, clock);
        case CEPH -> new Ceph(directory, clock);
        case CLUSTER -> new Cluster(directory, clock);
      };
    }
  }

  private final Path directory;
  final InstantSource clock;

  SimulatedStorage(Path directory, InstantSource clock) {
    this.directory = directory;
    this.clock = clock;
  }

  /// Opens the driver, as a process does when it starts.
  abstract StorageSystem open() throws Exception;

  /// Writes to the volume. On LVM it overwrites that percentage of the volume, and elsewhere a
  /// block.
  abstract void write(int percent) throws IOException;

  /// Lets the volume's file system, if it has one, hold this percentage of its first size.
  void fill(int percent) {}

  @Override
  public void close() throws IOException {}

  /// The size of the catalog file; 0 if the storage has none.
  long catalogBytes() throws IOException {
    return 0;
  }

  /// The driver's journals and locks.
  final Path state() {
    return directory.resolve("driver");
  }

  static void createVolume(StorageSystem system) throws StorageException {
    var pool = system.inventory().pools().getFirst().uuid();
    var create = new Change.CreateVolume(pool, "data", 16 * MIB, new TreeSet<>());
    system.apply(system.plan(create), ProgressMonitor.none());
  }

  static MemorySegment block(int value) {
    return MemorySegment.ofArray(new byte[BLOCK]).fill((byte) (value + 1));
  }

  static final class Lvm extends SimulatedStorage {
    static final long EXTENTS = 500;
    private static final long BYTES = EXTENTS * SimulatedHost.EXTENT;
    private final SimulatedHost host = new SimulatedHost();

    Lvm(Path directory, InstantSource clock, boolean isThin, long groupExtents) {
      super(directory, clock);
      host.clock = clock;
      host.devices.clear();
      host.devices.put("/dev/sda", groupExtents);
      if (isThin) {
        host.pool("thin", EXTENTS);
      }
      (isThin ? host.thin("data", "thin", EXTENTS) : host.thick("data", EXTENTS))
          .with("ext4", "/data");
      fill(50);
    }

    @Override
    StorageSystem open() {
      return new LvmStorageSystem(
          "host",
          host,
          state(),
          LvmDriverConfig.forStateDirectory(state()),
          clock,
          new Random(clock.millis()));
    }

    @Override
    void write(int percent) {
      host.overwrite("data", BYTES * percent / 100, BYTES * 40 / 100);
      host.changes.clear();
      host.programs.clear();
    }

    @Override
    void fill(int percent) {
      host.named("data").usedBytes = BYTES * percent / 100;
      host.find("thin").ifPresent(pool -> SimulatedHost.setUsage(pool, BYTES * percent / 100));
    }
  }

  private static final class OwnPool extends SimulatedStorage {
    private final ThinVolumeManager volumes;
    private final Map<String, Instant> created = new HashMap<>();

    OwnPool(Path directory, InstantSource clock) throws Exception {
      super(directory, clock);
      // Leaked blocks or metadata would exhaust these sizes.
      var format =
          new ThinVolumeManager.FormatOptions(BLOCK, 16 * MIB, 4 * MIB, PoolOptions.DEFAULT);
      volumes =
          ThinVolumeManager.create(
              PoolFiles.in(Files.createDirectories(directory.resolve("pool"))), format);
      createVolume(open());
    }

    @Override
    StorageSystem open() {
      var connector =
          new PoolConnector() {
            @Override
            public PoolHandle connect() {
              return new PoolHandle(volumes, NbdExportController.NONE).nonClosingView();
            }

            @Override
            public List<String> options() {
              return List.of();
            }
          };
      return new CreationTimeRecorder(
          new PoolStorageSystem("host", connector, state(), clock, new Random(clock.millis())),
          clock,
          created);
    }

    @Override
    void write(int percent) throws IOException {
      try (var device = volumes.open("data")) {
        device.writeThrough(0, block(percent));
      }
    }

    @Override
    long catalogBytes() throws IOException {
      return Files.size(volumes.files().catalog());
    }

    @Override
    public void close() throws IOException {
      volumes.close();
    }
  }

  /// Dates volumes by the simulated clock, for storage that reads the system's.
  private static final class CreationTimeRecorder extends ForwardingStorageSystem {
    private final InstantSource clock;
    private final Map<String, Instant> created;

    CreationTimeRecorder(StorageSystem system, InstantSource clock, Map<String, Instant> created) {
      super(system);
      this.clock = clock;
      this.created = created;
    }

    @Override
    public Inventory inventory() throws StorageException {
      return dated(system.inventory());
    }

    @Override
    public Inventory basicInventory() throws StorageException {
      return dated(system.basicInventory());
    }

    @Override
    public Inventory inventory(InventoryScope scope) throws StorageException {
      return dated(system.inventory(scope));
    }

    private Inventory dated(Inventory inventory) {
      return inventory.withVolumes(inventory.volumes().stream().map(this::dated).toList());
    }

    private Volume dated(Volume it) {
      return new Volume(
          it.uuid(),
          it.name(),
          it.pool(),
          it.kind(),
          it.sizeBytes(),
          it.path(),
          it.data(),
          it.origin(),
          created.computeIfAbsent(it.uuid(), _ -> clock.instant()),
          it.tags(),
          it.active(),
          it.open(),
          it.readOnly(),
          it.fileSystem(),
          it.health(),
          it.capabilities(),
          it.layout(),
          it.attributes());
    }
  }

  private static final class Ceph extends SimulatedStorage {
    private final InMemoryCeph ceph = new InMemoryCeph();
    private final Map<String, Instant> created = new HashMap<>();

    Ceph(Path directory, InstantSource clock) throws StorageException {
      super(directory, clock);
      createVolume(open());
    }

    @Override
    StorageSystem open() throws StorageException {
      return new CreationTimeRecorder(
          CephDriver.openOnHost(
              ceph, "host", Map.of(), state(), clock, VolumeFileSystemInspector.NONE),
          clock,
          created);
    }

    @Override
    void write(int percent) {
      ceph.overwrite("data", (byte) percent);
    }
  }

  private static final class Cluster extends SimulatedStorage {
    private final InProcessCluster cluster;
    private final Map<String, Instant> created = new HashMap<>();

    Cluster(Path directory, InstantSource clock) throws Exception {
      super(directory, clock);
      cluster = InProcessCluster.start(directory.resolve("cluster"), 1, 3, 1);
      createVolume(open());
    }

    @Override
    StorageSystem open() throws StorageException {
      var options = Map.of("credentials", cluster.credentials().toString());
      return new CreationTimeRecorder(
          new ClusterDriver().open("host", options, state(), clock), clock, created);
    }

    /// A connection takes real time, so only the heavy writes are made.
    @Override
    void write(int percent) throws IOException {
      if (percent >= SimulatedYear.MAX_WRITE_PERCENT) {
        try (var device =
            NbdClient.connect(UnixDomainSocketAddress.of(cluster.nbdSocket(1)), "data")) {
          device.writeThrough(0, block(percent));
        }
      }
    }

    @Override
    public void close() throws IOException {
      cluster.close();
    }
  }
}
