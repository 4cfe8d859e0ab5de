package io.lumeo.agent.runs;

import io.lumeo.agent.ActionResult;
import io.lumeo.agent.ChangeService;
import io.lumeo.agent.HostSetup;
import io.lumeo.agent.Intent;
import io.lumeo.storage.Change;
import java.io.IOException;
import java.time.Duration;

/// Removes snapshots: into the trash, or through it at once where their space is needed.
final class Removal {
  private final ChangeService changes;

  Removal(ChangeService changes) {
    this.changes = changes;
  }

  /// Puts a snapshot in the trash for a while.
  ActionResult trash(HostSetup host, String actor, String uuid, Duration timeToLive, String reason)
      throws IOException {
    return changes.attempt(
        host.system(),
        Intent.scheduled(actor, "snapshot.delete", host.name(), uuid),
        new Change.Trash(uuid, timeToLive),
        reason);
  }

  /// Removes what is in the trash for good.
  ActionResult purge(HostSetup host, String actor, String uuid, String reason) throws IOException {
    return changes.attempt(
        host.system(),
        Intent.scheduled(actor, "trash.purge", host.name(), uuid),
        new Change.Purge(uuid),
        reason);
  }

  /// Removes a snapshot for good. A dry run says what the first half would be.
  ActionResult removeNow(HostSetup host, String actor, String uuid, String reason)
      throws IOException {
    var trashed = trash(host, actor, uuid, Duration.ZERO, reason);
    return changes.isDry() || !trashed.isGood() ? trashed : purge(host, actor, uuid, reason);
  }
}
