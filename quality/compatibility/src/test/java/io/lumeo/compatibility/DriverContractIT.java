package io.lumeo.compatibility;

import io.lumeo.block.StorageException;
import io.lumeo.ceph.CephDriver;
import io.lumeo.cluster.driver.ClusterDriver;
import io.lumeo.cluster.node.InProcessCluster;
import io.lumeo.compatibility.lvm.LvmGuest;
import io.lumeo.nbd.client.NbdClient;
import io.lumeo.pools.NbdExportController;
import io.lumeo.pools.PoolConnector;
import io.lumeo.pools.PoolHandle;
import io.lumeo.pools.PoolStorageSystem;
import io.lumeo.service.client.DirectoryPoolStorageSystem;
import io.lumeo.service.client.PoolServerClient;
import io.lumeo.storage.content.VolumeFileSystemInspector;
import io.lumeo.testing.InMemoryStorageSystem;
import io.lumeo.testing.Nightly;
import io.lumeo.testing.SeededTest;
import io.lumeo.testing.TmpfsTempDirFactory;
import io.lumeo.testing.rig.CephTestCluster;
import io.lumeo.thin.PoolOptions;
import io.lumeo.thin.volume.PoolFiles;
import io.lumeo.thin.volume.ThinVolumeManager;
import java.io.IOException;
import java.net.UnixDomainSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Runs the [DriverContract] with every driver as the source and as the target, and the
/// [SnapshotNameContract].
@Tag("copies")
@Tag("pools")
@Tag("lvm")
@Tag("cluster")
@Tag("ceph")
class DriverContractIT {
  @TempDir(factory = TmpfsTempDirFactory.class)
  Path directory;

  @SeededTest(seeds = 2, nightly = 30)
  void pools(Random random) throws Exception {
    try (var first = newPool("first", 64 << 10);
        var second = newPool("second", 256 << 10)) {
      runBothWays(site("first", first), site("second", second), random, 3);
    }
  }

  @SeededTest(seeds = 1, nightly = 3)
  void servedPool(Random random) throws Exception {
    newPool("served", 64 << 10).close();
    var served = directory.resolve("served");
    try (var _ = LumeoUpProcess.in(served);
        var other = newPool("other", 64 << 10)) {
      var system =
          new DirectoryPoolStorageSystem(
              "served",
              served,
              VolumeFileSystemInspector.NONE,
              directory.resolve("state"),
              InstantSource.system(),
              new Random());
      var site =
          new DriverFixture.OfDevices(
              system, PoolServerClient.find(served).orElseThrow()::open, true);
      runBothWays(site, site("other", other), random, 1);
    }
  }

  @SeededTest(seeds = 1, nightly = 5)
  @Nightly
  void lvm(Random random) throws Exception {
    try (var guest = LvmGuest.boot(directory, 200, 200)) {
      guest.shell(
          """
          pvcreate -q %1$s; vgcreate -q far %1$s
          lvcreate -q -T -L 120M --poolmetadatasize 8M vg/pool
          lvcreate -q -T -L 120M --poolmetadatasize 8M --chunksize 128k far/pool
          """,
          guest.rig.disk(1));
      checkSnapshotNames(new DriverFixture.OfLvm(guest, "vg"));
      new DriverContract(
              new DriverFixture.OfLvm(guest, "vg"), new DriverFixture.OfLvm(guest, "far"), random)
          .run(1);
    }
  }

  @SeededTest(seeds = 1, nightly = 5)
  @Nightly
  void cluster(Random random) throws Exception {
    try (var cluster = InProcessCluster.start(directory.resolve("c"), 1, 3, 1);
        var other = newPool("other", 64 << 10)) {
      var options = Map.of("credentials", cluster.credentials().toString());
      var system =
          new ClusterDriver()
              .open(
                  "fs",
                  options,
                  directory.resolve("state"),
                  InstantSource.system(),
                  VolumeFileSystemInspector.NONE);
      var socket = UnixDomainSocketAddress.of(cluster.nbdSocket(1));
      runBothWays(
          new DriverFixture.OfDevices(system, name -> NbdClient.connect(socket, name), true),
          site("other", other),
          random,
          1);
    }
  }

  @SeededTest(seeds = 2)
  @Nightly
  void ceph(Random random) throws Exception {
    try (var rig = startCeph();
        var other = newPool("other", 64 << 10)) {
      runBothWays(site(rig), site("other", other), random, 2);
    }
  }

  /// The only test of a real Ceph in the regular check.
  @Test
  void cephSnapshotNames() throws Exception {
    try (var rig = startCeph()) {
      checkSnapshotNames(site(rig));
    }
  }

  @Test
  void memory() throws StorageException {
    var system =
        new InMemoryStorageSystem("memory", InstantSource.system())
            .group("vg", 1L << 30)
            .thinPool("vg", "pool", 256 << 20, 8 << 20);
    new SnapshotNameContract(system, system.basicInventory().pool("pool").orElseThrow().uuid())
        .run();
  }

  private static void checkSnapshotNames(DriverFixture site) throws Exception {
    var contract = new SnapshotNameContract(site.system(), site.pool());
    if (site instanceof DriverFixture.OfDevices(_, var opener, var isNbd) && isNbd) {
      contract.checkExports(opener);
    }
    contract.run();
  }

  private static void runBothWays(DriverFixture one, DriverFixture other, Random random, int rounds)
      throws Exception {
    checkSnapshotNames(one);
    new DriverContract(one, other, random).run(rounds);
    new DriverContract(other, one, random).run(rounds);
  }

  private ThinVolumeManager newPool(String name, int blockBytes) throws IOException {
    return ThinVolumeManager.create(
        PoolFiles.in(Files.createDirectory(directory.resolve(name))),
        new ThinVolumeManager.FormatOptions(blockBytes, 256 << 20, 8 << 20, PoolOptions.DEFAULT));
  }

  private CephTestCluster startCeph() throws IOException {
    return CephTestCluster.start(directory.resolve("c"), CephTestCluster.Release.INSTALLED);
  }

  private DriverFixture site(CephTestCluster rig) throws Exception {
    var system =
        CephDriver.openOnHost(
            rig.commands(),
            "ceph",
            rig.options(),
            directory.resolve("state"),
            InstantSource.system(),
            VolumeFileSystemInspector.NONE);
    return new DriverFixture.OfCeph(rig, system, directory.resolve("export"));
  }

  private DriverFixture site(String name, ThinVolumeManager volumes) {
    var access =
        new PoolConnector() {
          @Override
          public PoolHandle connect() {
            return new PoolHandle(volumes, NbdExportController.NONE).nonClosingView();
          }

          @Override
          public List<String> options() {
            return List.of("--dir", directory.resolve(name).toString());
          }
        };
    return new DriverFixture.OfDevices(
        new PoolStorageSystem(
            name, access, directory.resolve("state"), InstantSource.system(), new Random()),
        volumes::open,
        false);
  }
}
