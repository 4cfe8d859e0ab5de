package io.lumeo.agent.monitoring;

import static io.lumeo.agent.AgentFixture.GIB;
import static io.lumeo.agent.AgentFixture.START;
import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.agent.AgentFixture;
import io.lumeo.agent.ManualTime;
import io.lumeo.block.StorageException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.configuration.Configuration;
import io.lumeo.problem.ProblemCode;
import io.lumeo.storage.naming.ReplicaTags;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.Change;
import io.lumeo.testing.InMemoryStorageSystem;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/// The receiver's own watch over the copies of its senders.
class SenderMetricsTest {
  private final Configuration configuration =
      AgentFixture.configuration("senders:\n  - {name: office, maximumAge: 3h}\n");
  private final InMemoryStorageSystem pool =
      new InMemoryStorageSystem("host", new ManualTime(START))
          .group("vg", 100 * GIB)
          .thinPool("vg", "copies", 50 * GIB, GIB);

  @Test
  void eachVolumeIsAsRecentAsItsNewestCompleteCopy() throws StorageException {
    complete(begin("office", "docs", "one", START));
    complete(begin("office", "docs", "two", START.plusSeconds(60)));
    begin("office", "docs", "three", START.plusSeconds(120));
    complete(begin("office", "mail", "four", START));
    complete(begin("revoked", "other", "five", START));

    assertThat(SenderMetrics.of(configuration, List.of(pool.contents())))
        .containsExactlyInAnyOrder(
            new SenderMetrics(labels("docs"), START.plusSeconds(60), Duration.ofHours(3)),
            new SenderMetrics(labels("mail"), START, Duration.ofHours(3)));
    assertThat(AlertSettingsResolver.settings(configuration, List.of(pool.contents())).rules())
        .filteredOn(rule -> rule.code() == ProblemCode.RECEIVED_COPY_OLD)
        .singleElement()
        .matches(rule -> rule.overrides().get(labels("docs")).getFirst().threshold() == 3 * 3600);
  }

  @Test
  void aSenderCannotHideByMarkingItsCopiesAsDiverged() throws StorageException {
    var copy = begin("office", "docs", "one", START);
    complete(copy);
    apply(new Change.SetTags(copy, new TreeSet<>(List.of(VolumeTags.DIVERGED)), new TreeSet<>()));

    assertThat(SenderMetrics.of(configuration, List.of(pool.contents())))
        .containsExactly(new SenderMetrics(labels("docs"), Instant.EPOCH, Duration.ofHours(3)));
  }

  @Test
  void aPromotedReplicaIsNotLate() throws StorageException {
    var copy = begin("office", "docs", "one", START);
    complete(copy);
    var tags = new TreeSet<>(List.of(ReplicaTags.promoted("uuid-of-docs")));
    apply(new Change.CreateClone(copy, "docs", true, tags));
    assertThat(SenderMetrics.of(configuration, List.of(pool.contents()))).isEmpty();
  }

  private static TreeMap<String, String> labels(String volume) {
    return new TreeMap<>(Map.of("host", "host", "sender", "office", "replica", volume));
  }

  private String begin(String sender, String volume, String name, Instant takenAt)
      throws StorageException {
    var tags = List.of(ReplicaTags.received(sender), VolumeTags.copiedFrom(sender, volume));
    var uuid = pool.contents().pool("copies").orElseThrow().uuid();
    return apply(
            new Change.BeginCopy(
                uuid,
                name,
                GIB,
                null,
                "of-" + name,
                "uuid-of-" + volume,
                takenAt,
                new TreeSet<>(tags)))
        .getFirst();
  }

  private void complete(String copy) throws StorageException {
    apply(new Change.CompleteCopy(copy));
  }

  private List<String> apply(Change change) throws StorageException {
    return pool.apply(pool.plan(change), ProgressMonitor.none()).volumes();
  }
}
