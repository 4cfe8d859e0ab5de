package io.lumeo.configuration.settings;

import io.lumeo.configuration.syntax.ConfigScalarTypes;
import io.lumeo.configuration.syntax.ConfigSection;
import io.lumeo.configuration.syntax.ConfigValues;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;

/// The settings that make a policy a migration of its single volume to its replication destination.
///
/// @param volume the volume's uuid, since its name changes when the migration finishes
/// @param name the volume's name at the destination
/// @param host the destination, if it is not a configured host; used only by the migration
/// @param address the destination as given on the command line
public record MigrationSettings(
    String volume, String name, Optional<HostSettings> host, Optional<String> address) {
  static final ConfigSection<MigrationSettings> SECTION =
      ConfigSection.of(
              MigrationSettings.class, "migration", "The migration of a volume to another pool")
          .required("volume", ConfigScalarTypes.TEXT, "the uuid of the volume to migrate")
          .required("name", ConfigScalarTypes.TEXT, "the volume's name at the destination")
          .optional(
              "host",
              HostSettings.SHAPE,
              "the destination host, if it is not listed under 'hosts'; used only by the"
                  + " migration")
          .optional(
              "address", ConfigScalarTypes.TEXT, "the destination as given on the command line");

  /// Returns the YAML keys and values.
  public Map<String, Object> keys() {
    var keys = new LinkedHashMap<String, Object>();
    keys.put("volume", volume);
    keys.put("name", name);
    host.ifPresent(own -> keys.put("host", own.keys()));
    address.ifPresent(text -> keys.put("address", text));
    return keys;
  }

  /// Checks the policy of a migration.
  static void check(ConfigValues policy) {
    if (policy.has("migration")
        && (policy.list("volumes", VolumeSelector.class).size() != 1
            || policy.list("copies", ConfigValues.class).size() != 1)) {
      policy.addError("migration", "needs one entry under 'volumes' and one under 'copies'");
    }
  }
}
