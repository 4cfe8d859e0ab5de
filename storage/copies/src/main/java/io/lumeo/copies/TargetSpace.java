package io.lumeo.copies;

import io.lumeo.common.text.Words;
import io.lumeo.storage.Pool;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.StorageFailure.OutOfSpace;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.Usage;
import io.lumeo.storage.UsageSample;
import io.lumeo.storage.content.Extent;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/// Checks free space in the target pool before writing, since a full pool stops every volume in it
/// and others write there too.
///
/// @param system that has the pool
/// @param pool as it was when the copy was planned
public record TargetSpace(StorageSystem system, Pool pool) {

  /// Checks the extents against the free space at planning time. As an outline's figures may be
  /// some seconds old, only an inventory refuses.
  public void check(List<Extent> parts) throws StorageFailure {
    if (needed(parts) > pool.data().freeBytes()) {
      check(parts, system.inventory().pool(pool.uuid()).orElse(pool).data());
    }
  }

  /// Checks them against the free space now.
  public void checkNow(List<Extent> parts) throws StorageFailure {
    var now =
        system.usage().stream()
            .filter(sample -> sample.uuid().equals(pool.uuid()))
            .map(UsageSample::data)
            .filter(Objects::nonNull)
            .findFirst();
    check(parts, now.orElse(pool.data()));
  }

  /// In bytes. A copy is made without options.
  private long needed(List<Extent> parts) {
    return Extent.coveredBytes(parts, pool.unitBytes()) * pool.traits().replicasOfNew(Map.of());
  }

  private void check(List<Extent> parts, Usage data) throws OutOfSpace {
    long needed = needed(parts);
    long missing = needed - data.freeBytes();
    if (missing > 0) {
      throw new OutOfSpace(
          "the copy takes up to %s more, and %s on %s has %s free; %s more is needed"
              .formatted(
                  Words.bytes(needed),
                  pool.name(),
                  system.name(),
                  Words.bytes(data.freeBytes()),
                  Words.bytes(missing)),
          missing);
    }
  }
}
