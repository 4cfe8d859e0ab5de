package io.lumeo.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.StorageException;
import io.lumeo.problem.Message;
import io.lumeo.storage.PoolTraits.SpaceSharing;
import io.lumeo.storage.content.SnapshotInspectionReport;
import io.lumeo.storage.content.SnapshotInspectionReport.Verdict;
import io.lumeo.storage.health.HealthStatus;
import io.lumeo.storage.health.RemedyAdvisorTest;
import io.lumeo.storage.naming.VolumeNameResolver;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.DataLossWarning;
import java.time.Instant;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

public class InventoryTest {
  private static final Pool GROUP = pool("g-1", "vg0", null);
  private static final Pool THIN_POOL = pool("p-1", "pool0", "g-1");
  private static final Volume VOLUME = volume("v-1", "web", Volume.Kind.THIN, null);
  private static final Volume SNAPSHOT =
      volume("s-1", "web-daily", Volume.Kind.THIN_SNAPSHOT, "v-1");
  private static final Volume ORPHAN = volume("s-2", "web-old", Volume.Kind.THIN_SNAPSHOT, null);
  private static final Inventory INVENTORY =
      new Inventory(
          "here",
          Instant.EPOCH,
          List.of(GROUP, THIN_POOL),
          List.of(VOLUME, SNAPSHOT, ORPHAN),
          List.of(),
          List.of());

  @Test
  void aPoolIsFoundByUuidOrName() {
    assertThat(INVENTORY.pool("p-1")).contains(THIN_POOL);
    assertThat(INVENTORY.pool("pool0")).contains(THIN_POOL);
    assertThat(INVENTORY.pool("pool1")).isEmpty();
  }

  @Test
  void aVolumeIsFoundByUuidAndByTheNameOfItsPoolOrGroup() {
    assertThat(INVENTORY.volume("v-1")).contains(VOLUME);
    assertThat(INVENTORY.volume("pool0/web")).contains(VOLUME);
    assertThat(INVENTORY.volume("vg0/web")).contains(VOLUME);
    assertThat(INVENTORY.volume("vg1/web")).isEmpty();
    assertThat(INVENTORY.volume("web")).isEmpty();
  }

  public static VolumeNameResolver names(Volume... volumes) {
    var pools = List.of(GROUP, THIN_POOL);
    return new VolumeNameResolver(
        new Inventory("here", Instant.EPOCH, pools, List.of(volumes), List.of(), List.of()), "db1");
  }

  @Test
  void resolvesEveryNameFormAndPrintedAddress() throws StorageException {
    var names = names(VOLUME, SNAPSHOT, ORPHAN);
    for (var name : List.of("v-1", "web", "vg0/web", "vg0/pool0/web", "/dev/vg0/web")) {
      assertThat(names.volume(name)).as(name).isEqualTo(VOLUME);
    }
    for (var name : List.of("web-daily", "web@web-daily", "vg0/web-daily")) {
      assertThat(names.snapshot(name)).as(name).isEqualTo(SNAPSHOT);
    }
    assertThat(names.pool("pool0")).isEqualTo(names.pool("vg0/pool0")).isEqualTo(THIN_POOL);
    assertThat(names.address(SNAPSHOT)).hasToString("db1:vg0/web@web-daily");
    for (var volume : names.inventory().volumes()) {
      assertThat(names.volumeOrSnapshot(names.address(volume).path())).isEqualTo(volume);
    }
  }

  @Test
  void aNameThatIsNotFoundGetsAHint() {
    var names = names(VOLUME, SNAPSHOT, ORPHAN);
    assertThatThrownBy(() -> names.volume("wep"))
        .isInstanceOf(StorageException.NotFound.class)
        .hasMessage("volume wep does not exist on db1; did you mean db1:web?");
    assertThatThrownBy(() -> names.volume("web-daily")).hasMessageEndingWith("not a volume");
    assertThatThrownBy(() -> names.snapshot("web@web-old"))
        .isInstanceOf(StorageException.NotFound.class);
  }

