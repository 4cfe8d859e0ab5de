package io.lumeo.configuration.settings;

import io.lumeo.configuration.syntax.Scalars;
import io.lumeo.configuration.syntax.Section;
import io.lumeo.configuration.syntax.Values;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;

/// Marks a policy as a migration: its one volume is to move to where its copies go.
///
/// @param volume its uuid, as its name changes when the migration is finished
/// @param name what it is to be called there
/// @param host where it goes, if that is not under `hosts`. Nothing but the migration acts on it
/// @param address how commands name that host
public record MigrationSettings(
    String volume, String name, Optional<HostSettings> host, Optional<String> address) {
  static final Section<MigrationSettings> SECTION =
      Section.of(MigrationSettings.class, "migration", "A volume that moves to another pool")
          .required("volume", Scalars.PROSE, "the uuid of the volume that moves")
          .required("name", Scalars.PROSE, "what it is to be called there")
          .optional(
              "host",
              HostSettings.SHAPE,
              "where it goes, if that is not under hosts; nothing but the migration acts on it")
          .optional("address", Scalars.PROSE, "how commands name that host");

  /// As they are written.
  public Map<String, Object> keys() {
    var keys = new LinkedHashMap<String, Object>();
    keys.put("volume", volume);
    keys.put("name", name);
    host.ifPresent(own -> keys.put("host", own.keys()));
    address.ifPresent(text -> keys.put("address", text));
    return keys;
  }

  /// Checks the policy of a migration.
  static void check(Values policy) {
    if (policy.has("migration")
        && (policy.list("volumes", Selector.class).size() != 1
            || policy.list("copies", Values.class).size() != 1)) {
      policy.mistake("migration", "needs one entry under volumes and one under copies");
    }
  }
}
