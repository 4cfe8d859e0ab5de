package io.lumeo.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.storage.PoolTraits.Sharing;
import io.lumeo.storage.content.Inspection;
import io.lumeo.storage.content.Inspection.Verdict;
import io.lumeo.storage.health.AdvisorTest;
import io.lumeo.storage.health.Health;
import io.lumeo.storage.naming.NameResolver;
import io.lumeo.storage.naming.OwnTags;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.DataLoss;
import java.time.Instant;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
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

  public static NameResolver names(Volume... volumes) {
    var pools = List.of(GROUP, THIN_POOL);
    return new NameResolver(
        new Inventory("here", Instant.EPOCH, pools, List.of(volumes), List.of(), List.of()), "db1");
  }

  @Test
  void everySpellingOfANameIsResolvedAndPrintedAddressesLeadBack() throws StorageFailure {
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
        .isInstanceOf(StorageFailure.NotFound.class)
        .hasMessage("volume wep does not exist on db1; did you mean db1:web?");
    assertThatThrownBy(() -> names.volume("web-daily")).hasMessageEndingWith("not a volume");
    assertThatThrownBy(() -> names.snapshot("web@web-old"))
        .isInstanceOf(StorageFailure.NotFound.class);
  }

  @Test
  void theTrashIsSearchedOnlyOnRequestAndAmbiguityListsTheChoices() throws StorageFailure {
    var tags = new TreeSet<>(Set.of(OwnTags.trash("web")));
    var first = volume("t-1", "trash-1", Volume.Kind.THIN, null).withTags(tags);
    var second = volume("t-2", "trash-2", Volume.Kind.THIN, null).withTags(tags);

    assertThat(names(VOLUME, first).volume("web")).isEqualTo(VOLUME);
    assertThat(names(VOLUME, first).trashed("vg0/web")).isEqualTo(first);
    assertThatThrownBy(() -> names(first).volume("t-1")).hasMessageContaining("is in the trash");
    assertThatThrownBy(() -> names(first, second).trashed("web"))
        .isInstanceOf(StorageFailure.Refused.class)
        .hasMessageEndingWith("specify one of: db1:vg0/trash-1, db1:vg0/trash-2");
  }

  @Test
  void snapshotsAreThoseWhoseOriginTheSystemStillKnows() {
    assertThat(INVENTORY.snapshotsOf("v-1")).containsExactly(SNAPSHOT);
  }

  @Test
  void aLaterPollReplacesOnlyWhatItMeasured() {
    var full = new Health(Health.State.OUT_OF_SPACE, "it is full");
    var polled =
        INVENTORY.withUsage(
            List.of(
                new UsageSample("p-1", new Usage(100, 100), null, full),
                new UsageSample("v-1", new Usage(80, 70), null, Health.ok())));

    var pool = polled.pool("p-1").orElseThrow();
    assertThat(pool.data()).isEqualTo(new Usage(100, 100));
    assertThat(pool.metadata()).isEqualTo(THIN_POOL.metadata());
    assertThat(pool.health()).isEqualTo(full);
    assertThat(polled.volume("v-1").orElseThrow().data()).isEqualTo(new Usage(80, 70));
    assertThat(polled.pools()).contains(GROUP);
    assertThat(polled.volumes()).contains(SNAPSHOT, ORPHAN);
  }

  @Test
  void spaceThatPoolsShareCountsOnce() {
    var pools =
        List.of(
            sharing("own", Sharing.NOTHING, new Usage(100, 10)),
            sharing("a", Sharing.FREE_SPACE, new Usage(1200, 200)),
            sharing("b", Sharing.FREE_SPACE, new Usage(1300, 400)),
            sharing("namespace", Sharing.ALL_SPACE, new Usage(1200, 200)),
            THIN_POOL);
    var inventory = new Inventory("here", Instant.EPOCH, pools, List.of(), List.of(), List.of());
    assertThat(inventory.outermostPools()).extracting(Pool::name).containsExactly("own", "a", "b");
    assertThat(inventory.space()).isEqualTo(new Usage(610 + 90 + 1000, 610));
  }

  private static Pool sharing(String name, Sharing sharing, Usage data) {
    var traits = JsonRecordMapper.with(GROUP.traits(), "sharing", sharing);
    return JsonRecordMapper.with(pool(name, name, null), Map.of("traits", traits, "data", data));
  }

  @Test
  void volumesTakeTheSpaceOfTheirPoolUnlessItNamesAnother() {
    assertThat(INVENTORY.dataPool("pool0")).contains(THIN_POOL);
    assertThat(INVENTORY.drawingFrom(THIN_POOL)).containsExactly(VOLUME, SNAPSHOT, ORPHAN);
    assertThat(INVENTORY.drawingFrom(GROUP)).isEmpty();
    var names = JsonRecordMapper.with(GROUP, "traits", JsonRecordMapper.with(GROUP.traits(), "dataPool", "p-1"));
    assertThat(JsonRecordMapper.with(INVENTORY, "pools", List.of(names, THIN_POOL)).dataPool("vg0"))
        .contains(THIN_POOL);
  }

  @Test
  void snapshotsAreNamedByTheTimeInUtc() {
    var now = Instant.parse("2026-03-01T12:00:05Z");
    assertThat(INVENTORY.snapshotName(VOLUME, now)).isEqualTo("web-20260301T120005Z");
    assertThat(INVENTORY.safetyName(VOLUME, now)).isEqualTo("web-before-restore-20260301T120005Z");
  }

  @Test
  void aLossNamesAVolumeInTheTrashAsItWasCalled() {
    var tags = new TreeSet<>(Set.of(OwnTags.trash("web")));
    var trashed = volume("t-1", "trash-1", Volume.Kind.THIN, null).withTags(tags);
    assertThat(DataLoss.of(new Change.Purge("t-1"), names(trashed).inventory()))
        .contains("vg0/web will be permanently deleted");
  }

  @Test
  void aUsageThatCannotBeIsRefused() {
    assertThat(new Usage(200, 50).ratio()).isEqualTo(0.25);
    assertThat(new Usage(200, 50).freeBytes()).isEqualTo(150);
    assertThat(new Usage(0, 0).ratio()).isZero();
    assertThatThrownBy(() -> new Usage(1, 2)).hasMessage("invalid usage: 2 of 1 bytes");
  }

  @Test
  void anInspectionThatCheckedNothingHasNotPassed() {
    assertThat(new Inspection(List.of(), List.of()).passed()).isFalse();
    assertThat(new Inspection(List.of(finding(true), finding(false)), List.of()).passed())
        .isFalse();
    assertThat(new Inspection(List.of(finding(true)), List.of()).passed()).isTrue();
    var unknown = new Inspection.Finding("ntfs", Verdict.NOT_VERIFIABLE, "");
    assertThat(List.of(unknown, finding(true), finding(false)))
        .extracting(other -> new Inspection(List.of(unknown, other), List.of()).verdict())
        .containsExactly(Verdict.NOT_VERIFIABLE, Verdict.PASSED, Verdict.FAILED);
  }

  @Test
  void aCapabilityIsAskedForAndNotAssumed() {
    assertThat(THIN_POOL.can(Capability.EXTEND_DATA)).isTrue();
    assertThat(THIN_POOL.can(Capability.ADD_DEVICES)).isFalse();
    assertThat(VOLUME.can(Capability.TRIM)).isTrue();
    assertThat(VOLUME.can(Capability.CLASSIC_SNAPSHOT)).isFalse();
    assertThat(Health.ok().isOk()).isTrue();
    assertThat(new Health(Health.State.FAILED, "gone").isOk()).isFalse();
  }

  private static Inspection.Finding finding(boolean passed) {
    return new Inspection.Finding("e2fsck -fn", passed, "");
  }

  private static Pool pool(String uuid, String name, @Nullable String parent) {
    return new Pool(
        uuid,
        name,
        AdvisorTest.traits(parent != null),
        parent,
        new Usage(1 << 30, 1 << 20),
        null,
        4 << 20,
        7,
        null,
        new TreeSet<>(),
        Health.ok(),
        EnumSet.of(Capability.EXTEND_DATA));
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
        Health.ok(),
        Set.of(Capability.TRIM));
  }
}
