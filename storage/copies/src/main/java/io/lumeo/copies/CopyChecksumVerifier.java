package io.lumeo.copies;

import io.lumeo.block.StorageException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.Volume;
import io.lumeo.storage.content.VolumeDamage;
import io.lumeo.storage.content.VolumeRange;
import io.lumeo.storage.content.VolumeRangeChannel;
import io.lumeo.storage.naming.VolumeTags;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Compares the copies in a pool without checksums of its own with their [BlockChecksums], and
/// marks the damage. Unlike a [SnapshotCopyComparer], it needs no source snapshot.
///
/// @param inventory has the copies
/// @param state the state directory
public record CopyChecksumVerifier(
    StorageSystem system,
    Inventory inventory,
    Path state,
    SnapshotCopier.ChangeApplier applier,
    ProgressMonitor progress) {
  /// Reads the blocks of a copy that have a recorded checksum, and lets `backups` compare the rest.
  ///
  /// @throws StorageException.Damaged if a block differs
  public void verify(Volume copy, VerifiedSnapshotView.EarlierBackups backups)
      throws StorageException {
    var mapped = changed(copy, null);
    var recorded = List.<VolumeRange>of();
    if (BlockChecksums.exist(state, copy)) {
      try (var checksums = BlockChecksums.open(state, system, copy)) {
        recorded = checksums.recorded(mapped);
      } catch (IOException e) {
        throw StorageException.from("read the checksums of " + copy.name(), e);
      }
    }
    var others = VolumeRange.subtract(mapped, recorded);
    if (!others.isEmpty()) {
      backups.check(others);
    }
    read(copy, recorded);
  }

  /// Records the checksums that some copies lack, and compares those that exist. A block that
  /// consecutive copies share is read once.
  ///
  /// @param isCompared whether a copy has just been compared with its source, so that only its
  ///   blocks without a checksum need to be read
  /// @return an error message for each copy in which damage was found
  public Map<Volume, String> sweep(List<Volume> copies, Predicate<Volume> isCompared)
      throws StorageException {
    var damaged = new LinkedHashMap<Volume, String>();
    var lastIntact = new HashMap<List<String>, Volume>();
    for (var copy :
        copies.stream()
            .filter(one -> one.readOnly() && !one.isIncompleteCopy())
            .filter(one -> !one.tags().contains(VolumeTags.DIVERGED))
            .filter(one -> VolumeDamage.rangesOf(one).isEmpty())
            .sorted(Comparator.comparing(SnapshotCopier::takenAt).reversed())
            .toList()) {
      var series = List.of(copy.pool(), SnapshotCopier.originOf(copy));
      try {
        var ranges = changed(copy, lastIntact.get(series));
        read(copy, isCompared.test(copy) ? unrecorded(copy, ranges) : ranges);
        lastIntact.put(series, copy);
      } catch (StorageException.Damaged damage) {
        damaged.put(copy, damage.problem().detail());
      } catch (StorageException.NotFound _) {
        // Retention has deleted this copy or the previous one; the next is read in full.
        lastIntact.remove(series);
      }
    }
    return damaged;
  }

  private List<VolumeRange> changed(Volume copy, @Nullable Volume base) throws StorageException {
    return system
        .data()
        .delta(copy.uuid(), base == null ? null : base.uuid())
        .alignedToSectors(copy.sizeBytes())
        .written();
  }

  private List<VolumeRange> unrecorded(Volume copy, List<VolumeRange> ranges)
      throws StorageException {
    try (var checksums = BlockChecksums.open(state, system, copy)) {
      return VolumeRange.intersect(ranges, checksums.unrecorded(ranges));
    } catch (IOException e) {
      throw StorageException.from("read the checksums of " + copy.name(), e);
    }
  }

  private void read(Volume copy, List<VolumeRange> ranges) throws StorageException {
    long totalBytes = VolumeRange.totalBytes(ranges);
    VerifiedSnapshotView.transfer(
        system,
        inventory,
        copy,
        state,
        _ -> {},
        applier,
        view -> {
          long doneBytes = 0;
          for (var batch : VolumeRange.batches(ranges)) {
            try (var channel = view.data().open(copy.uuid(), batch, false)) {
              for (long at = 0; at < channel.sizeBytes(); at += VolumeRangeChannel.MAX_IO_BYTES) {
                checkNotCancelled(copy);
                int length =
                    (int) Math.min(VolumeRangeChannel.MAX_IO_BYTES, channel.sizeBytes() - at);
                doneBytes += channel.read(at, length).remaining();
                progress.report("verify", doneBytes, totalBytes);
              }
            }
          }
          return doneBytes;
        });
  }

  private void checkNotCancelled(Volume copy) throws StorageException.Cancelled {
    if (progress.isCancelled()) {
      throw new StorageException.Cancelled(
          "the comparison of %s with its checksums was cancelled".formatted(copy.name()));
    }
  }
}
