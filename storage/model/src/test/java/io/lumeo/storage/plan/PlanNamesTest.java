package io.lumeo.storage.plan;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.StorageException.Refused;
import io.lumeo.common.Ulid;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.storage.naming.VolumeTags;
import java.time.Instant;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests the text forms of plan ids, tags and sizes.
class PlanNamesTest {
  private static final Instant NOW = Instant.parse("2026-03-01T12:00:00Z");

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3, 4, 5, 6, 7, 8})
  void planIdsEncodeAndSortByTime(long seed) {
    var random = new Random(seed);
    var early = Instant.ofEpochMilli(random.nextLong(1L << 47));
    var late = early.plusMillis(1 + random.nextInt(1_000_000));
    var first = PlanId.generate(early, random);
    assertThat(first.timestamp()).isEqualTo(early);
    assertThat(first.text()).isLessThan(PlanId.generate(late, random).text());
    assertThat(first.shortId()).hasSize(8).isLowerCase();
    assertThat(new PlanId(first.toString())).isEqualTo(first);
  }

  @Test
  void theNextIdSortsImmediatelyAfter() {
    var first = "01KDVDNA00" + "0".repeat(13) + "1ZZ";
    assertThat(new Ulid(first).next().text()).isEqualTo("01KDVDNA00" + "0".repeat(13) + "200");
    assertThat(new Ulid(first).next().next().text()).endsWith("201");
    assertThat(new Ulid(first).timestamp()).isEqualTo(Instant.parse("2026-01-01T00:00:00Z"));
    assertThat(Ulid.generate(Instant.ofEpochMilli(-7), new Random(1)).timestamp())
        .isEqualTo(Instant.EPOCH);
    assertThatThrownBy(() -> new Ulid("mine")).hasMessageContaining("not a ULID");
  }

  @Test
  void rejectsInvalidPlanIds() {
    for (var bad :
        List.of("", "../../etc/passwd", "8".repeat(26), "0".repeat(25), "I".repeat(26))) {
      assertThat(PlanId.isValid(bad)).isFalse();
      assertThatThrownBy(() -> new PlanId(bad)).isInstanceOf(IllegalArgumentException.class);
    }
  }

  @Test
  void formatsSizesInTheLargestUnit() {
    assertThat(HumanFormat.bytes(0)).isEqualTo("0 B");
    assertThat(HumanFormat.bytes(512)).isEqualTo("512 B");
    assertThat(HumanFormat.bytes(44L << 20)).isEqualTo("44 MiB");
    assertThat(HumanFormat.bytes(3L << 29)).isEqualTo("1.5 GiB");
    assertThat(HumanFormat.sanitize("a\u001b[31m\nb" + "x".repeat(100)))
        .doesNotContain("\n", "\u001b");
  }

  @Test
  void tagsRecordOriginsPlansAndTrash() {
    var id = PlanId.generate(NOW, new Random(1));
    var tags =
        List.of(
            VolumeTags.planTag(id),
            VolumeTags.origin("uuid"),
            VolumeTags.trash("name"),
            VolumeTags.trashUntil(NOW),
            "policy");
    assertThat(VolumeTags.planIdIn(tags)).contains(id.text());
    assertThat(VolumeTags.originIn(tags)).contains("uuid");
    assertThat(VolumeTags.trashedNameIn(tags)).contains("name");
    assertThat(VolumeTags.trashedUntilIn(tags)).contains(NOW);
    assertThat(VolumeTags.withoutReserved(tags)).containsExactly("policy");
  }

  @Test
  void ignoresMalformedTimestampTags() {
    assertThat(VolumeTags.trashedUntilIn(List.of("lumeo.trash-until=soon"))).isEmpty();
    assertThat(VolumeTags.trashedNameIn(List.of("trash=x"))).isEmpty();
  }

  @Test
  void rejectsReservedTags() {
    assertThatCode(() -> VolumeTags.checkNotReserved(List.of("lumeo.policy=daily", "mine")))
        .doesNotThrowAnyException();
    for (var tag :
        List.of(VolumeTags.MANAGED, VolumeTags.VERIFY, VolumeTags.origin("u"), "lumeo.run=x")) {
      assertThatThrownBy(() -> VolumeTags.checkNotReserved(List.of("mine", tag)))
          .isInstanceOf(Refused.class)
          .hasMessageContaining(tag);
    }
  }
}
