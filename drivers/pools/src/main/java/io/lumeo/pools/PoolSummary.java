package io.lumeo.pools;

import io.lumeo.problem.RemedyAction;
import io.lumeo.storage.health.Health;
import io.lumeo.thin.PoolMode;
import io.lumeo.thin.PoolOptions;
import io.lumeo.thin.PoolStatus;

/// A pool at one moment, without its volumes.
///
/// @param name that of its metadata file without `.meta`
/// @param changeCount of its catalog
record PoolSummary(
    String name, String uuid, long changeCount, PoolStatus status, PoolOptions options) {
  /// A sum of monotonic counters; every change of the pool raises one. Not the transaction id,
  /// which its owner may set back.
  long sequence() {
    return changeCount
        + status.snapshotTime()
        + status.dataTotalBlocks()
        + status.metadataTotalBlocks();
  }

  long lowWaterBytes() {
    return options.lowWaterBlocks() * status.dataBlockBytes();
  }

  Health health() {
    if (status.needsCheck() && status.mode() != PoolMode.FAIL) {
      return new Health(
          Health.State.READ_ONLY,
          "the pool needs a check and takes no writes",
          RemedyAction.CLEAR_NEEDS_CHECK
              .of()
              .withInstruction("stop who has it open, then '{command}'"));
    }
    return switch (status.mode()) {
      case WRITE -> Health.ok();
      case FAIL ->
          new Health(
              Health.State.FAILED,
              "the pool has failed and does nothing more",
              RemedyAction.CHECK_POOL
                  .of()
                  .withInstruction("stop who has it open, then check it with '{command}'"));
      case OUT_OF_DATA_SPACE ->
          new Health(
              Health.State.OUT_OF_SPACE,
              "no data block is free, so writes that need one wait or fail",
              RemedyAction.EXTEND_POOL_DATA
                  .of("", "+SIZE")
                  .withInstruction("extend the data with '{command}'"),
              RemedyAction.PURGE_FROM_TRASH
                  .of("NAME")
                  .withInstruction("or free space with '{command}'"),
              RemedyAction.DELETE_VOLUME.of("NAME").withInstruction("or with '{command}'"));
      case OUT_OF_METADATA_SPACE ->
          new Health(
              Health.State.OUT_OF_SPACE,
              "no metadata block is free, so nothing can be written anew",
              RemedyAction.EXTEND_POOL_METADATA
                  .of("", "+SIZE")
                  .withInstruction("extend the metadata with '{command}'"));
      case READ_ONLY ->
          options.readOnly()
              ? new Health(
                  Health.State.READ_ONLY,
                  "the pool is read-only, as its options say",
                  RemedyAction.ENABLE_WRITES
                      .of()
                      .withInstruction("'{command}' ends that at the next opening"))
              : new Health(
                  Health.State.READ_ONLY,
                  "the pool takes no writes since a commit failed",
                  RemedyAction.CHECK_POOL
                      .of()
                      .withInstruction("stop who has it open and check it with '{command}'"));
    };
  }

  /// Whether its metadata can be changed at all.
  boolean canBeChanged() {
    return status.mode() != PoolMode.FAIL
        && status.mode() != PoolMode.READ_ONLY
        && !status.needsCheck()
        && !options.readOnly();
  }
}
