package io.lumeo.storage;

import io.lumeo.storage.health.PoolRemedies;
import io.lumeo.storage.naming.SnapshotNames;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// The fixed properties of a pool, declared by its driver. Code above the drivers asks for these
/// and for [capabilities][Capability], so a new kind of pool needs no change there.
///
/// @param term what the system calls such a pool, for display only: `volume group`
/// @param thin whether volumes take space when they are written, so that the pool can be
///   over-provisioned and fill up by itself; otherwise they take all of it when they are created
/// @param foreignVolumes whether other tools create volumes here too
/// @param metadataLimitBytes the largest size of its metadata, or null if there is no known limit
/// @param hiddenMetadataReserve whether its metadata can run out while some still shows as free
/// @param snapshotLimits null if the system takes snapshots however full the pool is
/// @param volumeOptions what its new volumes take besides a name and a size
/// @param dataPool the uuid of the pool whose space its new volumes take; null if they take its own
/// @param sharing what it has in common with other pools of its system, apart from a parent
public record PoolTraits(
    String term,
    boolean thin,
    boolean foreignVolumes,
    @Nullable Long metadataLimitBytes,
    boolean hiddenMetadataReserve,
    @Nullable SnapshotLimits snapshotLimits,
    SnapshotNames snapshotNames,
    PoolRemedies remedies,
    List<VolumeOption> volumeOptions,
    @Nullable String dataPool,
    Sharing sharing) {
  /// What a sum over the pools of a system must count only once.
  public enum Sharing {
    /// Its space is its own.
    NOTHING,
    /// What it holds is its own; what is free in it is also free in the others that say so.
    FREE_SPACE,
    /// It is a part of another pool, whose figures it repeats.
    ALL_SPACE
  }

  /// Those of a pool with a space of its own, whose volumes take no options.
  public PoolTraits(
      String term,
      boolean thin,
      boolean foreignVolumes,
      @Nullable Long metadataLimitBytes,
      boolean hiddenMetadataReserve,
      @Nullable SnapshotLimits snapshotLimits,
      SnapshotNames snapshotNames,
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
        Sharing.NOTHING);
  }

  /// The system refuses snapshots while the pool's data or metadata are over its self-extension
  /// threshold, or while too little metadata is free: the smaller of two amounts.
  ///
  /// @param enforcer who refuses, for messages: `LVM`
  public record SnapshotLimits(String enforcer, long metadataFreeBytes, int metadataFreePercent) {}

  /// How many bytes of the pool each byte of this volume takes.
  public int replicasOf(Volume volume) {
    return replicasOption().isPresent() ? volume.layout().copies() : 1;
  }

  /// The same for a new volume with these options. A value that is no choice counts as the default:
  /// the driver refuses it.
  public int replicasOfNew(Map<String, String> options) {
    return replicasOption()
        .map(it -> it.choices().contains(it.in(options)) ? it.in(options) : it.defaultValue())
        .map(Integer::parseInt)
        .orElse(1);
  }

  private Optional<VolumeOption> replicasOption() {
    return volumeOptions.stream().filter(it -> it.name().equals(VolumeOption.REPLICAS)).findFirst();
  }

  /// The term as one word, for JSON and tables: `volume-group`. For display only.
  public String label() {
    return term.toLowerCase(Locale.ROOT).replace(' ', '-');
  }
}
