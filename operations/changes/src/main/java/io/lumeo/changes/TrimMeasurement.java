package io.lumeo.changes;

import io.lumeo.audit.AuditEntry;
import io.lumeo.block.StorageException;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.storage.InventoryScope;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.Volume;
import io.lumeo.storage.plan.PlanOutcome;
import java.util.List;
import java.util.OptionalLong;

/// Measures the space a trim reclaims, as the volume's usage before minus after. The file system's
/// own figure is useless: it counts already free blocks every time.
public final class TrimMeasurement {
  /// Its key among the `after` values of an audit entry.
  static final String RECLAIMED = "reclaimedBytes";

  private final StorageSystem system;
  private final String uuid;
  private final OptionalLong before;

  /// Measures a volume before it is trimmed.
  TrimMeasurement(StorageSystem system, String uuid) {
    this.system = system;
    this.uuid = uuid;
    this.before = used(system, uuid);
  }

  private static OptionalLong used(StorageSystem system, String uuid) {
    try {
      return system
          .inventory(InventoryScope.of(uuid))
          .volume(uuid)
          .map(Volume::data)
          .map(use -> OptionalLong.of(use.usedBytes()))
          .orElse(OptionalLong.empty());
    } catch (StorageException | RuntimeException unknown) {
      // Only the gain stays unknown; the trim reports its own errors.
      return OptionalLong.empty();
    }
  }

  /// Measures again after the trim, and reports the reclaimed bytes in place of the driver's
  /// effects. No difference may only mean that the system updates its usage later.
  JobActionResult.Done of(PlanOutcome outcome) {
    var after = before.isEmpty() ? before : used(system, uuid);
    if (after.isEmpty()) {
      return new JobActionResult.Done(outcome);
    }
    var bytes = Math.max(0, before.getAsLong() - after.getAsLong());
    return new JobActionResult.Done(
        bytes == 0
            ? outcome
            : outcome.withEffects(
                List.of(
                    HumanFormat.bytes(bytes)
                        + " reclaimed from the volume; the pool keeps any of it that snapshots or clones share")),
        OptionalLong.of(bytes));
  }

  /// The reclaimed bytes in an audit record, if it is a trim's.
  public static OptionalLong in(AuditEntry entry) {
    var bytes = entry.after().getOrDefault(RECLAIMED, "");
    return bytes.matches("[0-9]{1,18}")
        ? OptionalLong.of(Long.parseLong(bytes))
        : OptionalLong.empty();
  }
}
