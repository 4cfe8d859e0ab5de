package io.lumeo.configuration.settings;

import io.lumeo.configuration.syntax.Scalars;
import io.lumeo.configuration.syntax.Section;
import io.lumeo.configuration.syntax.Values;
import io.lumeo.policies.Amount;
import java.util.List;
import java.util.Optional;

/// The kind, store size and limits of a policy's snapshots.
///
/// @param storeMaximum the maximum store size, in bytes or as a percentage of the origin
public record SnapshotSettings(
    Kind kind,
    Optional<Amount> store,
    Optional<Amount> storeMaximum,
    int perOrigin,
    boolean active,
    boolean readOnly) {
  static final Section<SnapshotSettings> SECTION =
      Section.of(SnapshotSettings.class, "snapshot", "Snapshot options")
          .defaulting(
              "kind",
              Scalars.oneOf(Kind.class),
              "auto",
              "thin, classic, or auto to choose by volume type")
          .optional(
              "store",
              Scalars.AMOUNT,
              "the size of a classic snapshot's store (default: based on the measured"
                  + " change rate)")
          .optional("storeMaximum", Scalars.AMOUNT, "the maximum store size")
          .defaulting(
              "perOrigin",
              Scalars.whole(1, 64),
              "2",
              "the maximum number of classic snapshots per volume; each one slows writes")
          .defaulting("active", Scalars.TRUTH, "false", "whether to activate the snapshot on creation")
          .defaulting("readOnly", Scalars.TRUTH, "true", "whether the snapshot is read-only")
          .checked(SnapshotSettings::checkStore);

  /// Which kind of snapshot.
  public enum Kind {
    /// Thin of thin volumes, classic of others.
    AUTO,
    THIN,
    CLASSIC
  }

  private static void checkStore(Values values) {
    if (values.is("kind", Kind.THIN)) {
      values.forbid(
          List.of("store", "storeMaximum"),
          "a thin snapshot has no store; remove the key or set kind to classic");
    }
    var store = values.find("store", Amount.class).orElse(null);
    var maximum = values.find("storeMaximum", Amount.class).orElse(null);
    // A size and a share cannot be compared.
    if (store != null
        && maximum != null
        && store.getClass() == maximum.getClass()
        && store.of(100) > maximum.of(100)) {
      values.mistake("storeMaximum", "must not be less than 'store'");
    }
  }
}
