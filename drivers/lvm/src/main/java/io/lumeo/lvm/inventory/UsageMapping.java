package io.lumeo.lvm.inventory;

import io.lumeo.lvm.health.Diagnosis;
import io.lumeo.lvm.report.TargetStatus;
import io.lumeo.lvm.report.VolumeRow;
import io.lumeo.storage.SpaceUsage;
import io.lumeo.storage.UsageSample;
import java.util.OptionalDouble;
import org.jspecify.annotations.Nullable;

/// Computes a volume's usage: exactly from kernel status, else from LVM's percentages, which have
/// two decimals.
public final class UsageMapping {
  private UsageMapping() {}

  static UsageSample sample(VolumeRow volume, @Nullable TargetStatus status) {
    var health =
        volume.isThinPool() ? Diagnosis.ofPool(volume, status) : Diagnosis.ofVolume(volume, status);
    return new UsageSample(volume.uuid(), data(volume, status), metadata(volume, status), health);
  }

  /// A pool's data, a thin volume's mapped bytes or a classic snapshot's store; null for other
  /// volumes, or if unknown.
  static @Nullable SpaceUsage data(VolumeRow volume, @Nullable TargetStatus status) {
    return switch (status) {
      case TargetStatus.ThinPool pool when chunkBytes(volume) > 0 ->
          usage(pool.dataChunks() * chunkBytes(volume), pool.dataUsedChunks() * chunkBytes(volume));
      case TargetStatus.Thin thin -> usage(volume.sizeBytes(), thin.mappedBytes());
      case TargetStatus.Snapshot snapshot -> usage(snapshot.storeBytes(), snapshot.usedBytes());
      case TargetStatus.InvalidSnapshot _ -> usage(volume.sizeBytes(), volume.sizeBytes());
      case null, default -> share(volume.sizeBytes(), volume.dataPercent());
    };
  }

  /// A pool's metadata; null for other volumes, or if unknown.
  static @Nullable SpaceUsage metadata(VolumeRow volume, @Nullable TargetStatus status) {
    if (status instanceof TargetStatus.ThinPool pool) {
      return usage(
          pool.metadataBlocks() * TargetStatus.ThinPool.METADATA_BLOCK_BYTES,
          pool.metadataUsedBlocks() * TargetStatus.ThinPool.METADATA_BLOCK_BYTES);
    }
    return volume.metadataBytes() == 0
        ? null
        : share(volume.metadataBytes(), volume.metadataPercent());
  }

  public static long chunkBytes(VolumeRow pool) {
    return pool.segments().isEmpty() ? 0 : pool.segments().getFirst().chunkBytes();
  }

  private static @Nullable SpaceUsage share(long sizeBytes, OptionalDouble percent) {
    return percent.isPresent()
        ? usage(sizeBytes, (long) Math.ceil(sizeBytes * percent.getAsDouble() / 100))
        : null;
  }

  /// A snapshot store can report more than 100 % before the kernel invalidates it.
  private static SpaceUsage usage(long sizeBytes, long usedBytes) {
    return new SpaceUsage(sizeBytes, Math.clamp(usedBytes, 0, sizeBytes));
  }
}
