package io.lumeo.compatibility.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.StorageException;
import io.lumeo.cluster.driver.ClusterAdmin;
import io.lumeo.cluster.driver.ClusterDriver;
import io.lumeo.cluster.node.ClusterAdminDirectory;
import io.lumeo.cluster.node.InProcessCluster;
import io.lumeo.cluster.node.LocalCluster;
import io.lumeo.cluster.node.NodeConfiguration;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.compatibility.OperationsSuite;
import io.lumeo.nbd.client.NbdClient;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.health.HealthStatus;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.property.Property;
import io.lumeo.storage.property.PropertyValues;
import io.lumeo.storage.property.VolumeSettings;
import io.lumeo.testing.TmpfsTempDirFactory;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.net.UnixDomainSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;

/// Runs the operations suite on an in-process cluster. Volumes are written over NBD, and each of
/// the suite's files maps to a block.
@Tag("cluster")
@Tag("node")
@Tag("policies")
class OperationsOnClusterIT extends OperationsSuite {
  private static final int BLOCK = 64 << 10;
  private static final long MIB = 1 << 20;

  @TempDir(factory = TmpfsTempDirFactory.class)
  static Path nodes;

  @Override
  public Fixture open(Path directory) throws Exception {
    var cluster = InProcessCluster.start(withSmallDisks());
    var options = Map.of("credentials", cluster.credentials().toString());
    var system =
        new ClusterDriver().open("fs", options, directory.resolve("state"), InstantSource.system());
    var pool = system.inventory().pools().getFirst().uuid();
    create(system, pool, "busy", 64 * MIB, Map.of());
    // Tests run without the optimizing compiler, where TLS is slow, and `quiet` gets 24 MiB.
    create(system, pool, "quiet", 64 * MIB, Map.of("replicas", "1"));
    // No policy extends a pool that is less than 1% full.
    create(system, pool, "foreign", 512 * MIB, Map.of("thick", "true"));
    return new Served(cluster, system);
  }

  /// A disk that is larger than the free space under it reports that space as its size, which other
  /// tests change.
  private static LocalCluster withSmallDisks() throws IOException {
    var layout =
        LocalCluster.create(
            new ClusterAdminDirectory(nodes.resolve("c")),
            new LocalCluster.ClusterTopology(1, 3, 1, LocalCluster.randomLoopback()));
    try (var files = Files.list(nodes.resolve("c/configs"))) {
      for (var file : files.toList()) {
        Files.writeString(file, Files.readString(file).replace("32G", "4G"));
      }
    }
    return LocalCluster.open(layout.directory());
  }

  private static void create(
      StorageSystem system, String pool, String name, long bytes, Map<String, String> options)
      throws StorageException {
    var create =
        new Change.CreateVolume(
            pool,
            name,
            bytes,
            new TreeSet<>(),
            null,
            null,
            VolumeSettings.of(PropertyValues.parse(Property.Scope.VOLUME, options)));
    system.apply(system.plan(create), ProgressMonitor.none());
  }

  private static final class Served implements Fixture {
    private static final int BUSY_BLOCKS = 48;

    /// Leaves CPU time for the suite.
    private static final Duration BETWEEN_WRITES = Duration.ofMillis(50);

    private final InProcessCluster cluster;
    private final StorageSystem system;
    private final FutureTask<byte[]> writer = new FutureTask<>(this::keepWriting);
    private final CountDownLatch stopped = new CountDownLatch(1);

    Served(InProcessCluster cluster, StorageSystem system) {
      this.cluster = cluster;
      this.system = system;
      Thread.ofPlatform().daemon().start(writer);
    }

    private BlockDevice connect(String volume) throws IOException {
      return NbdClient.connect(UnixDomainSocketAddress.of(cluster.nbdSocket(1)), volume);
    }

    /// Returns the final content of each block.
    private byte[] keepWriting() throws IOException, InterruptedException {
      var written = new byte[BUSY_BLOCKS];
      try (var device = connect("busy")) {
        for (int i = 0; !stopped.await(BETWEEN_WRITES.toMillis(), TimeUnit.MILLISECONDS); i++) {
          byte value = (byte) (1 + i % 100);
          device.writeThrough((long) (i % BUSY_BLOCKS) * BLOCK, block(value));
          written[i % BUSY_BLOCKS] = value;
        }
      }
      return written;
    }

    private static MemorySegment block(byte value) {
      return MemorySegment.ofArray(new byte[BLOCK]).fill(value);
    }

    private static byte lastByte(BlockDevice device, long offset) throws IOException {
      var block = block((byte) 0);
      device.read(offset, block);
      return block.get(ValueLayout.JAVA_BYTE, BLOCK - 1);
    }

    /// Maps a file name to a block.
    private static long place(String name) {
      return Math.floorMod(name.hashCode(), 100) * (long) BLOCK;
    }

    @Override
    public StorageSystem system() {
      return system;
    }

    @Override
    public String pool() {
      return "pool";
    }

    @Override
    public void write(String name) throws Exception {
      try (var device = connect("quiet")) {
        device.writeThrough(place(name), block((byte) 7));
      }
      rest();
    }

    @Override
    public boolean holds(String uuid, String name) throws Exception {
      try (var device = connect(uuid)) {
        return lastByte(device, place(name)) == 7;
      } finally {
        rest();
      }
    }

    @Override
    public void writeAndDelete(long bytes) throws Exception {
      try (var device = connect("quiet")) {
        for (long done = 0; done < bytes; done += MIB) {
          device.writeThrough(16 * MIB + done, MemorySegment.ofArray(new byte[(int) MIB]));
        }
      }
      rest();
    }

    /// Raises a datanode's capacity and restarts it, as the manual describes.
    @Override
    public void addDiskSpace(long bytes) throws IOException {
      var node = cluster.layout().node("datanode-1");
      var role = (NodeConfiguration.DatanodeConfig) node.role();
      var disk = role.disks().getFirst();
      var larger = disk.withCapacityBytes(disk.capacityBytes() + bytes);
      cluster.stop(node.id());
      cluster.start(node.withRole(role.withDisks(List.of(larger))));
      await().until(() -> ClusterAdmin.of(system).status().health() == HealthStatus.State.OK);
    }

    /// The gateway releases a lease shortly after its client disconnects.
    @Override
    public void rest() throws StorageException {
      await()
          .until(() ->
              system.inventory().volumes().stream()
                  .allMatch(volume -> !volume.open() || volume.name().equals("busy")));
      ClusterAdmin.of(system).scan();
    }

    @Override
    public boolean isLookedInto() {
      return false;
    }

    @Override
    public void expectWritten() throws Exception {
      stopped.countDown();
      var written = writer.get();
      try (var device = connect("busy")) {
        for (int i = 0; i < BUSY_BLOCKS; i++) {
          assertThat(lastByte(device, (long) i * BLOCK)).isEqualTo(written[i]);
        }
      }
    }

    @Override
    public void close() throws IOException {
      stopped.countDown();
      cluster.close();
    }
  }
}