  @Test
  void theTrashIsSearchedOnlyOnRequestAndAmbiguityListsTheChoices() throws StorageException {
    var tags = new TreeSet<>(Set.of(VolumeTags.trash("web")));
    var first = volume("t-1", "trash-1", Volume.Kind.THIN, null).withTags(tags);
    var second = volume("t-2", "trash-2", Volume.Kind.THIN, null).withTags(tags);

    assertThat(names(VOLUME, first).volume("web")).isEqualTo(VOLUME);
    assertThat(names(VOLUME, first).trashed("vg0/web")).isEqualTo(first);
    assertThatThrownBy(() -> names(first).volume("t-1")).hasMessageContaining("is in the trash");
    assertThatThrownBy(() -> names(first, second).trashed("web"))
        .isInstanceOf(StorageException.Refused.class)
        .hasMessageEndingWith("specify one of: db1:vg0/trash-1, db1:vg0/trash-2");
  }

  @Test
  void snapshotsAreThoseWhoseOriginTheSystemStillKnows() {
    assertThat(INVENTORY.snapshotsOf("v-1")).containsExactly(SNAPSHOT);
  }

  @Test
  void laterPollReplacesOnlyMeasuredValues() {
    var full = new HealthStatus(HealthStatus.State.OUT_OF_SPACE, "it is full");
    var polled =
        INVENTORY.withUsage(
            List.of(
                new UsageSample("p-1", new SpaceUsage(100, 100), null, full),
                new UsageSample("v-1", new SpaceUsage(80, 70), null, HealthStatus.ok())));

    var pool = polled.pool("p-1").orElseThrow();
    assertThat(pool.data()).isEqualTo(new SpaceUsage(100, 100));
    assertThat(pool.metadata()).isEqualTo(THIN_POOL.metadata());
    assertThat(pool.health()).isEqualTo(full);
    assertThat(polled.volume("v-1").orElseThrow().data()).isEqualTo(new SpaceUsage(80, 70));
    assertThat(polled.pools()).contains(GROUP);
    assertThat(polled.volumes()).contains(SNAPSHOT, ORPHAN);
  }

  @Test
  void spaceThatPoolsShareCountsOnce() {
    var pools =
        List.of(
            sharing("own", SpaceSharing.NOTHING, new SpaceUsage(100, 10)),
            sharing("a", SpaceSharing.FREE_SPACE, new SpaceUsage(1200, 200)),
            sharing("b", SpaceSharing.FREE_SPACE, new SpaceUsage(1300, 400)),
            sharing("namespace", SpaceSharing.ALL_SPACE, new SpaceUsage(1200, 200)),
            THIN_POOL);
    var inventory = new Inventory("here", Instant.EPOCH, pools, List.of(), List.of(), List.of());
    assertThat(inventory.rootPools()).extracting(Pool::name).containsExactly("own", "a", "b");
    assertThat(inventory.totalSpace()).isEqualTo(new SpaceUsage(610 + 90 + 1000, 610));
  }

  private static Pool sharing(String name, SpaceSharing sharing, SpaceUsage data) {
    return pool(name, name, null, traits(null, sharing), data);
  }

  private static PoolTraits traits(@Nullable String dataPool, SpaceSharing sharing) {
    var base = GROUP.traits();
    return new PoolTraits(
        base.term(),
        base.thin(),
        base.foreignVolumes(),
        base.metadataLimitBytes(),
        base.hiddenMetadataReserve(),
        base.snapshotLimits(),
        base.snapshotNames(),
        base.remedies(),
        base.properties(),
        dataPool,
        sharing);
  }

  @Test
  void volumesTakeTheSpaceOfTheirPoolUnlessItNamesAnother() {
    assertThat(INVENTORY.dataPool("pool0")).contains(THIN_POOL);
    assertThat(INVENTORY.volumesStoredIn(THIN_POOL)).containsExactly(VOLUME, SNAPSHOT, ORPHAN);
    assertThat(INVENTORY.volumesStoredIn(GROUP)).isEmpty();
    var names =
        pool(
            GROUP.uuid(),
            GROUP.name(),
            null,
            traits("p-1", GROUP.traits().sharing()),
            GROUP.data());
    var inventory =
        new Inventory(
            "here", Instant.EPOCH, List.of(names, THIN_POOL), List.of(), List.of(), List.of());
    assertThat(inventory.dataPool("vg0")).contains(THIN_POOL);
  }

