package io.lumeo.configuration.settings;

import io.lumeo.configuration.syntax.ConfigScalarTypes;
import io.lumeo.configuration.syntax.ConfigSection;
import io.lumeo.configuration.syntax.ConfigValues;
import io.lumeo.policies.SizeOrPercent;
import io.lumeo.policies.SnapshotCowSize;
import java.util.List;
import java.util.Optional;

/// The kind, store size and limits of a policy's snapshots.
///
/// @param storeMaximum the maximum store size, in bytes or as a percentage of the origin
/// @param perOrigin the most classic snapshots that are kept of a volume; one more exists during a
///   rotation
/// @param onOriginGrowth empty if the user has not chosen
public record SnapshotSettings(
    Kind kind,
    Optional<SizeOrPercent> store,
    Optional<SizeOrPercent> storeMaximum,
    int perOrigin,
    Optional<OriginGrowth> onOriginGrowth,
    boolean active,
    boolean readOnly) {
  static final ConfigSection<SnapshotSettings> SECTION =
      ConfigSection.of(SnapshotSettings.class, "snapshot", "Snapshot options")
          .withDefault(
              "kind",
              ConfigScalarTypes.oneOf(Kind.class),
              "auto",
              "the snapshot type: 'thin', 'classic', or 'auto' to choose by volume type")
          .optional(
              "store",
              ConfigScalarTypes.AMOUNT,
              "the initial size of a classic snapshot's copy-on-write space, which grows as it fills (default: 20% of its origin, and enough for all of it in one snapshot)")
          .optional(
              "storeMaximum",
              ConfigScalarTypes.AMOUNT,
              "the maximum copy-on-write space of a classic snapshot")
          .withDefault(
              "perOrigin",
              ConfigScalarTypes.integer(1, 64),
              "7",
              "the maximum number of classic snapshots to keep of a volume; each one slows writes")
          .optional(
              "onOriginGrowth",
              ConfigScalarTypes.oneOf(OriginGrowth.class),
              "whether to 'delete' or 'keep' a volume's classic snapshots when they prevent its auto-extension; required if it has a growth rule")
          .withDefault(
              "active",
              ConfigScalarTypes.BOOLEAN,
              "false",
              "whether to activate the snapshot on creation")
          .withDefault(
              "readOnly", ConfigScalarTypes.BOOLEAN, "true", "whether the snapshot is read-only")
          .withCheck(SnapshotSettings::checkStore);

  /// Which kind of snapshot.
  public enum Kind {
    /// Thin snapshots for thin volumes, classic snapshots for all others.
    AUTO,
    THIN,
    CLASSIC
  }

  /// What yields when a volume must grow: LVM cannot extend an active origin of classic snapshots.
  public enum OriginGrowth {
    /// The snapshots are deleted, the volume is extended, and a new snapshot is taken.
    DELETE,
    /// The snapshots stay, and the volume is not extended.
    KEEP
  }

  /// Returns the size of a new classic snapshot's store, in bytes.
  ///
  /// @param unitBytes the volume group's allocation unit
  public long initialStoreBytes(long originBytes, long unitBytes) {
    return SnapshotCowSize.initial(
        originBytes,
        store.orElse(new SizeOrPercent.Percent(SnapshotCowSize.DEFAULT_PERCENT)),
        storeMaximum.orElse(null),
        unitBytes);
  }

  /// Whether one classic snapshot of each volume gets a store that cannot overflow. A user who
  /// chooses the size of the stores decides that too.
  public boolean reservesCompleteStore() {
    return store.isEmpty() && storeMaximum.isEmpty();
  }

  private static void checkStore(ConfigValues values) {
    if (values.is("kind", Kind.THIN)) {
      values.forbid(
          List.of("store", "storeMaximum"),
          "a thin snapshot has no store; remove the key or set kind to classic");
    }
    var store = values.find("store", SizeOrPercent.class).orElse(null);
    var maximum = values.find("storeMaximum", SizeOrPercent.class).orElse(null);
    // A size and a share cannot be compared.
    if (store != null
        && maximum != null
        && store.getClass() == maximum.getClass()
        && store.toBytes(100) > maximum.toBytes(100)) {
      values.addError("storeMaximum", "must not be less than 'store'");
    }
  }
}
