package io.lumeo.thin.volume;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.StorageException;
import io.lumeo.thin.ThinDeviceId;
import io.lumeo.thin.ThinPool;
import io.lumeo.thin.checksum.VerifiedDisk;
import io.lumeo.thin.disk.BadRange;
import io.lumeo.thin.disk.DiskErrorLog;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.LongStream;

/// Relates a pool's known damage to its volumes, and resolves it. Thread-safe.
public final class VolumeDamageManager {
  private static final System.Logger LOG = System.getLogger(VolumeDamageManager.class.getName());

  /// Bounds the time for which a scan of mappings delays a volume's first writes.
  private static final int MAPPINGS_PER_STEP = 4096;

  private final ThinPool pool;
  private final VolumeRegistry registry;
  private final DiskErrorLog errors;
  private final BlockDevice data;
  private final long blockBytes;
  private volatile Runnable listener = () -> {};

  /// A part of a volume that the disk cannot read.
  ///
  /// @param offset in the volume, in bytes
  public record UnreadableRange(long offset, BadRange onDisk) {
    public long end() {
      return offset + onDisk.end() - onDisk.begin();
    }
  }

  VolumeDamageManager(
      ThinPool pool, VolumeRegistry registry, DiskErrorLog errors, BlockDevice data) {
    this.data = data;
    this.pool = pool;
    this.registry = registry;
    this.errors = errors;
    blockBytes = pool.dataBlockBytes();
    pool.setFailedBlockListener(this::locate);
  }

  /// Sets what runs when damage is found in another block of a volume. It must not block.
  public void setListener(Runnable listener) {
    this.listener = listener;
  }

  public DiskErrorLog errors() {
    return errors;
  }

  /// Whether any volume maps a bad range, as far as the metadata is readable.
  public boolean hasUnreadableData() {
    try {
      for (long block : errors.virtualBlocks().keySet()) {
        if (pool.usedDataBlocks(block, block + 1) > 0) {
          return true;
        }
      }
      return false;
    } catch (IOException _) {
      return false; // the pool's mode and error counts show that
    }
  }

  /// The bad ranges that a volume maps, as far as its metadata is readable.
  public List<UnreadableRange> unreadable(ThinVolume volume) {
    var found = new ArrayList<UnreadableRange>();
    try {
      for (var block : errors.virtualBlocks().entrySet()) {
        long base = block.getKey() * blockBytes;
        if (pool.maps(volume.id(), block.getValue(), block.getKey())) {
          errors
              .rangesIn(base, base + blockBytes)
              .forEach(range ->
                  found.add(
                      new UnreadableRange(
                          block.getValue() * blockBytes + range.begin() - base, range)));
        }
      }
    } catch (IOException _) {
      // It was deleted meanwhile, or the error has just been counted.
    }
    return found;
  }

  /// Writes those blocks of the data that are still [lost][LostRange] and unmapped.
  ///
  /// @param offset a multiple of the data block size
  public void refill(ThinDeviceId id, long offset, byte[] data) throws IOException {
    if (offset % blockBytes != 0) {
      throw new StorageException.InvalidArgument(
          "cannot refill at byte %d: it is not the start of a data block".formatted(offset));
    }
    var all = MemorySegment.ofArray(data);
    var zeroes = MemorySegment.ofArray(new byte[data.length]);
    // The lock keeps a discard from coming between the check and the write.
    try (var device = registry.openForCommand(id);
        var _ = registry.lock()) {
      if (pool.status().dataFreeBytes() < data.length) {
        throw new StorageException.OutOfSpace(
            "the pool has no free space for the lost data; extend it");
      }
      for (long done = 0; done < data.length; done += blockBytes) {
        long at = offset + done;
        var block = all.asSlice(done, Math.min(blockBytes, data.length - done));
        if (block.mismatch(zeroes.asSlice(0, block.byteSize())) >= 0
            && registry.get(id).lostRanges().stream()
                .anyMatch(lost -> lost.begin() <= at && at < lost.end())) {
          device.fillHole(at, block);
        }
      }
    }
  }

  /// Declares the present content of the bytes `[begin, end)` of a volume valid. Durable on return.
  ///
  /// @param includesUnreadable false to resolve only the lost mappings
  public void resolve(ThinDeviceId id, long begin, long end, boolean includesUnreadable)
      throws IOException {
    pool.commit();
    registry.forgetLost(id, begin, end);
    for (var range : unreadable(registry.get(id))) {
      if (includesUnreadable && range.offset() < end && begin < range.end()) {
        accept(range.onDisk());
      }
    }
  }

  private void locate(long dataBlock, long virtualBlock) {
    if (errors.locate(dataBlock, virtualBlock)) {
      listener.run();
    }
  }

  private void accept(BadRange range) throws IOException {
    if (data instanceof VerifiedDisk verified && range.state().failsReads()) {
      verified.repairs().accept(range.begin(), range.end());
    } else {
      errors.markGood(range.begin(), range.end());
    }
  }

  /// Finds where the bad blocks are mapped that were not read through a volume.
  void locateAll() {
    var wanted =
        errors.rangesIn(0, Long.MAX_VALUE).stream()
            .flatMap(range ->
                LongStream.range(range.begin() / blockBytes, Math.ceilDiv(range.end(), blockBytes))
                    .boxed())
            .collect(Collectors.toCollection(HashSet::new));
    wanted.removeAll(errors.virtualBlocks().keySet());
    for (var volume : wanted.isEmpty() ? List.<ThinVolume>of() : registry.list()) {
      try {
        for (long at = 0; at >= 0 && !wanted.isEmpty(); ) {
          var step = pool.mappings(volume.id(), at, MAPPINGS_PER_STEP);
          step.forEach((virtualBlock, block) -> {
            if (wanted.remove(block)) {
              locate(block, virtualBlock);
            }
          });
          at = step.isEmpty() ? -1 : step.lastKey() + 1;
        }
      } catch (IOException e) {
        LOG.log(
            System.Logger.Level.WARNING,
            "cannot tell whether {0} is damaged; scrub the pool: {1}",
            volume.name(),
            e.getMessage());
      }
    }
    errors.saveIfChanged();
  }
}
