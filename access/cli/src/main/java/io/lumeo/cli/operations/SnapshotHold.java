package io.lumeo.cli.operations;

import io.lumeo.agent.runs.SnapshotOperations;
import io.lumeo.policies.SnapshotTags;
import io.lumeo.storage.StorageFailure;
import java.io.IOException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/// `lumeo snapshot hold` and `lumeo snapshot release`: nobody deletes what somebody holds.
@Command(name = "hold")
final class SnapshotHold extends SnapshotCommand {
  private final boolean hold;

  @Option(
      names = "--by",
      paramLabel = "NAME",
      description = "In whose name: letters, digits and _+.- (default: yours).")
  private @Nullable String name;

  /// @param hold false to release
  SnapshotHold(OperationsSession session, boolean hold) {
    super(session);
    this.hold = hold;
  }

  @Override
  public Integer call() throws StorageFailure, IOException {
    var found = find();
    var holder = name == null ? session.environment().author() : name;
    if (!hold && name == null) {
      requireHolder(found, holder);
    }
    try (var place = open(found)) {
      var restores =
          new SnapshotOperations(
              place.changes(), place.recorder(), session.environment().actor(), "local");
      var result =
          hold
              ? restores.hold(found.host(), found.snapshot(), holder)
              : restores.release(found.host(), found.snapshot(), holder);
      return print(found, found.line(result));
    }
  }

  /// Another's hold is released only by naming it.
  private static void requireHolder(Found found, String user) throws StorageFailure {
    var holders = SnapshotTags.read(found.snapshot(), false, false).holds();
    if (!holders.isEmpty() && !holders.contains(user)) {
      throw new StorageFailure.Refused(
          "%s is held by %s, not by you; say whose hold to release with --by"
              .formatted(found.name(), String.join(", ", holders)));
    }
  }
}
