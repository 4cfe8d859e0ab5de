package io.lumeo.cli.operations;

import io.lumeo.agent.runs.SnapshotOperations;
import io.lumeo.policies.SnapshotTags;
import io.lumeo.storage.StorageFailure;
import java.io.IOException;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/// `lumeo snapshot hold` and `lumeo snapshot release`: nobody deletes what somebody holds.
@Command(name = "hold")
final class SnapshotHold implements Callable<Integer> {
  private final OperationsSession session;
  private final boolean hold;

  @Mixin private SnapshotOptions options = new SnapshotOptions();

  @Option(
      names = "--by",
      paramLabel = "NAME",
      description = "In whose name: letters, digits and _+.- (default: yours).")
  private @Nullable String name;

  /// @param hold false to release
  SnapshotHold(OperationsSession session, boolean hold) {
    this.session = session;
    this.hold = hold;
  }

  @Override
  public Integer call() throws StorageFailure, IOException {
    var work = new SnapshotWork(session, options);
    var found = work.find();
    var holder = name == null ? session.author() : name;
    if (!hold && name == null) {
      requireHolder(found, holder);
    }
    try (var place = work.open(found)) {
      var restores =
          new SnapshotOperations(place.changes(), place.ledger(), session.actor(), "local");
      var result =
          hold
              ? restores.hold(found.host(), found.snapshot(), holder)
              : restores.release(found.host(), found.snapshot(), holder);
      return work.print(found, found.line(result));
    }
  }

  /// Another's hold is released only by naming it.
  private static void requireHolder(SnapshotWork.Found found, String user) throws StorageFailure {
    var holders = SnapshotTags.read(found.snapshot(), false, false).holds();
    if (!holders.isEmpty() && !holders.contains(user)) {
      throw new StorageFailure.Refused(
          "%s is held by %s, not by you; say whose hold to release with --by"
              .formatted(found.name(), String.join(", ", holders)));
    }
  }
}
