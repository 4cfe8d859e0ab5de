package io.lumeo.pools;

import io.lumeo.storage.Health;
import io.lumeo.thin.PoolMode;
import io.lumeo.thin.PoolOptions;
import io.lumeo.thin.PoolStatus;

/// A pool at one moment, without its volumes.
///
/// @param name that of its metadata file without `.meta`
/// @param changeCount of its catalogue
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
          "the pool needs a check and takes no writes; stop who has it open, then 'lumeo pool check --clear-needs-check'");
    }
    return switch (status.mode()) {
      case WRITE -> Health.ok();
      case FAIL ->
          new Health(
              Health.State.FAILED,
              "the pool has failed and does nothing more; stop who has it open, then check it with 'lumeo pool check'");
      case OUT_OF_DATA_SPACE ->
          new Health(
              Health.State.OUT_OF_SPACE,
              "no data block is free, so writes that need one wait or fail; extend the data with 'lumeo pool extend --data +SIZE', or free space with 'lumeo trash purge NAME' or 'lumeo volume delete NAME --now'");
      case OUT_OF_METADATA_SPACE ->
          new Health(
              Health.State.OUT_OF_SPACE,
              "no metadata block is free, so nothing can be written anew; extend the metadata with 'lumeo pool extend --metadata +SIZE'");
      case READ_ONLY ->
          new Health(
              Health.State.READ_ONLY,
              options.readOnly()
                  ? "the pool is read-only, as its options say; 'lumeo pool set --read-only false' ends that at the next opening"
                  : "the pool takes no writes since a commit failed; stop who has it open and check it with 'lumeo pool check'");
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
