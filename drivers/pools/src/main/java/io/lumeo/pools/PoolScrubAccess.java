package io.lumeo.pools;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.StorageException;
import io.lumeo.storage.ScrubAccess;
import io.lumeo.storage.content.DataChecksums;
import io.lumeo.storage.content.DataRepair;
import io.lumeo.storage.content.JobMemory;
import io.lumeo.storage.content.MappedRange;
import io.lumeo.storage.content.VerifiedStep;
import io.lumeo.storage.content.VolumeRange;
import io.lumeo.thin.ThinDevice;
import io.lumeo.thin.volume.ChecksumManager;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.LongConsumer;

/// Verifies and repairs the data of one of Lumeo's own pools. Thread-safe.
final class PoolScrubAccess implements ScrubAccess {
  /// Bounds the time for which a scan of mappings delays a volume's first writes.
  private static final int MAPPINGS_PER_STEP = 4096;

  private final PoolAccessor access;

  PoolScrubAccess(PoolAccessor access) {
    this.access = access;
  }

  @Override
  public void mappings(String volume, VolumeRange range, Consumer<MappedRange> visitor)
      throws StorageException {
    access.withDevice(
        volume,
        "list the mappings of",
        device -> {
          var step = new ArrayList<MappedRange>();
          for (long at = range.offset(); ; at = step.getLast().end()) {
            step.clear();
            device.mappings(
                at,
                range.end(),
                (offset, dataOffset) -> {
                  step.add(new MappedRange(offset, device.preferredBlockBytes(), dataOffset));
                  return step.size() < MAPPINGS_PER_STEP;
                });
            step.forEach(visitor);
            JobMemory.require(0, "the list of the volume's blocks");
            if (step.size() < MAPPINGS_PER_STEP) {
              return true;
            }
          }
        });
  }

  @Override
  public List<String> checksums(String volume, List<VolumeRange> ranges, int unitBytes)
      throws StorageException {
    return checksums(volume, ranges, unitBytes, _ -> {});
  }

  @Override
  public List<String> checksums(
      String volume, List<VolumeRange> ranges, int unitBytes, LongConsumer onRead)
      throws StorageException {
    return access.withDevice(
        volume, "read", device -> DataChecksums.read(device, ranges, unitBytes, onRead));
  }

  @Override
  public VerifiedStep verify(String pool, long offset, long maxBytes) throws StorageException {
    return access.withPool(open -> {
      var step = checksumsOf(open, pool).scrub(offset, maxBytes);
      var totals = step.totals();
      return new VerifiedStep(
          step.nextOffset() < 0 ? null : step.nextOffset(),
          totals.verifiedBytes(),
          totals.damagedBytes(),
          totals.uncheckedBytes(),
          totals.unlistedBytes());
    });
  }

  @Override
  public void confirmChecksums(String pool) throws StorageException {
    var _ =
        access.withPool(open -> {
          checksumsOf(open, pool).confirm();
          return true;
        });
  }

  private ChecksumManager checksumsOf(PoolHandle open, String pool) throws StorageException {
    PoolChangeValidator.requirePool(access.readState(open), pool);
    return open.volumes()
        .checksums()
        .orElseThrow(() ->
            new StorageException.Unsupported(
                "the pool has no checksums, because their file could not be written; check its disk, and open it again"));
  }

  @Override
  public boolean repair(String volume, DataRepair repair) throws StorageException {
    return access.changePool(_ -> repairRange(volume, repair));
  }

  private boolean repairRange(String volume, DataRepair repair) throws StorageException {
    if (repair.damaged().equals(DataChecksums.UNMAPPED)) {
      return access.withPool(pool -> {
        pool.volumes()
            .damage()
            .refill(
                PoolChangeValidator.requireVolume(access.readState(pool), volume).id(),
                repair.offset(),
                repair.data());
        return true;
      });
    }
    var good = MemorySegment.ofArray(repair.data());
    if (repair.damaged().equals(DataChecksums.MISMATCHING)) {
      return access.withDevice(volume, "repair", device -> device.heal(repair.offset(), good) > 0);
    }
    ThinDevice.DamageCheck check =
        (data, offset) -> {
          var range = List.of(new VolumeRange(offset, good.byteSize()));
          return DataChecksums.fingerprint(
                  DataChecksums.read(data, range, BlockDevice.SECTOR_BYTES))
              .equals(repair.damaged());
        };
    return access.withDevice(
        volume,
        "repair",
        device -> device.repair(repair.offset(), good, repair.evenIfWritten(), check));
  }
}
