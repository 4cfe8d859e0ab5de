package io.lumeo.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.holder.VolumeHolders;
import io.lumeo.cluster.gateway.GatewayNbdExports;
import io.lumeo.cluster.protocol.ClusterVolumeChange;
import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.nbd.NbdExport;
import io.lumeo.nbd.NbdExportInfo;
import io.lumeo.nbd.NbdExportProvider;
import io.lumeo.nbd.NbdHolderStore;
import io.lumeo.testing.TestTimeouts;
import io.lumeo.thin.PoolOptions;
import io.lumeo.thin.ThinDeviceId;
import io.lumeo.thin.volume.PoolFiles;
import io.lumeo.thin.volume.ThinVolumeManager;
import io.lumeo.thin.volume.VolumeHolderTable;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/// A pool or a simulated cluster with one volume and a snapshot of it, for [HolderModelTest] and
/// [SurvivingClientsTest].
interface HolderStorage extends Closeable {
  String VOLUME = "v";
  int BLOCK = 4096;

  int servers();

  NbdExportProvider exports(int server);

  void restart(int server) throws IOException;

  VolumeHolders holders() throws IOException;

  /// Changes the holders as an administrator does.
  void force(VolumeHolders next) throws IOException;

  void rollBack() throws IOException;

  /// Runs a call that may block until the storage answers.
  <T> T call(Callable<T> call) throws Exception;

  /// The engine and its catalog. `VolumeHoldersIT` covers the server around them.
  final class OnPool implements HolderStorage, NbdExportProvider {
    private final PoolFiles files;
    private final ThinDeviceId id;
    private ThinVolumeManager pool;

    OnPool(Path directory) throws IOException {
      files = PoolFiles.in(Files.createTempDirectory(directory, "pool"));
      pool =
          ThinVolumeManager.create(
              files,
              new ThinVolumeManager.FormatOptions(64 << 10, 8 << 20, 2 << 20, PoolOptions.DEFAULT));
      id = pool.createVolume(VOLUME, BLOCK, Set.of(), null, null).id();
      pool.createSnapshot("s", VOLUME, Set.of());
    }

    @Override
    public int servers() {
      return 1;
    }

    @Override
    public NbdExportProvider exports(int server) {
      return this;
    }

    @Override
    public List<NbdExportInfo> list() {
      return List.of(new NbdExportInfo(VOLUME, ""));
    }

    @Override
    public NbdExport open(String name) throws IOException {
      return new PoolExport(name, pool.open(name), holderStore());
    }

    @Override
    public CatalogStore holderStore() {
      return new CatalogStore(pool.holders(), id);
    }

    @Override
    public void restart(int server) throws IOException {
      pool.close();
      pool = ThinVolumeManager.open(files, null);
    }

    @Override
    public VolumeHolders holders() throws IOException {
      return pool.holders().get(id);
    }

    @Override
    public void force(VolumeHolders next) throws IOException {
      assertThat(pool.holders().replace(id, holders(), next, true)).isTrue();
    }

    @Override
    public void rollBack() throws IOException {
      pool.rollback(VOLUME, "s");
    }

    @Override
    public <T> T call(Callable<T> call) throws Exception {
      return call.call();
    }

    @Override
    public void close() throws IOException {
      pool.close();
    }
  }

  record CatalogStore(VolumeHolderTable table, ThinDeviceId id) implements NbdHolderStore {
    @Override
    public String gateway() {
      return "";
    }

    @Override
    public Map<String, VolumeHolders> list() {
      return Map.of(VOLUME, read(VOLUME));
    }

    @Override
    public VolumeHolders read(String uuid) {
      return table.get(id);
    }

    @Override
    public boolean replace(String uuid, VolumeHolders expected, VolumeHolders next, boolean forced)
        throws IOException {
      return table.replace(id, expected, next, forced);
    }
  }

  record PoolExport(String name, BlockDevice device, CatalogStore store) implements NbdExport {
    @Override
    public Optional<String> uuid() {
      return Optional.of(name);
    }

    @Override
    public VolumeHolders holders() {
      return store.read(name);
    }

    @Override
    public void close() throws IOException {
      device.close();
    }
  }

  final class OnCluster implements HolderStorage {
    private final SimulatedCluster cluster;

    OnCluster(Random random) throws IOException {
      cluster =
          new SimulatedCluster(
              new Random(random.nextLong()),
              new SimulatedCluster.Shape(new ExtentGeometry(BLOCK, 8), 1, 3, 2, 1, 1 << 22));
      cluster.create(VOLUME, 1, SimulatedCluster.thin(3));
      cluster.snapshot(VOLUME, "s");
    }

    @Override
    public int servers() {
      return 2;
    }

    @Override
    public NbdExportProvider exports(int server) {
      return new GatewayNbdExports(cluster.gateway("gateway-" + (server + 1)));
    }

    @Override
    public void restart(int server) {
      cluster.restart("gateway-" + (server + 1));
      if (server == 0) {
        cluster.restart(cluster.leader());
      }
      cluster.run(Duration.ofSeconds(10));
    }

    @Override
    public VolumeHolders holders() {
      return cluster.state().holders(VOLUME);
    }

    @Override
    public void force(VolumeHolders next) throws IOException {
      cluster.submit(new ClusterVolumeChange.SetHolders(VOLUME, holders(), next, true));
    }

    @Override
    public void rollBack() throws IOException {
      cluster.submit(new ClusterVolumeChange.Rollback(VOLUME, "s"));
    }

    SimulatedCluster cluster() {
      return cluster;
    }

    @Override
    public <T> T call(Callable<T> call) throws Exception {
      return call(call, Duration.ofMillis(1));
    }

    /// Simulated time passes only while the call waits, by `step` at a time.
    <T> T call(Callable<T> call, Duration step) throws Exception {
      var task = new FutureTask<>(call);
      var thread = Thread.ofPlatform().daemon().start(task);
      long deadline = System.nanoTime() + TestTimeouts.HANG.toNanos();
      while (!task.isDone() && System.nanoTime() - deadline < 0) {
        if (thread.getState() == Thread.State.RUNNABLE) {
          LockSupport.parkNanos(20_000);
        } else {
          cluster.run(step);
        }
      }
      return task.get(0, TimeUnit.SECONDS);
    }

    @Override
    public void close() {}
  }
}
