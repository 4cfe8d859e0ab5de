package io.lumeo.storage.naming;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.StorageException;
import io.lumeo.storage.InventoryTest;
import io.lumeo.storage.Volume;
import io.lumeo.storage.health.HealthStatus;
import java.time.Instant;
import java.time.ZonedDateTime;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class SnapshotSelectorTest {
  /// Days end at 16:00 UTC there.
  private static final ZonedDateTime NOW = ZonedDateTime.parse("2026-03-11T09:00+08:00");

  private static final Volume PHOTOS = volume("photos", null, "2026-03-01T00:00:00Z");
  private static final Volume MONDAY = volume("monday", "photos", "2026-03-09T10:00:00Z");
  private static final Volume TUESDAY = volume("tuesday", "photos", "2026-03-10T15:59:59Z");
  private static final Volume MIDNIGHT = volume("midnight", "photos", "2026-03-10T16:00:00Z");

  @Test
  void aDayMeansTheNewestSnapshotAtItsEndInTheCallersZone() throws StorageException {
    var selector = among(PHOTOS, MIDNIGHT, MONDAY, TUESDAY);

    assertThat(selector.select("photos@yesterday")).isEqualTo(TUESDAY);
    assertThat(selector.select("photos@2026-03-09")).isEqualTo(MONDAY);
    assertThat(selector.select("photos@latest")).isEqualTo(MIDNIGHT);
  }

  @Test
  void aWeekdayOrATimeOfDayMeansTheNewestSnapshotAtItsEnd() throws StorageException {
    var first = volume("first", "photos", "2026-03-03T10:00:00Z");
    var second = volume("second", "photos", "2026-03-10T04:27:30Z");
    var selector = among(PHOTOS, first, second, MIDNIGHT);

    for (var time :
        List.of("tuesday", "12:27", "tuesdayT12:27", "yesterday 12:27:30", "2026-03-10T04:27Z")) {
      assertThat(selector.select("photos@" + time)).as(time).isEqualTo(second);
    }
    for (var time :
        List.of("wednesday", "12:26", "2026-03-10T12:27:29", "2026-03-10T12:27+09:00")) {
      assertThat(selector.select("photos@" + time)).as(time).isEqualTo(first);
    }
    assertThat(selector.select("photos@8:00")).isEqualTo(MIDNIGHT);
    assertThat(selector.select("photos@today")).isEqualTo(MIDNIGHT);
    for (var time : List.of("25:00", "2026-03-10T12:2", "todayT12:", "12:00+99")) {
      assertThatThrownBy(() -> selector.select("photos@" + time))
          .hasMessageContaining("neither a snapshot nor a valid date or time");
    }
  }

  @Test
  void aDeletedSnapshotNamedAfterAWeekdayIsNotReplacedByAnother() {
    var trashed = volume("gone", "photos", "2026-03-10T00:00:00Z", VolumeTags.trash("tuesday"));

    assertThatThrownBy(() -> among(PHOTOS, MONDAY, trashed).select("photos@tuesday"))
        .hasMessageContaining("is in the trash");
  }

  @Test
  void theColonsOfATimeDoNotEndASystem() {
    for (var system :
        List.of("", "./pool", "me@host", "me@host:/srv/pool", "ssh://me@host:2222/srv/pool")) {
      for (var path :
          List.of("v", "v@s", "v@12:27", "v@2027-01-05T12:27:30+01:00", "v@2027-01-05T12:2")) {
        var address = new StorageAddress(system, path);
        assertThat(StorageAddress.parse(address.toString())).isEqualTo(address);
      }
    }
  }

  @Test
  void aDateInTheFutureIsOverruledByTheSequenceOrRefused() throws StorageException {
    var future = volume("future", "photos", "2027-04-15T00:00:00Z");
    var ordered = among(PHOTOS, numbered(future, 1), numbered(MONDAY, 2));

    assertThat(ordered.select("photos@latest").name()).isEqualTo("monday");
    for (var path : List.of("photos@latest", "photos@yesterday")) {
      assertThatThrownBy(() -> among(PHOTOS, future, MONDAY).select(path))
          .isInstanceOf(StorageException.Refused.class)
          .hasMessageContaining("photos@future is dated in the future");
    }
  }

  @Test
  void aClockThatWasSetBackDoesNotChangeTheOrder() throws StorageException {
    var selector = among(PHOTOS, numbered(MIDNIGHT, 1), numbered(MONDAY, 2));

    assertThat(selector.select("photos@latest").name()).isEqualTo("monday");
    assertThatThrownBy(() -> selector.select("photos@yesterday"))
        .hasMessageContaining("dated before an older one");
  }

  @Test
  void aNameThatTwoVolumesUseNeedsItsVolume() throws StorageException {
    var mail = volume("mail", null, "2026-03-01T00:00:00Z");
    var aliased =
        volume(
                "monday+1",
                "mail",
                "2026-03-02T00:00:00Z",
                SnapshotAliasMapper.TAG + "monday+1/monday")
            .resolveAlias();
    var names = InventoryTest.names(PHOTOS, mail, MONDAY, aliased);

    assertThat(names.snapshot("mail@monday")).isEqualTo(aliased);
    assertThat(names.snapshotOf(PHOTOS, "monday")).isEqualTo(MONDAY);
    assertThat(names.inventory().distinctNameOf(MONDAY)).endsWith("photos@monday");
    assertThat(names.inventory().displayNameOf(aliased)).endsWith("mail@monday");
    assertThatThrownBy(() -> names.snapshot(names.inventory().nameOf(MONDAY)))
        .hasMessageContainingAll("photos@monday", "mail@monday");
  }

  private static Volume numbered(Volume snapshot, long sequence) {
    return snapshot.withAttributes(Volume.Attributes.NONE.withSequence(sequence));
  }

  @Test
  void aNameWinsOverATime() throws StorageException {
    var called = volume("latest", "photos", "2026-03-02T00:00:00Z");

    assertThat(among(PHOTOS, called, MONDAY).select("photos@latest")).isEqualTo(called);
    assertThat(among(PHOTOS, called, MONDAY).select("monday")).isEqualTo(MONDAY);
  }

  @Test
  void theTrashIsNotSelected() throws StorageException {
    var trashed = volume("gone", "photos", "2026-03-10T00:00:00Z", VolumeTags.trash("tuesday"));

    assertThat(among(PHOTOS, MONDAY, trashed).select("photos@latest")).isEqualTo(MONDAY);
  }

  @Test
  void copiesAreFoundByTheNameOfTheirVolumeUnlessTwoHaveIt() throws StorageException {
    var here = volume("c1", "x", "2026-03-09T00:00:00Z", VolumeTags.copiedFrom("a", "vg0/photos"));
    var other = volume("c2", "y", "2026-03-09T00:00:00Z", VolumeTags.copiedFrom("b", "photos"));

    assertThat(among(here).select("photos@latest")).isEqualTo(here);
    assertThatThrownBy(() -> among(here, other).select("photos@latest"))
        .hasMessageStartingWith("several volumes named photos have copies here");
  }

  @Test
  void explainsFailedSelections() {
    assertThatThrownBy(() -> among(PHOTOS).select("photos@latest"))
        .hasMessageContaining("has no snapshot; create one");
    assertThatThrownBy(() -> among(PHOTOS, MONDAY).select("photos@2026-03-08"))
        .hasMessageEndingWith("its oldest is db1:vg0/photos@monday, from 2026-03-09");
    assertThatThrownBy(() -> among(PHOTOS, MONDAY).select("photos@2026-13-01"))
        .hasMessageContaining("neither a snapshot nor a valid date");
    assertThatThrownBy(() -> among(PHOTOS, MONDAY).select("photos@friday"))
        .isInstanceOf(StorageException.NotFound.class);
  }

  private static SnapshotSelector among(Volume... volumes) {
    return new SnapshotSelector(InventoryTest.names(volumes), NOW);
  }

  /// A snapshot if it has an origin. Its uuid is `id-` and its name.
  private static Volume volume(String name, @Nullable String origin, String at, String... tags) {
    return new Volume(
        "id-" + name,
        name,
        "p-1",
        origin == null ? Volume.Kind.THIN : Volume.Kind.THIN_SNAPSHOT,
        1 << 20,
        null,
        null,
        origin == null ? null : "id-" + origin,
        Instant.parse(at),
        new TreeSet<>(List.of(tags)),
        true,
        false,
        origin != null,
        null,
        HealthStatus.ok(),
        Set.of());
  }
}
