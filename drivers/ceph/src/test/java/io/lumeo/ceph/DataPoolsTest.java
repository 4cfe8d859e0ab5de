package io.lumeo.ceph;

import static io.lumeo.ceph.CephTestClient.MIB;
import static io.lumeo.ceph.CephTestClient.SIZE;
import static io.lumeo.ceph.CephTestClient.snapshotOf;
import static io.lumeo.ceph.CephTestClient.tags;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.OutOfSpace;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.copies.SnapshotCopier;
import io.lumeo.copies.SnapshotCopyRequest;
import io.lumeo.storage.Pool;
import io.lumeo.storage.SpaceUsage;
import io.lumeo.storage.UsageSample;
import io.lumeo.storage.health.HealthStatus;
import io.lumeo.storage.plan.Change;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// An image has its name in one pool, and may take the space of another.
class DataPoolsTest {
  private final InMemoryCeph host = new InMemoryCeph();
  private final InMemoryCeph.Pool ec = host.addPool("ec");
  private CephTestClient ceph;
  private String db;

  @BeforeEach
  void begin(@TempDir Path directory) throws StorageException {
    ec.isErasureCoded = true;
    ec.quotaBytes = 64 * MIB;
    ec.storedBytes = 60 * MIB;
    ceph = CephTestClient.of(host, Map.of("pools", "rbd"), directory, InstantSource.system());
    ceph.rbd("create", "--size", SIZE + "B", "--data-pool=ec", "rbd/db");
    db = ceph.volume("rbd/db").uuid();
  }

  @Test
  void aDataPoolHasItsOwnUsageAndQuota() throws StorageException {
    var data = ceph.volume(db).dataPool();

    assertThat(ceph.system().inventory().pools())
        .extracting(Pool::uuid, pool -> pool.traits().term())
        .containsExactly(tuple(ceph.volume(db).pool(), "RBD pool"), tuple(data, "RBD data pool"));
    assertThat(ceph.system().monitoring().details(db)).containsEntry("dataPool", "ec");
    assertThat(ceph.system().space().snapshotSpace(data)).isEmpty();
    assertThatThrownBy(() -> ceph.create(data, "x")).hasMessageContaining("only a data pool");

    var raise = new Change.ExtendPoolData(data, 128 * MIB);
    assertThat(ceph.system().preview(raise).steps()).hasSize(1);
    ceph.apply(raise);

    assertThat(ceph.system().monitoring().usage())
        .extracting(UsageSample::uuid, UsageSample::data)
        .contains(tuple(data, new SpaceUsage(128 * MIB, 60 * MIB)));
  }

  @Test
  void aCloneTakesTheSpaceThatItsSourceTakes() throws StorageException {
    var clone = ceph.createFrom(new Change.CreateClone(db, "twin", true, tags()), db);

    var plain = ceph.create(ceph.pool("rbd"), "plain");
    host.rbd.defaultDataPool = "ec";
    var other = ceph.createFrom(new Change.CreateClone(plain, "plain-twin", true, tags()), plain);

    assertThat(ceph.volume(clone).dataPool()).isEqualTo(ceph.pool("ec"));
    assertThat(ceph.volume(other).dataPool()).isEqualTo(ceph.pool("rbd"));
  }

  @Test
  void aPoolThatIsNewerThanTheMapIsFoundLater() throws StorageException {
    var pool = ceph.volume(db).pool();
    host.addPool("newer");
    ceph.rbd("create", "--size", SIZE + "B", "--data-pool=newer", "rbd/log");
    ceph.system().space().snapshotSpace(pool);

    assertThat(ceph.volume("rbd/log").dataPool()).isEqualTo(ceph.pool("newer"));
  }

  @Test
  void aNamespaceTakesTheSpaceOfItsPool() throws StorageException {
    ceph.rbd("namespace", "create", "rbd/tenant");
    var image = ceph.create(ceph.pool("rbd/tenant"), "vm");

    assertThat(ceph.volume(image).dataPool()).isEqualTo(ceph.pool("rbd"));
  }

  @Test
  void spaceThatPoolsAndNamespacesShareCountsOnce() throws StorageException {
    ceph.rbd("namespace", "create", "rbd/tenant");
    host.rbd.storedBytes = 10 * MIB;
    assertThat(ceph.system().inventory().totalSpace())
        .isEqualTo(new SpaceUsage(70 * MIB + (1L << 32), 70 * MIB));

    host.rbd.quotaBytes = 100 * MIB;

    assertThat(ceph.system().inventory().totalSpace())
        .isEqualTo(new SpaceUsage(164 * MIB, 70 * MIB));
  }

  @Test
  void aFullDataPoolRejectsOnlyBlockingChanges() throws StorageException {
    var monday = ceph.snapshot(db, "monday");
    ec.flags.add("full_quota");

    assertThat(ceph.system().inventory().pools())
        .extracting(pool -> pool.health().state())
        .containsExactly(HealthStatus.State.OK, HealthStatus.State.OUT_OF_SPACE);
    assertThatThrownBy(() -> ceph.system().plan(snapshotOf(db, "tuesday")))
        .isInstanceOf(OutOfSpace.class)
        .hasMessageContaining("pool ec is full");
    ceph.apply(new Change.Trash(monday, Duration.ZERO));
    ceph.apply(new Change.Purge(monday));
    ceph.create(ceph.pool("rbd"), "plain");
  }

  @Test
  void aCopyNeedsSpaceInTheDefaultDataPool() throws StorageException {
    ceph.write("rbd/db", 0, (int) (5 * MIB), 1);
    var monday = ceph.snapshot(db, "monday");
    ceph.rbd("namespace", "create", "rbd/tenant");
    host.rbd.defaultDataPool = "ec";
    var copier =
        new SnapshotCopier(ceph.system(), ceph.system(), (_, change) -> ceph.apply(change));
    var request = new SnapshotCopyRequest(monday, ceph.pool("rbd/tenant"), "copy", tags(), "copy");
    assertThatThrownBy(() -> copier.dryRun(request)).isInstanceOf(OutOfSpace.class);

    ec.storedBytes = 0;

    assertThat(ceph.volume(copier.copy(request, ProgressMonitor.none()).volume()).dataPool())
        .isEqualTo(ceph.pool("ec"));
  }
}
