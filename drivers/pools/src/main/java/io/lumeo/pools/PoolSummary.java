package io.lumeo.pools;

import io.lumeo.problem.RemedyAction;
import io.lumeo.storage.BackingFile;
import io.lumeo.storage.Pool;
import io.lumeo.storage.SpaceUsage;
import io.lumeo.storage.content.ChecksumStatus;
import io.lumeo.storage.health.HealthStatus;
import io.lumeo.thin.PoolMode;
import io.lumeo.thin.PoolOptions;
import io.lumeo.thin.PoolStatus;
import io.lumeo.thin.ThinDeviceId;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// A pool at one moment, without its volumes.
///
/// @param name that of its metadata file without `.meta`
/// @param changeCount of its catalog
/// @param dataFile null for a block device, like `metadataFile`
/// @param hungOrigins the volumes whose external origins do not answer
record PoolSummary(
    String name,
    String uuid,
    long changeCount,
    PoolStatus status,
    PoolOptions options,
    @Nullable BackingFile dataFile,
    @Nullable BackingFile metadataFile,
    Pool.IoErrors ioErrors,
    boolean hasUnreadableData,
    ChecksumStatus checksums,
    Set<ThinDeviceId> hungOrigins) {
  /// With less than this, a disk is full: file systems refuse writes before they reach zero, and
  /// the audit log's reserve is released in smaller steps.
  private static final long MIN_DISK_FREE_BYTES = 1 << 20;

  SpaceUsage data() {
    return new SpaceUsage(
        status.dataTotalBytes(), Math.clamp(status.dataUsedBytes(), 0, status.dataTotalBytes()));
  }

  SpaceUsage dataCapacity() {
    return dataFile == null ? data() : dataFile.capacity(data());
  }

  /// Returns the total of several monotonic counters, one of which every change increments. The
  /// transaction ID is excluded because it can be set back.
  long sequence() {
    return changeCount
        + status.snapshotTime()
        + status.dataTotalBlocks()
        + status.metadataTotalBlocks();
  }

  long lowWaterBytes() {
    return options.lowWaterBlocks() * status.dataBlockBytes();
  }

  HealthStatus health() {
    var ofMode = healthOfMode();
    return ioErrors.isEmpty()
        ? ofMode
        : ofMode.isOk()
            ? new HealthStatus(HealthStatus.State.WARNING, ioErrors.describe())
            : new HealthStatus(
                ofMode.state(), ioErrors.describe() + "; " + ofMode.reason(), ofMode.remedies());
  }

  private HealthStatus healthOfMode() {
    if (status.needsCheck() && status.mode() != PoolMode.FAIL) {
      return new HealthStatus(
          HealthStatus.State.READ_ONLY,
          "the pool needs a check and rejects writes",
          RemedyAction.CLEAR_NEEDS_CHECK
              .of()
              .withInstruction("stop the process that has the pool open, then run '{command}'"));
    }
    if (status.mode() == PoolMode.OUT_OF_DATA_SPACE && status.dataFreeBytes() > 0) {
      if (dataFile != null && dataFile.diskFreeBytes() == 0) {
        return fullDisk(dataFile);
      }
      if (metadataFile != null && metadataFile.diskFreeBytes() == 0) {
        return fullDisk(metadataFile);
      }
    }
    return switch (status.mode()) {
      case WRITE -> diskHealth();
      case FAIL ->
          new HealthStatus(
              HealthStatus.State.FAILED,
              "the pool has failed and rejects all I/O",
              RemedyAction.CHECK_POOL
                  .of()
                  .withInstruction(
                      "stop the process that has the pool open, then run '{command}'"));
      case OUT_OF_DATA_SPACE ->
          new HealthStatus(
              HealthStatus.State.OUT_OF_SPACE,
              "the pool is out of data space, so writes that need new blocks wait or fail",
              RemedyAction.EXTEND_POOL_DATA
                  .of("", "+SIZE")
                  .withInstruction("extend the data with '{command}'"),
              RemedyAction.PURGE_FROM_TRASH
                  .of("NAME")
                  .withInstruction("or free space with '{command}'"),
              RemedyAction.DELETE_VOLUME.of("NAME").withInstruction("or with '{command}'"));
      case OUT_OF_METADATA_SPACE ->
          new HealthStatus(
              HealthStatus.State.OUT_OF_SPACE,
              "the pool is out of metadata space, so writes that need new blocks wait or fail",
              RemedyAction.EXTEND_POOL_METADATA
                  .of("", "+SIZE")
                  .withInstruction("extend the metadata with '{command}'"));
      case READ_ONLY ->
          options.readOnly()
              ? new HealthStatus(
                  HealthStatus.State.READ_ONLY,
                  "the pool is configured as read-only",
                  RemedyAction.ENABLE_WRITES
                      .of()
                      .withInstruction("run '{command}' and reopen the pool to allow writes"))
              : new HealthStatus(
                  HealthStatus.State.READ_ONLY,
                  "the pool is read-only because a commit failed",
                  RemedyAction.CHECK_POOL
                      .of()
                      .withInstruction(
                          "stop the process that has the pool open, then run '{command}'"));
    };
  }

  /// The engine stays in its write mode until a full disk has refused a write.
  private HealthStatus diskHealth() {
    if (dataFile == null
        || !dataFile.isLimitedByDisk(data())
        || dataCapacity().freeBytes() >= Math.max(MIN_DISK_FREE_BYTES, status.dataBlockBytes())) {
      return HealthStatus.ok();
    }
    return fullDisk(dataFile);
  }

  private static HealthStatus fullDisk(BackingFile file) {
    return new HealthStatus(
        HealthStatus.State.OUT_OF_SPACE,
        "the disk that holds %s is full, so writes that need space wait or fail"
            .formatted(file.path()));
  }

  /// Whether its metadata can be changed at all.
  boolean isWritable() {
    return status.mode() != PoolMode.FAIL
        && status.mode() != PoolMode.READ_ONLY
        && !status.needsCheck()
        && !options.readOnly();
  }
}
