package io.lumeo.configuration.settings;

import io.lumeo.configuration.syntax.ConfigScalarTypes;
import io.lumeo.configuration.syntax.ConfigSection;
import io.lumeo.configuration.syntax.ConfigValues;
import io.lumeo.policies.SizeOrPercent;
import java.util.List;
import java.util.Optional;

/// The kind, store size and limits of a policy's snapshots.
///
/// @param storeMaximum the maximum store size, in bytes or as a percentage of the origin
public record SnapshotSettings(
    Kind kind,
    Optional<SizeOrPercent> store,
    Optional<SizeOrPercent> storeMaximum,
    int perOrigin,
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
              "the size of a classic snapshot's copy-on-write space (default: based on the"
                  + " measured change rate)")
          .optional(
              "storeMaximum",
              ConfigScalarTypes.AMOUNT,
              "the maximum copy-on-write space of a classic snapshot")
          .withDefault(
              "perOrigin",
              ConfigScalarTypes.integer(1, 64),
              "2",
              "the maximum number of classic snapshots per volume; each one slows writes")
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
