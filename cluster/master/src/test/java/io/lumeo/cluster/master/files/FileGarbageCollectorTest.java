package io.lumeo.cluster.master.files;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cluster.master.MasterFixture;
import io.lumeo.cluster.master.term.ClusterClock;
import io.lumeo.cluster.master.term.LeaderTermContext;
import io.lumeo.cluster.metadata.ClusterMetadataCommand;
import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.files.ClusterFileChange;
import io.lumeo.cluster.protocol.files.DirectoryStorageRule;
import io.lumeo.cluster.protocol.files.FilePrecondition;
import io.lumeo.cluster.protocol.files.RedundancyPolicy;
import java.time.Duration;
import java.time.Instant;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class FileGarbageCollectorTest {
  private static final int PAGES = 100;

  private final MasterFixture master = new MasterFixture();
  private final LeaderTermContext term = master.term;

  /// The times are simulated.
  @Test
  void scansLeaveHalfOfTheTimeToOtherCommits() {
    var empty = new ClusterFileChange.UploadContent(0, 0, null, "");
    var commits =
        commit(new ClusterFileChange.Put("file", empty, new TreeMap<>(), FilePrecondition.NONE));
    for (int i = 0; i < PAGES; i++) {
      var rule =
          new DirectoryStorageRule(i + "/", Duration.ZERO, Duration.ZERO, RedundancyPolicy.DEFAULT);
      commits = commits.thenCompose(_ -> commit(new ClusterFileChange.SetRule(rule)));
    }
    long withoutPausesNanos = nanosUntil(commits);
    var clock = new ClusterClock(term);
    var collector =
        new FileGarbageCollector(
            term,
            clock,
            new FileSegmentAllocator(term, clock, _ -> false),
            new FileQueryRunner(term.loop(), term.state().namespace()));

    assertThat(nanosUntil(collector.collectNow()))
        .isBetween(withoutPausesNanos * 3 / 2, withoutPausesNanos * 3);
    assertThat(term.state().files().hasPendingScans()).isFalse();
  }

  private long nanosUntil(CompletableFuture<Ack> work) {
    long startNanos = term.nanos();
    master.await(work);
    return term.nanos() - startNanos;
  }

  private CompletableFuture<Ack> commit(ClusterFileChange change) {
    return term.commit(new ClusterMetadataCommand.ChangeFiles(0, change, Instant.EPOCH));
  }
}
