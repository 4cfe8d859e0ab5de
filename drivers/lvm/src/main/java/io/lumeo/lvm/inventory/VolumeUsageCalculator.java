package io.lumeo.lvm.inventory;

import io.lumeo.lvm.health.LvmHealthEvaluator;
import io.lumeo.lvm.report.DmTargetStatus;
import io.lumeo.lvm.report.LogicalVolumeRow;
import io.lumeo.storage.SpaceUsage;
import io.lumeo.storage.UsageSample;
import java.util.OptionalDouble;
import org.jspecify.annotations.Nullable;

/// Computes a volume's usage: exactly from kernel status, else from LVM's percentages, which have
/// two decimals.
public final class VolumeUsageCalculator {
  private VolumeUsageCalculator() {}

  static UsageSample sample(LogicalVolumeRow volume, @Nullable DmTargetStatus status) {
    var health =
        volume.isThinPool()
            ? LvmHealthEvaluator.ofPool(volume, status)
            : LvmHealthEvaluator.ofVolume(volume, status);
    return new UsageSample(volume.uuid(), data(volume, status), metadata(volume, status), health);
  }

  /// A pool's data, a thin volume's mapped bytes or a classic snapshot's store; null for other
  /// volumes, or if unknown.
  static @Nullable SpaceUsage data(LogicalVolumeRow volume, @Nullable DmTargetStatus status) {
    return switch (status) {
      case DmTargetStatus.ThinPool pool when chunkBytes(volume) > 0 ->
          usage(pool.dataChunks() * chunkBytes(volume), pool.dataUsedChunks() * chunkBytes(volume));
      case DmTargetStatus.Thin thin -> usage(volume.sizeBytes(), thin.mappedBytes());
      case DmTargetStatus.Snapshot snapshot -> usage(snapshot.storeBytes(), snapshot.usedBytes());
      case DmTargetStatus.InvalidSnapshot _ -> usage(volume.sizeBytes(), volume.sizeBytes());
      case null, default -> fromPercent(volume.sizeBytes(), volume.dataPercent());
    };
  }

  /// A pool's metadata; null for other volumes, or if unknown.
  static @Nullable SpaceUsage metadata(LogicalVolumeRow volume, @Nullable DmTargetStatus status) {
    if (status instanceof DmTargetStatus.ThinPool pool) {
      return usage(
          pool.metadataBlocks() * DmTargetStatus.ThinPool.METADATA_BLOCK_BYTES,
          pool.metadataUsedBlocks() * DmTargetStatus.ThinPool.METADATA_BLOCK_BYTES);
    }
    return volume.metadataBytes() == 0
        ? null
        : fromPercent(volume.metadataBytes(), volume.metadataPercent());
  }

  public static long chunkBytes(LogicalVolumeRow pool) {
    return pool.segments().isEmpty() ? 0 : pool.segments().getFirst().chunkBytes();
  }

  private static @Nullable SpaceUsage fromPercent(long sizeBytes, OptionalDouble percent) {
    return percent.isPresent()
        ? usage(sizeBytes, (long) Math.ceil(sizeBytes * percent.getAsDouble() / 100))
        : null;
  }

  /// A snapshot store can report more than 100 % before the kernel invalidates it.
  private static SpaceUsage usage(long sizeBytes, long usedBytes) {
    return new SpaceUsage(sizeBytes, Math.clamp(usedBytes, 0, sizeBytes));
  }
}
