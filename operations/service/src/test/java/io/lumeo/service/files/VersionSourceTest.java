package io.lumeo.service.files;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.configuration.settings.SenderSettings;
import io.lumeo.policies.PolicyRunKey;
import io.lumeo.policies.SnapshotTags;
import io.lumeo.service.files.VersionSource.Moment;
import io.lumeo.storage.Volume;
import io.lumeo.storage.health.HealthStatus;
import io.lumeo.storage.naming.ReplicaTags;
import io.lumeo.storage.naming.VolumeTags;
import java.time.Instant;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

class VersionSourceTest {
  private static final Instant NOON = Instant.parse("2026-03-01T12:00:00Z");

  @Test
  void theSequenceOrdersOnlySnapshotsOfOneSecond() {
    var copy = copy(NOON, 8, new TreeSet<>());

    assertThat(copy.isAfter(at(NOON, 7))).isTrue();
    assertThat(at(NOON, 7).isAfter(copy)).isFalse();
    assertThat(at(NOON.plusSeconds(1), 1).isAfter(copy)).as("after a recovery").isTrue();
    assertThat(copy.isAfter(new Moment(NOON, Optional.empty()))).isFalse();
  }

  @Test
  void aReceivedCopyHasTheDateOfItsOriginal() {
    var tags = received(new PolicyRunKey(SenderSettings.policyId("office"), NOON));

    assertThat(copy(NOON.plusSeconds(2), 8, tags)).isEqualTo(at(NOON, 8));
  }

  @Test
  void anAdoptedCopyIsNotDatedByItsSchedule() {
    var late = NOON.plusSeconds(1800);

    assertThat(copy(late, 8, received(new PolicyRunKey("hourly", NOON)))).isEqualTo(at(late, 8));
  }

  private static SortedSet<String> received(PolicyRunKey run) {
    var tags = SnapshotTags.of(run, "volume", new TreeSet<>());
    tags.add(ReplicaTags.received("office"));
    return tags;
  }

  private static Moment at(Instant date, long sequence) {
    return new Moment(date, Optional.of(sequence));
  }

  private static Moment copy(Instant date, long sourceSequence, SortedSet<String> tags) {
    tags.add(VolumeTags.copy("original"));
    tags.add(VolumeTags.sourceSequence(sourceSequence));
    return Moment.of(
        new Volume(
            "uuid",
            "copy",
            "pool",
            Volume.Kind.THIN_SNAPSHOT,
            1 << 20,
            null,
            null,
            "volume",
            date,
            tags,
            false,
            false,
            true,
            null,
            HealthStatus.ok(),
            Set.of()));
  }
}
