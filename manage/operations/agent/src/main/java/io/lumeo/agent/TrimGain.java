package io.lumeo.agent;

import io.lumeo.alerts.Quantity;
import io.lumeo.audit.AuditEntry;
import io.lumeo.storage.Outcome;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.Volume;
import java.util.OptionalLong;
import java.util.SortedMap;

/// What a trim gives back: what its volume uses less after it than before. What the file system
/// says it has discarded is no measure of that, as it names what was free all along each time.
public final class TrimGain {
  /// What the record calls it, among what was measured after a change.
  private static final String RECLAIMED = "reclaimedBytes";

  private final StorageSystem system;
  private final String uuid;
  private final OptionalLong before;

  /// Measures a volume before it is trimmed.
  TrimGain(StorageSystem system, String uuid) {
    this.system = system;
    this.uuid = uuid;
    this.before = used(system, uuid);
  }

  private static OptionalLong used(StorageSystem system, String uuid) {
    try {
      return system
          .outline()
          .volume(uuid)
          .map(Volume::data)
          .map(use -> OptionalLong.of(use.usedBytes()))
          .orElse(OptionalLong.empty());
    } catch (StorageFailure | RuntimeException cannotSay) {
      // Only the gain stays unknown. Whether the trim can be done, the trim itself finds out.
      return OptionalLong.empty();
    }
  }

  /// Measures again, after it, and adds to what came of it how many bytes were given back.
  ActionResult.Done of(Outcome outcome) {
    var after = before.isEmpty() ? before : used(system, uuid);
    if (after.isEmpty()) {
      return new ActionResult.Done(outcome);
    }
    var bytes = Math.max(0, before.getAsLong() - after.getAsLong());
    return new ActionResult.Done(
        outcome.alsoWith(Quantity.BYTES.text((double) bytes) + " given back"),
        OptionalLong.of(bytes));
  }

  /// Writes it where the record has what was measured afterwards.
  static void record(OptionalLong bytes, SortedMap<String, String> after) {
    bytes.ifPresent(many -> after.put(RECLAIMED, String.valueOf(many)));
  }

  /// What a record says was given back, if it is that of a trim.
  public static OptionalLong in(AuditEntry entry) {
    var bytes = entry.after().getOrDefault(RECLAIMED, "");
    return bytes.matches("[0-9]{1,18}")
        ? OptionalLong.of(Long.parseLong(bytes))
        : OptionalLong.empty();
  }
}
