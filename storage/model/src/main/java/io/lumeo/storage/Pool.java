package io.lumeo.storage;

import io.lumeo.storage.health.Health;
import java.util.Set;
import java.util.SortedSet;
import org.jspecify.annotations.Nullable;

/// A thin pool or volume group.
///
/// @param uuid its permanent identity; names may change
/// @param traits its fixed properties, as its driver declares them
/// @param parent the uuid of the pool that it draws from itself (a thin pool's volume group), or
///   null
/// @param data use of its data space; of a volume group, what is allocated
/// @param metadata use of its metadata space, or null where there is none
/// @param unitBytes the unit that space is given out in: an extent, a chunk, a data block
/// @param sequence grows with every change of the pool's metadata; a plan holds only for the one it
///   was made at
/// @param selfExtension what the system does by itself when the pool fills, or null when nothing
/// @param layout how its data lie in its group
/// @param options how a thin pool treats discards and writes; null for a volume group
/// @param usable the space in bytes of client data, where `data` counts replicas and reserves; else
///   null
public record Pool(
    String uuid,
    String name,
    PoolTraits traits,
    @Nullable String parent,
    Usage data,
    @Nullable Usage metadata,
    long unitBytes,
    long sequence,
    @Nullable SelfExtension selfExtension,
    SortedSet<String> tags,
    Health health,
    Set<Capability> capabilities,
    Layout layout,
    @Nullable Options options,
    @Nullable Usage usable) {

  /// A linear pool without options.
  public Pool(
      String uuid,
      String name,
      PoolTraits traits,
      @Nullable String parent,
      Usage data,
      @Nullable Usage metadata,
      long unitBytes,
      long sequence,
      @Nullable SelfExtension selfExtension,
      SortedSet<String> tags,
      Health health,
      Set<Capability> capabilities) {
    this(
        uuid,
        name,
        traits,
        parent,
        data,
        metadata,
        unitBytes,
        sequence,
        selfExtension,
        tags,
        health,
        capabilities,
        Layout.PLAIN,
        null,
        null);
  }

  /// A pool's autoextend rule.
  ///
  /// @param thresholdPercent the fill at which the system extends, 50 to 99
  /// @param stepPercent by how much of its size
  /// @param watched whether the system is really watching: without it nothing happens
  /// @param maximumBytes where it stops, or null when it does not
  public record SelfExtension(
      int thresholdPercent, int stepPercent, boolean watched, @Nullable Long maximumBytes) {}

  /// The settings of a thin pool. One that its system does not have is null; see
  /// [io.lumeo.storage.plan.Change.SetPoolOptions] for their meaning.
  ///
  /// @param discards `ignore`, `nopassdown` or `passdown`
  /// @param zeroNewBlocks whether a block is zeroed before a volume gets it
  /// @param errorIfNoSpace whether a write that finds the pool full fails at once, and does not
  ///   wait
  public record Options(
      String discards,
      boolean zeroNewBlocks,
      boolean errorIfNoSpace,
      @Nullable Long lowWaterBytes,
      @Nullable Boolean readOnly,
      @Nullable Long noSpaceTimeoutSeconds,
      @Nullable Long autoExtendStepBytes,
      @Nullable Long autoExtendMaximumBytes,
      @Nullable Long commitPeriodSeconds) {

    /// Only the features of dm-thin.
    public Options(String discards, boolean zeroNewBlocks, boolean errorIfNoSpace) {
      this(discards, zeroNewBlocks, errorIfNoSpace, null, null, null, null, null, null);
    }
  }

  /// The space in bytes of client data.
  public Usage usableSpace() {
    return usable == null ? data : usable;
  }

  /// Whether its volumes take space when they are written, not when they are created.
  public boolean isThin() {
    return traits.thin();
  }

  /// Whether it only repeats the figures of another pool. Then it is that one which fills, is
  /// warned of and extended.
  public boolean repeatsAnother() {
    return traits.sharing() == PoolTraits.Sharing.ALL_SPACE;
  }

  public boolean can(Capability capability) {
    return capabilities.contains(capability);
  }
}
