package io.lumeo.copies;

import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.OutOfSpace;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.storage.Pool;
import io.lumeo.storage.SpaceUsage;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.content.VolumeRange;
import io.lumeo.storage.plan.Change;
import java.util.List;

/// Checks free space in the target pool before writing, since a full pool stops every volume in it
/// and other clients write there too.
///
/// @param system the target system
/// @param pool the pool's state when the copy was planned
public record TargetSpaceChecker(StorageSystem system, Pool pool) {
  private static final long MIN_STEP_BYTES = 16 << 20;
  private static final long MAX_STEP_BYTES = 256 << 20;

  /// Checks the extents against the free space at planning time. Those figures may be seconds old,
  /// so a shortage is confirmed with a fresh inventory.
  ///
  /// @throws OutOfSpace if the extents do not fit
  public void check(List<VolumeRange> extents) throws StorageException {
    check(requiredBytes(extents));
  }

  /// Like [#check(List)], for a number of bytes.
  public void check(long requiredBytes) throws StorageException {
    if (requiredBytes > pool.dataCapacity().freeBytes()) {
      check(requiredBytes, system.inventory().pool(pool.uuid()).orElse(pool).dataCapacity());
    }
  }

  /// The pool's current free space.
  public long freeBytes() throws StorageException {
    return currentPool().dataCapacity().freeBytes();
  }

  /// The space that the extents take in the pool.
  public long requiredBytes(List<VolumeRange> extents) {
    return VolumeRange.coveredBytes(extents, pool.unitBytes());
  }

  /// Checks the extents against the current free space.
  ///
  /// @throws OutOfSpace if they do not fit
  public void checkNow(List<VolumeRange> extents) throws StorageException {
    check(requiredBytes(extents), currentPool().dataCapacity());
  }

  /// Checks the first step of a stream whose data may lie anywhere in `rest`, and returns the bytes
  /// that may be written before the next check. Steps get shorter as the pool fills.
  ///
  /// @throws OutOfSpace if the shortest step does not fit
  public long checkStep(VolumeRange rest) throws StorageException {
    var data = currentPool().dataCapacity();
    long stepBytes =
        Math.min(
            rest.lengthBytes(), Math.clamp(data.freeBytes() / 16, MIN_STEP_BYTES, MAX_STEP_BYTES));
    if (requiredBytes(List.of(new VolumeRange(rest.offset(), stepBytes))) > data.freeBytes()) {
      check(requiredBytes(List.of(rest)), data); // fails with what all of it may need
    }
    return stepBytes;
  }

  /// Deletes an incomplete copy after a failure, unless it is worth resuming and leaves the pool's
  /// other volumes some space. An error of the deletion is added to `failure`.
  ///
  /// @param isResumable whether another attempt can succeed
  /// @return whether it was deleted
  public boolean cleanUp(
      String copy,
      StorageException failure,
      boolean isResumable,
      SnapshotCopier.ChangeApplier applier) {
    try {
      if (!isResumable || failure instanceof OutOfSpace || isNearlyFull()) {
        applier.applyOrThrow(system, new Change.Purge(copy));
        return true;
      }
    } catch (StorageException e) {
      failure.addSuppressed(e);
    }
    return false;
  }

  private boolean isNearlyFull() throws StorageException {
    var data = currentPool().dataCapacity();
    return data.freeBytes() < data.sizeBytes() / 20;
  }

  private Pool currentPool() throws StorageException {
    return system.monitoring().usage().stream()
        .filter(sample -> sample.uuid().equals(pool.uuid()))
        .map(sample -> sample.applyTo(pool))
        .findFirst()
        .orElse(pool);
  }

  private void check(long requiredBytes, SpaceUsage data) throws OutOfSpace {
    long missing = requiredBytes - data.freeBytes();
    if (missing > 0) {
      throw new OutOfSpace(
          "the copy needs up to %s, but %s on %s has only %s free; %s more is needed"
              .formatted(
                  HumanFormat.bytes(requiredBytes),
                  pool.name(),
                  system.name(),
                  HumanFormat.bytes(data.freeBytes()),
                  HumanFormat.bytes(missing)),
          missing);
    }
  }
}
