package io.lumeo.configuration.settings;

import io.lumeo.configuration.syntax.ConfigParseContext;
import io.lumeo.configuration.syntax.ConfigScalarTypes;
import io.lumeo.configuration.syntax.ConfigSection;
import io.lumeo.configuration.syntax.ConfigValues;
import io.lumeo.policies.RetentionPolicy;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Duration;
import java.time.ZoneId;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;

/// The settings for backing up a policy's snapshots to a restic repository.
///
/// @param id marks the backups, and holds the snapshots that wait for one: `databases.to.offsite`
/// @param repository its own, or the named repository with its name
/// @param schedule empty to back up each snapshot as soon as it exists
/// @param retention in the repository, whose time zone also applies to the schedules
/// @param verifyParts the number of verifications that together read all data
@RecordBuilder
public record BackupSettings(
    String id,
    String name,
    RepositorySettings repository,
    Optional<String> schedule,
    RetentionPolicy retention,
    Duration maximumAge,
    Optional<Duration> lockFor,
    LockMode lockMode,
    String verifySchedule,
    int verifyParts,
    String pruneSchedule,
    Optional<DrillSettings> drill)
    implements BackupSettingsRecordBuilder.With {
  private static final String TO = ".to.";
  private static final String BASE = ".base";
  private static final int MAX_HOLD_LENGTH = 63;

  /// The mode of S3 Object Lock.
  public enum LockMode {
    GOVERNANCE,
    COMPLIANCE
  }

  /// The settings of scheduled test restores.
  ///
  /// @param to the host to restore to; empty for the one that has the volume
  /// @param pool empty for that host's only thin pool
  public record DrillSettings(String schedule, Optional<String> to, Optional<String> pool) {
    static final ConfigSection<DrillSettings> SECTION =
        ConfigSection.of(
                DrillSettings.class, "drill", "Scheduled test restores into a temporary volume")
            .required(
                "schedule",
                ConfigScalarTypes.SCHEDULE,
                "when to restore the latest backup of the next volume")
            .optional(
                "to",
                ConfigScalarTypes.reference(ConfigParseContext.Namespace.HOST),
                "the system to restore to (default: the volume's system)")
            .optional(
                "pool",
                SnapshotCopySettings.THIN_POOL,
                "the thin pool to restore to; required only if the system has several");
  }

  /// Yields the unbound values, because the id and the time zone depend on the policy.
  static final ConfigSection<ConfigValues> SECTION =
      RepositorySettings.withAccessKeys(
              new ConfigSection<ConfigValues>(
                      "backups",
                      "Backups of a policy's snapshots in a restic repository",
                      values -> values)
                  .required(
                      "name",
                      RepositorySettings.NAME,
                      "a name from 'repositories', or any name if 'repository' is set; it marks these backups, so never change it")
                  .optional(
                      "repository",
                      RepositorySettings.ADDRESS,
                      "the address of an existing repository that has no name"))
          .computed("address", values -> values.find("repository", String.class).orElse(""))
          .withCheck(BackupSettings::checkReference)
          .optional(
              "schedule",
              ConfigScalarTypes.SCHEDULE,
              "when to back up the snapshots taken so far (default: after each snapshot)")
          .section(
              "retention",
              RetentionConfigSection.SECTION,
              RetentionConfigSection.DEFAULTS,
              "the retention rules")
          .withDefault(
              "maximumAge",
              ConfigScalarTypes.duration("10m", "3650d"),
              "2d",
              "raise an alert when a volume's last good backup is older than this")
          .optional(
              "lockFor",
              ConfigScalarTypes.duration("1m", "3650d"),
              "protect each backup for this long with S3 Object Lock")
          .withDefault(
              "lockMode",
              ConfigScalarTypes.oneOf(LockMode.class),
              "compliance",
              "the mode of Object Lock")
          .withDefault(
              "verifySchedule",
              ConfigScalarTypes.SCHEDULE,
              "H H * * *",
              "when to verify the backups")
          .withDefault(
              "verifyParts",
              ConfigScalarTypes.integer(1, 1000),
              "30",
              "the number of verifications that together read all data")
          .withDefault(
              "pruneSchedule",
              ConfigScalarTypes.SCHEDULE,
              "H H * * H",
              "when to free the data of expired backups")
          .optional("drill", DrillSettings.SECTION, "scheduled test restores");

  /// The hold on the last snapshot that was backed up, from which the next backup starts.
  public String baseHold() {
    return id + BASE;
  }

  /// Whether a hold belongs to backups of a policy, in this or an earlier configuration.
  public static boolean isOf(String policy, String hold) {
    return hold.startsWith(policy + TO);
  }

  /// The repository's name in the [#id] of a policy's backups; empty for any other text.
  public static Optional<String> nameIn(String policy, String id) {
    return isOf(policy, id) ? Optional.of(id.substring((policy + TO).length())) : Optional.empty();
  }

  /// Fills in the repository, if these settings only name one.
  public BackupSettings resolve(List<RepositorySettings> repositories) {
    return repositories.stream()
        .filter(named -> repository.address().isEmpty() && named.name().equals(name))
        .findFirst()
        .map(named -> withRepository(named))
        .orElse(this);
  }

  private static void checkReference(ConfigValues values) {
    if (!values.has("repository")) {
      values.forbid(
          RepositorySettings.ACCESS_KEYS,
          "requires the key 'repository'; for a named repository, set it under 'repositories'");
      values.refer(ConfigParseContext.Namespace.REPOSITORY, "name");
    }
  }

  /// The backups of a valid policy.
  static List<BackupSettings> of(ConfigValues policy) {
    return policy.list("backups", ConfigValues.class).stream()
        .map(backups -> of(policy, backups))
        .toList();
  }

  private static BackupSettings of(ConfigValues policy, ConfigValues values) {
    var name = values.get("name", String.class);
    var id = policy.get("id", String.class) + TO + name;
    return new BackupSettings(
        id,
        name,
        values.bind(RepositorySettings.class),
        values.find("schedule", String.class),
        RetentionConfigSection.of(
            values.get("retention", ConfigValues.class), id, policy.get("zone", ZoneId.class)),
        values.get("maximumAge", Duration.class),
        values.find("lockFor", Duration.class),
        values.get("lockMode", LockMode.class),
        values.get("verifySchedule", String.class),
        values.get("verifyParts", Integer.class),
        values.get("pruneSchedule", String.class),
        values.find("drill", DrillSettings.class));
  }

  /// Checks the backups of a policy.
  static void check(ConfigValues policy) {
    var names = new HashSet<String>();
    for (var values : policy.list("backups", ConfigValues.class)) {
      var name = values.get("name", String.class);
      if (!names.add(name)) {
        values.addError("name", "duplicate name '%s'".formatted(name));
      }
      if ((policy.find("id", String.class).orElse("") + TO + name + BASE).length()
          > MAX_HOLD_LENGTH) {
        values.addError("name", "is too long together with the policy's id; use a shorter name");
      }

      if (values.has("lockFor")
          && values
              .find("repository", String.class)
              .filter(address -> !address.startsWith("s3:"))
              .isPresent()) {
        values.addError("lockFor", "only an S3 bucket supports Object Lock; remove this key");
      }
      if (policy
          .find("snapshot", SnapshotSettings.class)
          .filter(snapshot -> !snapshot.readOnly())
          .isPresent()) {
        values.addError("only read-only snapshots can be backed up; remove 'readOnly: false'");
      }
    }
  }
}
