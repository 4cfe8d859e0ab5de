package io.lumeo.policies;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.policies.RetentionCandidate.State;
import io.lumeo.storage.Volume;
import io.lumeo.storage.health.HealthStatus;
import io.lumeo.storage.naming.VolumeTags;
import java.time.Instant;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class SnapshotTagsTest {
  private static final PolicyRunKey RUN =
      new PolicyRunKey("nightly", Instant.parse("2026-03-29T01:00:00Z"));

  @Test
  void tagsIdentifyOwner() {
    var tags = SnapshotTags.of(RUN, "v-1", new TreeSet<>(Set.of("daily", "weekly")));
    assertThat(tags)
        .containsExactly(
            "lumeo.class=daily",
            "lumeo.class=weekly",
            "lumeo.managed",
            "lumeo.of=v-1",
            "lumeo.policy=nightly",
            "lumeo.scheduled=1774746000")
        .allMatch(tag -> tag.matches("[A-Za-z0-9_+.\\-/=!:#&]{1,1024}"));
    assertThat(SnapshotTags.run(tags)).isEqualTo(RUN);
  }

  @Test
  void invalidTagsYieldNoRun() {
    assertThat(SnapshotTags.run(new TreeSet<>())).isNull();
    assertThat(SnapshotTags.run(tags("lumeo.policy=nightly"))).isNull();
    assertThat(SnapshotTags.run(tags("lumeo.policy=nightly", "lumeo.scheduled=soon"))).isNull();
    assertThat(SnapshotTags.run(tags("lumeo.policy=../etc", "lumeo.scheduled=1"))).isNull();
  }

  @Test
  void aSnapshotWhoseOriginTheSystemForgotStillKnowsItsVolume() {
    var tags = SnapshotTags.of(RUN, "v-1", new TreeSet<>());
    tags.add(VolumeTags.hold("audit"));
    var facts = SnapshotTags.read(volume(tags, null, false, HealthStatus.ok()), false, false);
    assertThat(facts.volume()).isEqualTo("v-1");
    assertThat(facts.owner()).isEqualTo("nightly");
    assertThat(facts.holds()).containsExactly("audit");
    assertThat(facts.states()).isEmpty();
  }

  @Test
  void unmanagedSnapshotHasNoOwner() {
    var facts =
        SnapshotTags.read(
            volume(tags("lumeo.policy=nightly"), "v-2", false, HealthStatus.ok()), false, false);
    assertThat(facts.owner()).isNull();
    assertThat(facts.volume()).isEqualTo("v-2");
    assertThat(
            SnapshotTags.read(volume(tags(), null, false, HealthStatus.ok()), false, false)
                .volume())
        .isEmpty();
  }

  @Test
  void readsSnapshotStates() {
    var invalid = new HealthStatus(HealthStatus.State.INVALID, "it overflowed");
    assertThat(SnapshotTags.read(volume(tags(), null, true, invalid), true, true).states())
        .containsExactlyInAnyOrder(
            State.OPEN, State.MERGING, State.UNDER_INSPECTION, State.INVALID);
  }

  @Test
  void replicaTagsIdentifyOwnerAndSource() {
    var run = new PolicyRunKey("web", Instant.ofEpochSecond(60));
    var snapshot = volume(SnapshotTags.of(run, "v", tags("daily")), null, false, HealthStatus.ok());
    var facts = SnapshotTags.read(snapshot, false, false);
    var tags = SnapshotTags.ofCopy(facts, run, "web.on.backup");
    tags.add(VolumeTags.copiedFrom("alpha", "vg0/web"));
    assertThat(tags)
        .containsExactly(
            "lumeo.class=daily",
            "lumeo.from=alpha:vg0/web",
            "lumeo.of=v",
            "lumeo.policy=web.on.backup",
            "lumeo.scheduled=60");
    assertThat(VolumeTags.copiedFromIn(tags)).contains("alpha:vg0/web");
    assertThat(SnapshotTags.isFrom("alpha", tags)).isTrue();
    assertThat(SnapshotTags.isFrom("alph", tags)).isFalse();
    assertThat(SnapshotTags.isFrom("alpha", tags())).isFalse();
  }

  private static SortedSet<String> tags(String... tags) {
    return new TreeSet<>(Set.of(tags));
  }

  private static Volume volume(
      SortedSet<String> tags, @Nullable String origin, boolean open, HealthStatus health) {
    return new Volume(
        "s-1",
        "web-1",
        "p",
        Volume.Kind.THIN_SNAPSHOT,
        1,
        null,
        null,
        origin,
        Instant.EPOCH,
        tags,
        true,
        open,
        true,
        null,
        health,
        Set.of());
  }
}
