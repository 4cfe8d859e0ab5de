package io.lumeo.ceph;

import static io.lumeo.ceph.CephTestClient.MIB;
import static io.lumeo.ceph.CephTestClient.SIZE;
import static io.lumeo.ceph.CephTestClient.snapshotOf;
import static io.lumeo.ceph.CephTestClient.tags;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.Cancelled;
import io.lumeo.ceph.report.OsdMap;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.copies.SnapshotCopier;
import io.lumeo.copies.SnapshotCopyRequest;
import io.lumeo.copies.SnapshotCopyResult;
import io.lumeo.filesystem.LuksHeader;
import io.lumeo.storage.ReclaimableSnapshotSpace;
import io.lumeo.storage.Volume;
import io.lumeo.storage.content.VolumeRange;
import io.lumeo.storage.naming.VolumeNameResolver;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.Change;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/// Driver tests that run against both in-memory and real Ceph. The tests share one cluster.
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class CephDriverContract {
  private static final String TENANT = "rbd/tenant";

  private CephTestClient ceph;
  private String pool;
  private String tenant;

  abstract CephTestClient open(Path directory) throws Exception;

  /// Creates the namespace `rbd/tenant`, which requires an administrator.
  abstract void createTenant() throws Exception;

  final CephTestClient ceph() {
    return ceph;
  }

  final String pool() {
    return pool;
  }

  @BeforeAll
  void begin(@TempDir Path directory) throws Exception {
    ceph = open(directory);
    createTenant();
    var pools = ceph.system().basicInventory();
    pool = pools.pool("rbd").orElseThrow().uuid();
    tenant = pools.pool(TENANT).orElseThrow().uuid();
  }

  @Test
  void snapshotsOutliveTheirImageAndClonesTheirSnapshot() throws StorageException {
    var image = ceph.create(pool, "mortal");
    ceph.write("rbd/mortal", 0, 4096, 7);
    var snapshot = ceph.snapshot(image, "mortal-1");
    var clone = ceph.createFrom(new Change.CreateClone(snapshot, "heir", true, tags()), snapshot);

    ceph.apply(new Change.Delete(image));
    var seen = ceph.system().basicInventory();
    assertThat(seen.volume(image)).isEmpty();
    assertThat(seen.volume(snapshot).orElseThrow().origin()).isEqualTo(image);
    assertThat(ceph.contentOf(snapshot).get(0)).isEqualTo((byte) 7);

    ceph.apply(new Change.Delete(snapshot));
    assertThat(ceph.paths("rbd"))
        .noneMatch(path -> path.contains("mortal") || path.startsWith("lumeo-deleted"));
    assertThat(ceph.contentOf(clone).get(0)).isEqualTo((byte) 7);
  }

  @Test
  void anImageIsClonedRenamedAndResized() throws StorageException {
    var image = ceph.create(pool, "model");
    ceph.write("rbd/model", 0, 4096, 3);
    var clone = ceph.createFrom(new Change.CreateClone(image, "twin", true, tags("a")), image);
    ceph.apply(new Change.Rename(clone, "sibling"));
    ceph.apply(new Change.ShrinkVolume(clone, MIB));

    var seen = ceph.volume("rbd/sibling");
    assertThat(seen.uuid()).isEqualTo(clone);
    assertThat(seen.origin()).isEqualTo(image);
    assertThat(seen.sizeBytes()).isEqualTo(MIB);
    assertThat(seen.tags()).contains("a", VolumeTags.MANAGED, VolumeTags.CLONE);
    assertThat(ceph.content("rbd/sibling").get(0)).isEqualTo((byte) 3);
    assertThat(ceph.paths("rbd")).noneMatch(path -> path.startsWith("model@"));
  }

  @Test
  void rollbackKeepsReplacedContent() throws StorageException {
    var image = ceph.create(pool, "fickle");
    ceph.write("rbd/fickle", 0, 4096, 1);
    var good = ceph.snapshot(image, "good");
    ceph.write("rbd/fickle", 0, 4096, 2);

    ceph.apply(new Change.RollBack(image, good, false, "safety"));

    assertThat(ceph.content("rbd/fickle").get(0)).isEqualTo((byte) 1);
    assertThat(ceph.content("rbd/fickle@safety").get(0)).isEqualTo((byte) 2);
    assertThat(ceph.paths("rbd")).doesNotContain("fickle@good");
  }

  @Test
  void rollbackTakesTheSalvageMarkOfItsSnapshot() throws StorageException {
    var image = ceph.create(pool, "holey");
    var good = ceph.snapshot(image, "intact");
    ceph.apply(new Change.SetTags(image, tags(VolumeTags.SALVAGED), tags()));

    ceph.apply(new Change.RollBack(image, good, true, "marked"));
    assertThat(ceph.volume("rbd/holey").tags()).doesNotContain(VolumeTags.SALVAGED);

    var marked = ceph.system().basicInventory().snapshotsOf(image).getLast();
    ceph.apply(new Change.RollBack(image, marked.uuid(), false, null));
    assertThat(ceph.volume("rbd/holey").tags()).contains(VolumeTags.SALVAGED);
  }

  @Test
  void imageWithoutKeyIsNotListedAsEncrypted() throws StorageException {
    var encrypted = tags(VolumeTags.encrypted(LuksHeader.DEFAULT_BYTES));
    var image = ceph.createFrom(new Change.CreateVolume(pool, "secret", SIZE, encrypted), pool);
    writeHeader("rbd/secret", LuksHeader.placeholder());
    assertThat(listedTags(image)).containsExactly("no key");

    ceph.write("rbd/secret", 0, 4096, 7);
    var plain = ceph.snapshot(image, "plain");
    assertThat(listedTags(image)).containsExactly("no key");
    assertThat(VolumeTags.ofContent(ceph.volume(plain).tags())).isEmpty();

    writeHeader(
        "rbd/secret",
        LuksHeader.placeholder().put(168, new UUID(1, 2).toString().getBytes(US_ASCII)));
    assertThat(listedTags(image)).containsExactly("encrypted");
    assertThat(listedTags(plain)).containsExactly("no key");

    ceph.apply(new Change.RollBack(image, plain, false, null));
    assertThat(listedTags(image)).containsExactly("no key");
  }

  private List<String> listedTags(String uuid) throws StorageException {
    return VolumeTags.forDisplay(ceph.volume(uuid).tags());
  }

  private void writeHeader(String spec, ByteBuffer sector) throws StorageException {
    ceph.write(spec, 0, sector.capacity(), sector.array());
  }

  @Test
  void protectionIsAHold() throws StorageException {
    var snapshot = ceph.snapshot(ceph.create(pool, "golden"), "base");
    ceph.rbd("snap", "protect", "rbd/golden@base");
    assertThatThrownBy(() -> ceph.apply(new Change.Delete(snapshot)))
        .hasMessageContaining("held by rbd-protect");

    ceph.apply(new Change.SetTags(snapshot, tags(), tags(RbdVolume.PROTECTED)));
    ceph.apply(new Change.Delete(snapshot));

    assertThat(ceph.paths("rbd")).doesNotContain("golden@base");
  }

  @Test
  void restoresOrPurgesImagesInRbdTrash() throws StorageException {
    ceph.rbd("create", "--size", SIZE + "B", TENANT + "/theirs");
    ceph.rbd("trash", "mv", TENANT + "/theirs");
    var trashed =
        new VolumeNameResolver(ceph.system().basicInventory()).trashed(TENANT + "/theirs");
    assertThat(trashed.sizeBytes()).isEqualTo(SIZE);
    assertThat(VolumeTags.trashedUntilIn(trashed.tags())).as("no agent purges it").isEmpty();

    ceph.apply(new Change.RestoreFromTrash(trashed.uuid()));
    assertThatThrownBy(() -> ceph.apply(new Change.Delete(trashed.uuid())))
        .hasMessageContaining("lumeo.managed");

    ceph.rbd("trash", "mv", TENANT + "/theirs");
    ceph.apply(new Change.Delete(trashed.uuid(), true));
    assertThat(ceph.other().queryJson(ceph.other().rbd("trash", "ls", TENANT)).elements())
        .isEmpty();
  }

  @Test
  void imagesOfSeveralNamespacesAreSnapshottedByOnePlan() throws StorageException {
    var log = ceph.create(tenant, "log");
    var change =
        new Change.CreateSnapshots(
            List.of(
                snapshotOf(ceph.create(pool, "data"), "noon"),
                snapshotOf(log, "noon"),
                snapshotOf(ceph.create(pool, "index"), "index-noon")));

    ceph.apply(change);

    assertThat(ceph.paths("rbd")).contains("data@noon", "index@index-noon");
    assertThat(ceph.paths(TENANT)).contains("log@noon");
    assertThat(ceph.system().basicInventory().snapshotsOf(log))
        .singleElement()
        .satisfies(it -> assertThat(it.tags()).contains(VolumeTags.MANAGED));
  }

  @Test
  void aLeaseKeepsOthersOutButNotItsOwnHost() throws StorageException {
    var map = OsdMap.parse(ceph.other().queryJson(ceph.other().ceph("osd", "dump")));
    var namespace = map.defaultNamespace(map.pool("rbd").orElseThrow());
    var here = new RbdNamespaceLease.LeaseHolder("here", Duration.ZERO);
    var there = new RbdNamespaceLease.LeaseHolder("there", Duration.ZERO);
    var clock = InstantSource.system();
    var _ =
        RbdNamespaceLease.acquire(
            ceph.other(), namespace, here, clock); // of a process that is then killed

    try (var _ = RbdNamespaceLease.acquire(ceph.other(), namespace, here, clock)) {
      assertThatThrownBy(() -> RbdNamespaceLease.acquire(ceph.other(), namespace, there, clock))
          .isInstanceOf(StorageException.Busy.class)
          .hasMessageContaining("another host");
    }

    RbdNamespaceLease.acquire(ceph.other(), namespace, there, clock).close();
  }

  @Test
  void snapshotUsageEqualsOverwrittenData() throws StorageException {
    var image = ceph.create(pool, "costly");
    ceph.write("rbd/costly", 0, (int) (8 * MIB), 1);
    var first = ceph.snapshot(image, "costly-1");
    ceph.write("rbd/costly", 0, 4096, 2);
    var second = ceph.snapshot(image, "costly-2");
    ceph.write("rbd/costly", 4 * MIB, 4096, 3);

    assertThat(ceph.system().space().snapshotSpace(pool))
        .contains(
            new ReclaimableSnapshotSpace(first, 4 * MIB, 4 * MIB),
            new ReclaimableSnapshotSpace(second, 0, 4 * MIB));
    assertThat(ceph.system().space().exclusiveBytes(Set.of(image, first), ProgressMonitor.none()))
        .isEqualTo(Map.of(image, 4 * MIB, first, 4 * MIB));
    assertThat(
            ceph.system()
                .space()
                .freedBytes(
                    Map.of("both", Set.of(first, second), "missing", Set.of("gone")),
                    ProgressMonitor.none()))
        .isEqualTo(Map.of("both", 8 * MIB));
  }

  // --- copies

  private SnapshotCopyResult copy(String snapshot, String to, String name, ProgressMonitor progress)
      throws StorageException {
    var copier =
        new SnapshotCopier(ceph.system(), ceph.system(), (_, change) -> ceph.apply(change));
    return copier.copy(new SnapshotCopyRequest(snapshot, to, name, tags(), "copy"), progress);
  }

  private SnapshotCopyResult expectCopied(String snapshot, String to, String name)
      throws StorageException {
    var copied = copy(snapshot, to, name, ProgressMonitor.none());
    assertThat(ceph.contentOf(copied.volume()).mismatch(ceph.contentOf(snapshot)))
        .as("where %s differs", name)
        .isEqualTo(-1);
    return copied;
  }

  @Test
  void transfersOnlyChangesIntoOneImage() throws StorageException {
    var image = ceph.create(pool, "source");
    ceph.write("rbd/source", 4 * MIB - 8192, 16384, 1);
    ceph.write("rbd/source", 8 * MIB, 65536, 2);
    var first = expectCopied(ceph.snapshot(image, "source-1"), tenant, "copy-1");

    ceph.apply(new Change.ExtendVolume(image, SIZE + 4 * MIB, Change.FileSystemResize.LEAVE));
    ceph.write("rbd/source", 4 * MIB, 4096, 3);
    ceph.write("rbd/source", 8 * MIB, (int) (4 * MIB), 0);
    ceph.write("rbd/source", SIZE, 4096, 4);
    var second = expectCopied(ceph.snapshot(image, "source-2"), tenant, "copy-2");

    assertThat(second.transferredBytes()).isEqualTo(8192);
    var holder =
        String.valueOf(ceph.system().monitoring().details(first.volume()).get("rbd"))
            .replaceAll(".*/|@.*", "");
    assertThat(ceph.paths(TENANT)).contains(holder + "@copy-1", holder + "@copy-2");
    assertThat(ceph.system().basicInventory().volumes())
        .extracting(Volume::name)
        .doesNotContain(holder);

    expectCopied(second.volume(), pool, "source-2");
    ceph.apply(new Change.Delete(first.volume()));
    ceph.apply(new Change.SetTags(second.volume(), tags(), tags(VolumeTags.hold("copy"))));
    ceph.apply(new Change.Delete(second.volume()));
    assertThat(ceph.paths(TENANT)).noneMatch(path -> path.startsWith(holder));
  }

  @Test
  void copyDropsDataRemovedByShrinkOrRollback() throws StorageException {
    var image = ceph.create(pool, "tidal");
    ceph.write("rbd/tidal", 0, 4096, 1);
    var early = ceph.snapshot(image, "tidal-0");
    ceph.write("rbd/tidal", 0, 8192, 2);
    ceph.write("rbd/tidal", 4 * MIB, (int) (8 * MIB), 2);
    expectCopied(ceph.snapshot(image, "tidal-1"), tenant, "flood");

    ceph.apply(new Change.ShrinkVolume(image, 5 * MIB));
    ceph.apply(new Change.ExtendVolume(image, SIZE, Change.FileSystemResize.LEAVE));
    assertThat(expectCopied(ceph.snapshot(image, "tidal-2"), tenant, "ebb").base()).isPresent();

    ceph.apply(new Change.RollBack(image, early, true, null));
    assertThat(expectCopied(ceph.snapshot(image, "tidal-3"), tenant, "dry").base()).isPresent();
  }

  @Test
  void cloneCopyIncludesInheritedAndExcludesDiscardedData() throws StorageException {
    var image = ceph.create(pool, "parent");
    ceph.write("rbd/parent", 0, (int) SIZE, 1);
    var base = ceph.snapshot(image, "parent-1");
    var clone = ceph.createFrom(new Change.CreateClone(base, "child", true, tags()), base);
    var early = ceph.snapshot(clone, "child-1");
    ceph.write("rbd/child", 4096, 4096, 2);
    ceph.write("rbd/child", 4 * MIB, (int) (4 * MIB), 0);
    var late = ceph.snapshot(clone, "child-2");

    expectCopied(late, tenant, "late");
    // Its base is newer than itself, which Ceph cannot compare with.
    assertThat(expectCopied(early, tenant, "early").base()).contains("child-2");
    assertThat(ceph.system().data().delta(late, early).bytes()).isLessThanOrEqualTo(4 * MIB);
  }

  @Test
  void readsTheSurroundingsOfADeltaAsABackupDoes() throws StorageException {
    var image = ceph.create(pool, "around");
    ceph.write("rbd/around", 0, (int) SIZE, 1);
    var early = ceph.snapshot(image, "around-1");
    ceph.write("rbd/around", MIB, 4096, 2);
    ceph.write("rbd/around", 5 * MIB, 65536, 0);
    var late = ceph.snapshot(image, "around-2");
    var expected = ceph.contentOf(late);
    ceph.system().data().delta(late, early);

    for (int offset : List.of((int) MIB - 4096, 5 * (int) MIB - 4096)) {
      try (var open =
          ceph.system().data().open(late, List.of(new VolumeRange(offset, MIB)), false)) {
        assertThat(open.read(0, (int) MIB)).isEqualTo(expected.slice(offset, (int) MIB));
      }
    }
  }

  @Test
  void resumesAStoppedCopy() throws StorageException {
    var image = ceph.create(pool, "slow");
    ceph.write("rbd/slow", 0, (int) (5 * MIB), 5);
    var snapshot = ceph.snapshot(image, "slow-1");
    var stopping =
        new ProgressMonitor() {
          private long done;

          @Override
          public void report(String what, long now, long total) {
            done = now;
          }

          @Override
          public boolean isCancelled() {
            return done > 0;
          }
        };
    assertThatThrownBy(() -> copy(snapshot, tenant, "begun", stopping))
        .isInstanceOf(Cancelled.class);
    var begun = ceph.volume(TENANT + "/begun");
    assertThat(begun.isSnapshot()).isFalse();

    assertThat(expectCopied(snapshot, tenant, "begun").volume()).isEqualTo(begun.uuid());
    assertThat(ceph.volume(begun.uuid()).origin()).isEqualTo(image);
  }
}
