package io.lumeo.configuration.settings;

import io.lumeo.configuration.syntax.Scalars;
import io.lumeo.configuration.syntax.Section;
import io.lumeo.configuration.syntax.Values;
import io.lumeo.policies.Amount;
import java.util.List;
import java.util.Optional;

/// The kind, store size and limits of a policy's snapshots.
///
/// @param storeMaximum what it never exceeds, of the origin or in bytes
public record SnapshotSettings(
    Kind kind,
    Optional<Amount> store,
    Optional<Amount> storeMaximum,
    int perOrigin,
    boolean active,
    boolean readOnly) {
  static final Section<SnapshotSettings> SECTION =
      Section.of(SnapshotSettings.class, "snapshot", "How snapshots are made")
          .defaulting(
              "kind",
              Scalars.oneOf(Kind.class),
              "auto",
              "thin, classic, or whichever the volume allows")
          .optional(
              "store",
              Scalars.AMOUNT,
              "the size of a classic snapshot's store (default: by the change rate seen)")
          .optional("storeMaximum", Scalars.AMOUNT, "what the store never exceeds")
          .defaulting(
              "perOrigin",
              Scalars.whole(1, 64),
              "2",
              "how many classic snapshots a volume may have: each costs every write")
          .defaulting("active", Scalars.TRUTH, "false", "whether it can be read at once")
          .defaulting("readOnly", Scalars.TRUTH, "true", "whether it cannot be written")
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
          "a thin snapshot has no store; remove the key or make the kind classic");
    }
    var store = values.find("store", Amount.class).orElse(null);
    var maximum = values.find("storeMaximum", Amount.class).orElse(null);
    // A size and a share cannot be compared.
    if (store != null
        && maximum != null
        && store.getClass() == maximum.getClass()
        && store.of(100) > maximum.of(100)) {
      values.mistake("storeMaximum", "is less than the store itself");
    }
  }
}
