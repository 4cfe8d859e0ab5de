package io.lumeo.storage;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_NULL;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.lumeo.common.json.JsonSchema;
import io.lumeo.storage.content.ChecksumStatus;
import io.lumeo.storage.health.HealthStatus;
import io.lumeo.storage.property.PropertySchemas.PoolPropertyValues;
import io.lumeo.storage.property.PropertyValues;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import org.jspecify.annotations.Nullable;

/// A thin pool or volume group.
///
/// @param uuid its permanent identity; names may change
/// @param traits its fixed characteristics, as its driver declares them
/// @param parent the UUID of the pool that provides its space (a thin pool's volume group), or null
/// @param data its size and allocated space as its system reports them; people see [PoolSpace]
/// @param metadata metadata usage, or null if it has no metadata space
/// @param unitBytes the allocation unit: an extent, a chunk or a data block
/// @param sequence increases with every metadata change; a plan is valid only for the sequence at
///   which it was created
/// @param autoExtend the system's own auto-extend rule, or null
/// @param layout the layout of its data in its volume group
/// @param properties the values that its system reports, including defaults
/// @param usable the space in bytes of client data if `data` includes replicas and reserves;
///   otherwise null
/// @param dataFile the file that stores its data, or null if that is not a file
/// @param metadataFile the same for its metadata
/// @param ioErrors null if the system does not count them
/// @param checksums null unless Lumeo itself verifies the reads of its data
@RecordBuilder
public record Pool(
    String uuid,
    String name,
    PoolTraits traits,
    @Nullable String parent,
    SpaceUsage data,
    @Nullable SpaceUsage metadata,
    long unitBytes,
    long sequence,
    @Nullable AutoExtendRule autoExtend,
    SortedSet<String> tags,
    HealthStatus health,
    Set<StorageCapability> capabilities,
    RaidLayout layout,
    @JsonSchema(PoolPropertyValues.class) PropertyValues properties,
    @Nullable ReplicatedSpace usable,
    @Nullable BackingFile dataFile,
    @Nullable BackingFile metadataFile,
    @JsonInclude(NON_NULL) @Nullable IoErrors ioErrors,
    @JsonInclude(NON_NULL) @Nullable ChecksumStatus checksums)
    implements PoolRecordBuilder.With {

  /// The failed operations on the disks under a pool, since they were last cleared.
  ///
  /// @param last the message of the latest; empty if there is none
  public record IoErrors(long reads, long writes, long flushes, String last) {
    public boolean isEmpty() {
      return reads + writes + flushes == 0;
    }

    /// Summarizes the errors in one line.
    public String describe() {
      return "the disk has had %d read, %d write and %d flush errors (last: %s)"
          .formatted(reads, writes, flushes, last);
    }
  }

  /// A linear pool without properties.
  public Pool(
      String uuid,
      String name,
      PoolTraits traits,
      @Nullable String parent,
      SpaceUsage data,
      @Nullable SpaceUsage metadata,
      long unitBytes,
      long sequence,
      @Nullable AutoExtendRule autoExtend,
      SortedSet<String> tags,
      HealthStatus health,
      Set<StorageCapability> capabilities) {
    this(
        uuid,
        name,
        traits,
        parent,
        data,
        metadata,
        unitBytes,
        sequence,
        autoExtend,
        tags,
        health,
        capabilities,
        RaidLayout.LINEAR,
        PropertyValues.NONE,
        null,
        null,
        null,
        null,
        null);
  }

  /// A pool's auto-extend rule.
  ///
  /// @param thresholdPercent the usage that triggers an extension, 50 to 99
  /// @param stepPercent the increment, relative to the pool's size
  /// @param monitored whether the system monitors the pool; otherwise the rule has no effect
  /// @param maximumBytes the size limit, or null
  public record AutoExtendRule(
      int thresholdPercent, int stepPercent, boolean monitored, @Nullable Long maximumBytes) {}

  /// The client data that the pool can really hold, and the part that is used or reserved. It is
  /// less than [#data] if that counts replicas or the disk under a sparse file lacks the space, and
  /// more if the pool extends that file by itself. Everything that shows free space uses this.
  public SpaceUsage dataCapacity() {
    return usable == null ? rawDataCapacity() : usable.capacity();
  }

  /// Like [#dataCapacity], but a cluster's values count every replica. Everything that deletes data
  /// for lack of space uses this, because a cluster's capacity drops when a datanode merely misses
  /// a heartbeat or enters maintenance.
  public SpaceUsage rawDataCapacity() {
    return dataFile == null ? data : dataFile.capacity(data);
  }

  /// Like [#dataCapacity], for the metadata; null if the pool has none.
  public @Nullable SpaceUsage metadataCapacity() {
    return metadata == null || metadataFile == null ? metadata : metadataFile.capacity(metadata);
  }

  /// The current data size in bytes of client data.
  public long dataSizeBytes() {
    return usable == null ? data.sizeBytes() : usable.sizeBytes();
  }

  /// The part of the current data size that can still be written; raw if [#data] is.
  public long dataFreeBytes() {
    return dataFile == null
        ? data.freeBytes()
        : Math.min(data.freeBytes(), dataCapacity().freeBytes());
  }

  /// The data file, if its disk will be full before the pool is. An extension then adds no space.
  public Optional<BackingFile> diskLimitedFile() {
    return Optional.ofNullable(dataFile).filter(file -> file.isLimitedByDisk(data));
  }

  /// The fullest disk on which the pool needs more space. That of the metadata always counts,
  /// because the volumes' names are stored beside it.
  public Optional<DiskUsage> fullestDisk() {
    var disks = new ArrayList<DiskUsage>();
    diskLimitedFile().ifPresent(file -> disks.add(new DiskUsage(file, file.diskUsedRatio(data))));
    if (metadataFile != null && metadata != null) {
      disks.add(new DiskUsage(metadataFile, metadataFile.diskUsedRatio(metadata)));
    }
    return disks.stream().max(Comparator.comparingDouble(DiskUsage::ratio));
  }

  /// How full the disk under one of a pool's files is, 0 to 1.
  public record DiskUsage(BackingFile file, double ratio) {}

  /// Whether its volumes take space when they are written, not when they are created.
  public boolean isThin() {
    return traits.thin();
  }

  /// Whether it only reports another pool's usage. Alerts and extensions then apply to that pool.
  public boolean sharesAllSpace() {
    return traits.sharing() == PoolTraits.SpaceSharing.ALL_SPACE;
  }

  public boolean supports(StorageCapability capability) {
    return capabilities.contains(capability);
  }

  /// Whether the pool can return damaged data without an error, as LVM does.
  public boolean lacksChecksums() {
    return supports(StorageCapability.SCRUB) && !supports(StorageCapability.REPAIR_DATA);
  }
}
