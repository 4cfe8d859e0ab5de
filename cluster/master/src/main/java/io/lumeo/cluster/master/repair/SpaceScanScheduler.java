package io.lumeo.cluster.master.repair;

import io.lumeo.cluster.master.term.LeaderTermContext;
import io.lumeo.cluster.metadata.ClusterMetadataCommand;
import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.ClusterFutures;
import java.util.concurrent.CompletableFuture;

/// Schedules the space scan: periodically when it has work to do, and on request. Each period also
/// commits the deferred reports.
public final class SpaceScanScheduler {
  private final LeaderTermContext term;
  private final ReplicaReportManager reportManager;
  private CompletableFuture<Ack> periodic = ClusterFutures.done();

  public SpaceScanScheduler(LeaderTermContext term, ReplicaReportManager reportManager) {
    this.term = term;
    this.reportManager = reportManager;
    var period = term.timings().scan();
    term.schedule(period, () -> term.schedulePeriodic(period, this::scanIfDue));
  }

  /// Fetches fresh datanode reports and then scans.
  public CompletableFuture<Ack> refreshAndScan() {
    return reportManager.refresh().thenCompose(_ -> scan());
  }

  private void scanIfDue() {
    if (periodic.isDone()) {
      periodic =
          reportManager
              .commitDeferred()
              .thenCompose(_ -> term.state().isScanDue() ? scan() : ClusterFutures.done());
      term.runInBackground(periodic);
    }
  }

  /// Scans using the last reports.
  public CompletableFuture<Ack> scan() {
    return term.commit(new ClusterMetadataCommand.ScanSpace())
        .thenCompose(_ -> term.state().isScanUnfinished() ? scan() : ClusterFutures.done());
  }
}
