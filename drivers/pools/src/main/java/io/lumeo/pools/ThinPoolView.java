package io.lumeo.pools;

import io.lumeo.thin.DiscardMode;
import io.lumeo.thin.PoolMode;
import java.math.BigInteger;
import org.jspecify.annotations.Nullable;

/// The details of a Lumeo pool, for the CLI and REST API.
///
/// @param name the name of its metadata file without `.meta`
/// @param metadata the metadata path
/// @param data the data path
/// @param mode the operating mode
/// @param needsCheck whether writes are rejected until the pool is checked
/// @param transactionId an unsigned 64-bit value that volume managers set by compare-and-swap
/// @param dataSizeBytes the size of the data device, in whole data blocks
/// @param dataFreeBytes the unused data space, as far as the disk under the data file provides it
/// @param lowWaterBytes the free space below which an event is raised
/// @param discard the discard mode
/// @param zeroNewBlocks whether a partly written new block is zeroed first
/// @param errorIfNoSpace whether writes fail immediately when the pool is full
/// @param noSpaceTimeoutSeconds how long they wait otherwise; 0 for no timeout
/// @param commitPeriodSeconds the longest time that a change stays uncommitted without a flush
/// @param reserveSpace whether the whole data file stays allocated
/// @param autoExtendStepBytes the next auto-extend step, or null if disabled
/// @param autoExtendMaximumBytes the auto-extend limit, or null
/// @param autoExtendAtPercent the usage that triggers an extension; null unless the step is a
///   percentage, like `autoExtendByPercent`
/// @param virtualSizeBytes the total size of all volumes and snapshots
/// @param overProvisioning `virtualSizeBytes` divided by `dataSizeBytes`
/// @param overProvisioningWithoutSnapshots that ratio without snapshots
/// @param snapshotTime the snapshot clock
/// @param snapshotTicksLeft the remaining ticks of that clock
/// @param metadataSnapshotBlock the block of the metadata snapshot, or null
/// @param sequence increases when volumes, names, sizes, tags or options change, but not on writes
/// @param uuid the pool's permanent identifier
public record ThinPoolView(
    String name,
    String metadata,
    String data,
    PoolMode mode,
    boolean needsCheck,
    BigInteger transactionId,
    long dataBlockSizeBytes,
    long dataSizeBytes,
    long dataUsedBytes,
    long dataFreeBytes,
    long metadataSizeBytes,
    long metadataUsedBytes,
    long lowWaterBytes,
    DiscardMode discard,
    boolean zeroNewBlocks,
    boolean readOnly,
    boolean errorIfNoSpace,
    long noSpaceTimeoutSeconds,
    long commitPeriodSeconds,
    boolean reserveSpace,
    @Nullable Long autoExtendStepBytes,
    @Nullable Long autoExtendMaximumBytes,
    @Nullable Integer autoExtendAtPercent,
    @Nullable Integer autoExtendByPercent,
    int volumeCount,
    int snapshotCount,
    long virtualSizeBytes,
    double overProvisioning,
    double overProvisioningWithoutSnapshots,
    long snapshotTime,
    long snapshotTicksLeft,
    @Nullable Long metadataSnapshotBlock,
    long sequence,
    String uuid) {}
