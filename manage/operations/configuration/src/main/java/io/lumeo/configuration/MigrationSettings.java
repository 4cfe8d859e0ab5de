package io.lumeo.configuration;

/// Marks a policy as a migration: its one volume is to move to where its copies go.
///
/// @param volume its uuid, as its name changes when the migration is finished
/// @param name what it is to be called there
public record MigrationSettings(String volume, String name) {
  static final Section<MigrationSettings> SECTION =
      Section.of(MigrationSettings.class, "migration", "A volume that moves to another pool")
          .required("volume", Scalars.PROSE, "the uuid of the volume that moves")
          .required("name", Scalars.PROSE, "what it is to be called there");

  /// Checks the policy of a migration.
  static void check(Values policy) {
    if (policy.has("migration")
        && (policy.list("volumes", Selector.class).size() != 1
            || policy.list("copies", Values.class).size() != 1)) {
      policy.mistake("migration", "needs one entry under volumes and one under copies");
    }
  }
}