  @Test
  void snapshotsAreNamedByTheTimeInUtc() {
    var now = Instant.parse("2026-03-01T12:00:05Z");
    assertThat(INVENTORY.snapshotName(VOLUME, now)).isEqualTo("web-20260301T120005Z");
    assertThat(INVENTORY.safetySnapshotName(VOLUME, now))
        .isEqualTo("web-before-restore-20260301T120005Z");
  }

  @Test
  void aDataLossWarningUsesTheFormerName() {
    var tags = new TreeSet<>(Set.of(VolumeTags.trash("web")));
    var trashed = volume("t-1", "trash-1", Volume.Kind.THIN, null).withTags(tags);
    assertThat(
            DataLossWarning.of(new Change.Purge("t-1"), names(trashed).inventory())
                .map(Message::text))
        .contains("vg0/web will be permanently deleted");
  }

  @Test
  void rejectsInvalidUsage() {
    assertThat(new SpaceUsage(200, 50).ratio()).isEqualTo(0.25);
    assertThat(new SpaceUsage(200, 50).freeBytes()).isEqualTo(150);
    assertThat(new SpaceUsage(0, 0).ratio()).isZero();
    assertThatThrownBy(() -> new SpaceUsage(1, 2)).hasMessage("invalid usage: 2 of 1 bytes");
  }

  @Test
  void anInspectionThatCheckedNothingHasNotPassed() {
    assertThat(new SnapshotInspectionReport(List.of(), List.of()).passed()).isFalse();
    assertThat(
            new SnapshotInspectionReport(List.of(finding(true), finding(false)), List.of())
                .passed())
        .isFalse();
    assertThat(new SnapshotInspectionReport(List.of(finding(true)), List.of()).passed()).isTrue();
    var unknown = new SnapshotInspectionReport.CheckOutcome("ntfs", Verdict.NOT_VERIFIABLE, "");
    assertThat(List.of(unknown, finding(true), finding(false)))
        .extracting(
            other -> new SnapshotInspectionReport(List.of(unknown, other), List.of()).verdict())
        .containsExactly(Verdict.NOT_VERIFIABLE, Verdict.PASSED, Verdict.FAILED);
  }

  @Test
  void reportsOnlyDeclaredCapabilities() {
    assertThat(THIN_POOL.supports(StorageCapability.EXTEND_DATA)).isTrue();
    assertThat(THIN_POOL.supports(StorageCapability.ADD_DEVICES)).isFalse();
    assertThat(VOLUME.supports(StorageCapability.TRIM)).isTrue();
    assertThat(VOLUME.supports(StorageCapability.CLASSIC_SNAPSHOT)).isFalse();
    assertThat(HealthStatus.ok().isOk()).isTrue();
    assertThat(new HealthStatus(HealthStatus.State.FAILED, "gone").isOk()).isFalse();
  }

  private static SnapshotInspectionReport.CheckOutcome finding(boolean passed) {
    return new SnapshotInspectionReport.CheckOutcome("e2fsck -fn", passed, "");
  }

  private static Pool pool(String uuid, String name, @Nullable String parent) {
    return pool(
        uuid,
        name,
        parent,
        RemedyAdvisorTest.traits(parent != null),
        new SpaceUsage(1 << 30, 1 << 20));
  }

  private static Pool pool(
      String uuid, String name, @Nullable String parent, PoolTraits traits, SpaceUsage data) {
    return new Pool(
        uuid,
        name,
        traits,
        parent,
        data,
        null,
        4 << 20,
        7,
        null,
        new TreeSet<>(),
        HealthStatus.ok(),
        EnumSet.of(StorageCapability.EXTEND_DATA));
  }

  private static Volume volume(
      String uuid, String name, Volume.Kind kind, @Nullable String origin) {
    return new Volume(
        uuid,
        name,
        "p-1",
        kind,
        1 << 30,
        "/dev/vg0/" + name,
        null,
        origin,
        null,
        new TreeSet<>(),
        true,
        false,
        false,
        null,
        HealthStatus.ok(),
        Set.of(StorageCapability.TRIM));
  }
}
