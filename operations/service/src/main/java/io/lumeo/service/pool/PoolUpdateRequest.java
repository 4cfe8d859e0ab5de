package io.lumeo.service.pool;

import io.lumeo.block.StorageException;
import io.lumeo.storage.plan.Change;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// A request to change a pool or volume group: one size, its devices, or any of its
/// [settings][Change.SetPoolOptions]. Each of these is a separate plan.
///
/// @param dataSizeBytes the new data size; it can only grow
/// @param metadataSizeBytes the new metadata size; it can only grow
/// @param devices blank block devices to add to a volume group
public record PoolUpdateRequest(
    @Nullable Long dataSizeBytes,
    @Nullable Long metadataSizeBytes,
    List<String> devices,
    @Nullable Long lowWaterBytes,
    @Nullable String discards,
    @Nullable Boolean zeroNewBlocks,
    @Nullable Boolean readOnly,
    @Nullable Boolean errorIfNoSpace,
    @Nullable Long noSpaceTimeoutSeconds,
    @Nullable Long autoExtendStepBytes,
    @Nullable Long autoExtendMaximumBytes,
    @Nullable Long commitPeriodSeconds,
    @Nullable Boolean reserveSpace) {
  /// The change of the pool with this uuid.
  Change toChange(String pool) throws StorageException {
    var changes = new ArrayList<Change>();
    if (dataSizeBytes != null) {
      changes.add(new Change.ExtendPoolData(pool, dataSizeBytes));
    }
    if (metadataSizeBytes != null) {
      changes.add(new Change.ExtendPoolMetadata(pool, metadataSizeBytes));
    }
    if (!devices.isEmpty()) {
      changes.add(new Change.AddDevices(pool, devices));
    }
    var options = options(pool);
    var simplest = options.toPortableChanges();
    changes.addAll(simplest.size() > 1 ? List.of(options) : simplest); // a request is one plan
    if (changes.size() != 1) {
      throw new StorageException.InvalidArgument(
          "specify exactly one of dataSizeBytes, metadataSizeBytes, devices or settings");
    }
    return changes.getFirst();
  }

  Change.SetPoolOptions options(String pool) {
    return new Change.SetPoolOptions(
        pool,
        lowWaterBytes,
        discards,
        zeroNewBlocks,
        readOnly,
        errorIfNoSpace,
        noSpaceTimeoutSeconds,
        autoExtendStepBytes,
        autoExtendMaximumBytes,
        commitPeriodSeconds,
        reserveSpace);
  }
}
