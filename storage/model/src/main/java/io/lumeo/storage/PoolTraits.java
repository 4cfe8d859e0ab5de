package io.lumeo.storage;

import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;
import io.lumeo.storage.health.PoolRemedies;
import io.lumeo.storage.naming.SnapshotNamingRules;
import io.lumeo.storage.property.Property;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/// The fixed characteristics of a pool, declared by its driver. Code above the drivers depends only
/// on these and on [capabilities][StorageCapability], so a new kind of pool needs no change there.
///
/// @param term the system's term for such a pool, for display only: `volume group`
/// @param thin whether space is allocated on write, so that the pool can be over-provisioned and
///   fill up; otherwise it is allocated when a volume is created
/// @param foreignVolumes whether other tools also create volumes here
/// @param metadataLimitBytes the maximum metadata size, or null if there is no known limit
/// @param hiddenMetadataReserve whether its metadata can run out while some still shows as free
/// @param snapshotLimits null if snapshots are allowed regardless of usage
/// @param properties those that can be set for the pool and its volumes
/// @param dataPool the UUID of the pool that stores its new volumes' data; null for this pool
/// @param sharing the space that it shares with other pools of its system, apart from a parent
public record PoolTraits(
    String term,
    boolean thin,
    boolean foreignVolumes,
    @Nullable Long metadataLimitBytes,
    boolean hiddenMetadataReserve,
    @Nullable SnapshotLimits snapshotLimits,
    SnapshotNamingRules snapshotNames,
    PoolRemedies remedies,
    @JsonSetter(contentNulls = Nulls.SKIP) List<Property<?>> properties,
    @Nullable String dataPool,
    SpaceSharing sharing) {
  /// The space that pools share, which a system-wide total must count only once.
  public enum SpaceSharing {
    /// The pool shares no space.
    NOTHING,
    /// The pool shares its free space with the other pools of this kind.
    FREE_SPACE,
    /// The pool is part of another pool and reports that pool's usage.
    ALL_SPACE
  }

  /// The traits of a pool without shared space or properties.
  public PoolTraits(
      String term,
      boolean thin,
      boolean foreignVolumes,
      @Nullable Long metadataLimitBytes,
      boolean hiddenMetadataReserve,
      @Nullable SnapshotLimits snapshotLimits,
      SnapshotNamingRules snapshotNames,
      PoolRemedies remedies) {
    this(
        term,
        thin,
        foreignVolumes,
        metadataLimitBytes,
        hiddenMetadataReserve,
        snapshotLimits,
        snapshotNames,
        remedies,
        List.of(),
        null,
        SpaceSharing.NOTHING);
  }

  /// The usage limits for snapshots. The system rejects snapshots while data or metadata usage
  /// exceeds the auto-extend threshold, or while free metadata is below the smaller of the two
  /// amounts.
  ///
  /// @param enforcer the component that enforces the limits, for messages: `LVM`
  public record SnapshotLimits(String enforcer, long metadataFreeBytes, int metadataFreePercent) {}

  /// Whether a property can be set for the pool or its volumes.
  public boolean supports(Property<?> property) {
    return properties.contains(property);
  }

  /// The term as one word, for JSON and tables: `volume-group`. For display only.
  public String label() {
    return term.toLowerCase(Locale.ROOT).replace(' ', '-');
  }
}
