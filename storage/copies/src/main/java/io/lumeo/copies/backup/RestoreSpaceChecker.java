package io.lumeo.copies.backup;

import io.lumeo.block.StorageException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.copies.TargetSpaceChecker;
import io.lumeo.copies.restic.TaskPipeline;
import io.lumeo.storage.content.VolumeRange;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Optional;
import java.util.stream.Gatherers;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Checks that a restore fits into its pool, before it writes anything.
///
/// A backup records only which slots have data, but a restore writes just those blocks of a slot
/// that differ from what is there. So if the whole slots do not fit, this downloads them and counts
/// the blocks, until the answer is certain.
record RestoreSpaceChecker(
    BackupImage image, SlotSource source, TargetSpaceChecker space, ProgressMonitor progress) {
  /// The data that is examined at once.
  private static final int WINDOW_BYTES = 32 << 20;

  /// Compression adds less than one part in this many to a slot.
  private static final int COMPRESSION_OVERHEAD = 256;

  /// Downloads a slot; empty if the restore leaves it out.
  interface SlotSource {
    Optional<byte[]> download(int slot) throws StorageException;
  }

  /// The content that a restore starts from.
  ///
  /// @param mapped its ranges that do not count as zeroes
  record Base(SlotReader.RangeOpener volume, List<VolumeRange> mapped) {}

  /// Checks the slots that will be downloaded.
  ///
  /// @throws StorageException.OutOfSpace if they do not fit
  void check(BitSet slots, Optional<Base> base) throws StorageException {
    var layout = image.layout();
    long mostBytes = space.requiredBytes(layout.rangesOf(slots));
    long freeBytes = space.pool().dataCapacity().freeBytes();
    if (mostBytes > freeBytes) {
      freeBytes = Math.max(freeBytes, space.freeBytes());
    }
    if (mostBytes > freeBytes && (base.isPresent() || leastBytes(slots) <= freeBytes)) {
      mostBytes = measure(slots, base, freeBytes);
    }
    space.check(mostBytes);
  }

  /// Blocks of zeroes compress to almost nothing, and the others do not grow.
  private long leastBytes(BitSet slots) throws StorageException {
    int overheadBytes = image.layout().blobBytes() / COMPRESSION_OVERHEAD;
    long bytes = 0;
    for (int slot = slots.nextSetBit(0); slot >= 0; slot = slots.nextSetBit(slot + 1)) {
      bytes += Math.max(0, image.compressedBytes(slot) - overheadBytes);
    }
    return bytes;
  }

  /// Returns an upper bound, which exceeds `freeBytes` only if the exact figure does.
  private long measure(BitSet slots, Optional<Base> base, long freeBytes) throws StorageException {
    var layout = image.layout();
    var windows =
        slots.stream()
            .boxed()
            .gather(Gatherers.windowFixed(WINDOW_BYTES / layout.blobBytes()))
            .map(this::rangesOf)
            .toList();
    long totalBytes = windows.stream().mapToLong(space::requiredBytes).sum();
    long unknownBytes = totalBytes;
    long countedBytes = 0;
    for (var window : windows) {
      if (countedBytes > freeBytes || countedBytes + unknownBytes <= freeBytes) {
        break;
      }
      progress.report("count", totalBytes - unknownBytes, totalBytes);
      countedBytes += space.requiredBytes(allocated(window, base));
      unknownBytes -= space.requiredBytes(window);
    }
    return countedBytes + unknownBytes;
  }

  private List<VolumeRange> rangesOf(List<Integer> slots) {
    var layout = image.layout();
    return VolumeRange.normalize(
        slots.stream()
            .map(slot -> new VolumeRange(layout.offset(slot), layout.lengthBytes(slot)))
            .toList(),
        layout.sizeBytes());
  }

  /// The blocks of some slots that need new space.
  private List<VolumeRange> allocated(List<VolumeRange> window, Optional<Base> base)
      throws StorageException {
    var layout = image.layout();
    var present = new HashMap<Integer, byte[]>();
    if (base.isPresent()) {
      var mapped = VolumeRange.intersect(window, base.get().mapped);
      SlotReader.read(base.get().volume, mapped, layout, _ -> {}, present::put);
    }
    // Zeroing part of a larger block copies the rest of it.
    boolean zeroesNeedSpace = space.pool().unitBytes() > SlotChanges.BLOCK_BYTES;
    var blocks = new ArrayList<VolumeRange>();
    try (var downloads =
        TaskPipeline.forTransfer(Math.min(WINDOW_BYTES / layout.blobBytes(), 32), progress)) {
      for (int slot : layout.slotsOf(window).stream().toArray()) {
        downloads.submit(() -> {
          var changes =
              source.download(slot).map(content -> SlotChanges.between(present.get(slot), content));
          return () ->
              changes.stream()
                  .flatMap(it ->
                      Stream.concat(
                          it.written().stream(),
                          it.emptied().stream().filter(_ -> zeroesNeedSpace)))
                  .map(it -> new VolumeRange(layout.offset(slot) + it.offset(), it.lengthBytes()))
                  .forEach(blocks::add);
        });
      }
      downloads.awaitAll();
    }
    blocks.sort(Comparator.comparingLong(VolumeRange::offset));
    return VolumeRange.normalize(blocks, layout.sizeBytes());
  }

  /// The blocks of a slot that a restore changes, by their offsets in the slot.
  ///
  /// @param emptied those that become holes
  record SlotChanges(List<VolumeRange> written, List<VolumeRange> emptied) {
    /// The unit in which zeroes are left as holes.
    static final int BLOCK_BYTES = 64 << 10;

    private static final byte[] ZEROES = new byte[BLOCK_BYTES];

    /// @param present null for zeroes
    static SlotChanges between(byte @Nullable [] present, byte[] content) {
      var written = new ArrayList<VolumeRange>();
      var emptied = new ArrayList<VolumeRange>();
      for (int at = 0; at < content.length; at += BLOCK_BYTES) {
        int end = Math.min(content.length, at + BLOCK_BYTES);
        boolean isZero = Arrays.equals(content, at, end, ZEROES, 0, end - at);
        if (present == null ? !isZero : !Arrays.equals(content, at, end, present, at, end)) {
          (isZero ? emptied : written).add(new VolumeRange(at, end - at));
        }
      }
      return new SlotChanges(written, emptied);
    }
  }
}
