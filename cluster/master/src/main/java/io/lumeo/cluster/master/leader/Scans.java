package io.lumeo.cluster.master.leader;

import io.lumeo.cluster.master.membership.Inventories;
import io.lumeo.cluster.metadata.Command;
import io.lumeo.cluster.protocol.Done;
import java.util.concurrent.CompletableFuture;

/// Schedules the space scan: periodically when it has work to do, and on request.
public final class Scans {
  private final Term term;
  private final Inventories inventories;
  private CompletableFuture<Done> periodic = Futures.done();

  Scans(Term term, Inventories inventories) {
    this.term = term;
    this.inventories = inventories;
    var period = term.timings().scan();
    term.after(period, () -> term.every(period, this::scanIfDue));
  }

  /// Fetches fresh datanode reports and then scans.
  CompletableFuture<Done> now() {
    return inventories.refresh().thenCompose(_ -> scan());
  }

  private void scanIfDue() {
    if (periodic.isDone() && term.state().scanIsDue()) {
      periodic = scan();
      term.background(periodic);
    }
  }

  /// Scans using the last reports.
  public CompletableFuture<Done> scan() {
    return term.commit(new Command.Scan())
        .thenCompose(_ -> term.state().scanIsUnfinished() ? scan() : Futures.done());
  }
}
