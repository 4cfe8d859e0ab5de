package io.lumeo.policies;

import io.lumeo.storage.Pool;
import io.lumeo.storage.SpaceUsage;
import io.lumeo.storage.health.HealthStatus;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The inputs of an auto-extend decision for one object.
///
/// @param name the display name: `vg0/pool0 metadata`
/// @param sizeBytes the size of the object, not of a file system on it
/// @param usage the usage; for a file system, as it reports it
/// @param limitBytes the inherent size limit (a snapshot store's largest useful size, LVM's 15.81
///   GiB of metadata), or null
/// @param backingSpace the space available for extension
/// @param lastGrownAt the time of the last extension, or null
/// @param fillBytesPerHour the recent fill rate, at least 0, or null if unknown
/// @param timeToFull the forecast's P10, or null if there is none
/// @param autoExtend the system's own auto-extend settings, or null
/// @param obstacle why the system would reject an extension now, or null
@RecordBuilder
public record AutoExtendInputs(
    AutoExtendTargetKind target,
    String name,
    long sizeBytes,
    SpaceUsage usage,
    @Nullable Long limitBytes,
    BackingSpace backingSpace,
    @Nullable Instant lastGrownAt,
    @Nullable Long fillBytesPerHour,
    @Nullable Duration timeToFull,
    Pool.@Nullable AutoExtendRule autoExtend,
    HealthStatus health,
    @Nullable String obstacle)
    implements AutoExtendInputsRecordBuilder.With {

  /// The space behind an object: a volume group, or the file system that holds a pool's file.
  ///
  /// @param sizeBytes the total size
  /// @param freeBytes the allocatable space
  /// @param unitBytes the allocation unit, at least 1
  /// @param copies the number of copies of each byte: 2 on a mirror
  /// @param spareMetadataBytes the size of the existing metadata spare
  /// @param spareDevices the devices that may be added when space runs out, in order
  public record BackingSpace(
      long sizeBytes,
      long freeBytes,
      long unitBytes,
      int copies,
      long spareMetadataBytes,
      List<SpareDevice> spareDevices) {

    public BackingSpace {
      spareDevices = List.copyOf(spareDevices);
    }
  }

  /// An unused device and its size.
  public record SpareDevice(String path, long sizeBytes) {}
}
