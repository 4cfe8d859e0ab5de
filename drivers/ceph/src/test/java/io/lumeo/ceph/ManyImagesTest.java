package io.lumeo.ceph;

import static io.lumeo.ceph.CephTestClient.SIZE;
import static io.lumeo.ceph.CephTestClient.tags;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.AlreadyExists;
import io.lumeo.block.StorageException.NotFound;
import io.lumeo.storage.Volume;
import io.lumeo.storage.content.VolumeRange;
import io.lumeo.storage.plan.Change;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// A change reads only its own images, and is not misled by where they once were.
class ManyImagesTest {
  private final InMemoryCeph host = new InMemoryCeph();
  private Path state;
  private CephTestClient ceph;

  @BeforeEach
  void begin(@TempDir Path directory) throws StorageException {
    state = directory;
    ceph = open(host, directory);
  }

  private static CephTestClient open(InMemoryCeph host, Path state) throws StorageException {
    return CephTestClient.of(host, Map.of(), state, InstantSource.fixed(Instant.EPOCH));
  }

  private record Cost(int processes, long printedBytes) {}

  /// Measures every kind of change, and reading a delta, after one scan.
  private Cost costAmong(int images) throws StorageException {
    var cluster = new InMemoryCeph();
    cluster.populate("rbd", images);
    var client = open(cluster, state.resolve("of-" + images));
    var seen = client.system().basicInventory();
    var pool = seen.pools().getFirst().uuid();
    var image = seen.volume("rbd/vm0").orElseThrow().uuid();
    var daily = seen.volume("rbd/vm0-daily").orElseThrow().uuid();
    client.write("rbd/vm0", 0, 4096, 1);
    cluster.ran.clear();
    cluster.printedBytes.set(0);

    var noon = client.snapshot(image, "noon");
    client.apply(new Change.Rename(image, "renamed"));
    assertThat(client.system().data().delta(noon, daily).written())
        .containsExactly(new VolumeRange(0, 4096));
    client.system().data().open(noon, List.of(new VolumeRange(0, 512)), false).close();
    client.apply(new Change.RollBack(image, noon, true, "safety"));
    var clone = client.createFrom(new Change.CreateClone(noon, "clone", true, tags()), noon);
    client.apply(new Change.Trash(clone, Duration.ZERO));
    client.apply(new Change.Purge(clone));
    var copy =
        client.createFrom(
            new Change.BeginCopy(pool, "copy", SIZE, null, "a", "b", Instant.EPOCH, tags()), pool);
    client.apply(new Change.CompleteCopy(copy));
    client.apply(new Change.Delete(copy));
    client.create(pool, "copy");

    assertThat(cluster.ran).noneMatch(it -> it.toString().matches(".* (--long|listomapvals) .*"));
    return new Cost(cluster.ran.size(), cluster.printedBytes.get());
  }

  @Test
  void changeCostIsUnaffectedByTenThousandImages() throws StorageException {
    var alone = costAmong(1);
    var among = costAmong(10_000);

    assertThat(among.processes()).isEqualTo(alone.processes());
    assertThat(among.printedBytes())
        .as("but for longer ids")
        .isLessThan(alone.printedBytes() + 1024);
  }

  @Test
  void anImageIsFollowedWhenOthersRenameItAndGiveItsNameAway() throws StorageException {
    var db = ceph.create(ceph.pool("rbd"), "db");
    ceph.rbd("rename", "rbd/db", "rbd/old");
    ceph.rbd("create", "--size", "512B", "rbd/db");

    ceph.apply(new Change.Delete(db));

    assertThat(ceph.paths("rbd")).containsExactly("db");
  }

  @Test
  void aSnapshotThatOthersTookAgainIsAnother() throws StorageException {
    var monday = ceph.snapshot(ceph.create(ceph.pool("rbd"), "db"), "monday");
    ceph.rbd("snap", "rm", "rbd/db@monday");
    ceph.rbd("snap", "create", "rbd/db@monday");

    assertThatThrownBy(() -> ceph.system().data().delta(monday, null)).isInstanceOf(NotFound.class);
  }

  @Test
  void aNameIsTakenForAsLongAsAnotherImageHasIt() throws StorageException {
    var pool = ceph.pool("rbd");
    var log = ceph.create(pool, "old");
    ceph.create(pool, "log");
    ceph.create(pool, "db");
    var rename = new Change.Rename(log, "log");
    assertThatThrownBy(() -> ceph.system().plan(rename)).isInstanceOf(AlreadyExists.class);

    ceph.rbd("rm", "rbd/log");
    ceph.apply(rename);
    ceph.snapshot(log, "monday");

    ceph.rbd("create", "--size", "512B", "rbd/unseen");
    assertThatThrownBy(() -> ceph.create(pool, "unseen")).isInstanceOf(AlreadyExists.class);
    assertThat(ceph.paths("rbd")).containsExactly("log", "log@monday", "db", "unseen");
  }

  @Test
  void perImageQueriesAreCachedAndLimited() throws StorageException {
    host.addPool("ec").isErasureCoded = true;
    host.populate("rbd", RbdImageAttributeCache.MAX_QUERIES + 1);
    assertThat(ceph.system().basicInventory().warnings())
        .singleElement()
        .asString()
        .startsWith("1 images of rbd have not been inspected yet");
    assertThat(open(host, state).system().basicInventory().warnings()).isEmpty();
    host.ran.clear();

    var seen = open(host, state).system().basicInventory();

    assertThat(host.ran).hasSizeLessThan(13);
    assertThat(seen.volumes())
        .filteredOn(Volume::isSnapshot)
        .allMatch(it -> it.createdAt() != null);
  }

  @Test
  void listingsMayPrintMoreThanOtherCommands() throws StorageException {
    host.populate("rbd", 1);
    ceph.system().inventory();

    assertThat(host.ran)
        .filteredOn(it -> it.toString().matches(".* (--long|listomapvals|du) .*"))
        .hasSize(3)
        .allMatch(it -> it.outputLimitBytes() >= 1 << 30 && it.timeout().toMinutes() >= 10);
  }
}
