package io.lumeo.configuration.settings;

import io.lumeo.alerts.channel.SecretSource;
import io.lumeo.configuration.syntax.ConfigListType;
import io.lumeo.configuration.syntax.ConfigParseContext;
import io.lumeo.configuration.syntax.ConfigScalarTypes;
import io.lumeo.configuration.syntax.ConfigSection;
import io.lumeo.configuration.syntax.ConfigValues;
import io.lumeo.policies.MinFreeSpaceRule;
import io.lumeo.policies.RetentionPolicy;
import io.lumeo.policies.SizeOrPercent;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Duration;
import java.time.ZoneId;
import java.util.List;
import java.util.Optional;

/// The settings of a snapshot policy: its volumes, schedule and retention.
///
/// @param id the permanent id that marks its snapshots; changing it orphans them
/// @param overProvisioning the limits for a thin snapshot if the policy sets no minimum free space
/// @param ping a dead man's switch URL, called on each run
@RecordBuilder
public record PolicySettings(
    String id,
    String title,
    boolean enabled,
    List<VolumeSelector> volumes,
    List<VolumeSelector> except,
    boolean together,
    ScheduleSettings timetable,
    RetentionPolicy retention,
    SnapshotSettings snapshot,
    Optional<MinFreeSpaceRule> minimumFree,
    OverProvisioningSettings overProvisioning,
    List<CommandHook> before,
    List<CommandHook> after,
    Optional<DomainSettings> domain,
    Optional<SnapshotVerificationSettings> verification,
    List<SnapshotCopySettings> copies,
    List<BackupSettings> backups,
    Optional<MigrationSettings> migration,
    Optional<SecretSource> ping)
    implements PolicySettingsRecordBuilder.With {
  private static final ConfigSection<MinFreeSpaceRule> MINIMUM_FREE =
      ConfigSection.of(
              MinFreeSpaceRule.class,
              "minimumFree",
              "The free space that a pool needs before a snapshot is created")
          .required(
              "amount",
              ConfigScalarTypes.AMOUNT,
              "the required free space, as a size or a percentage of the pool")
          .withDefault(
              "action",
              ConfigScalarTypes.oneOf(MinFreeSpaceRule.Action.class),
              "refuse",
              "the action when there is less free space")
          .computed("free", values -> values.get("amount", SizeOrPercent.class));

  public static final ConfigSection<PolicySettings> SECTION =
      ConfigSection.of(PolicySettings.class, "policy", "A snapshot policy")
          .required(
              "id",
              ConfigScalarTypes.declaration(
                  ConfigParseContext.Namespace.POLICY, ConfigScalarTypes.ID),
              "the permanent id that marks the policy's snapshots; never change it")
          .withDefault("title", ConfigScalarTypes.TEXT, "", "''", "the display name")
          .withDefault("enabled", ConfigScalarTypes.BOOLEAN, "true", "whether the policy runs")
          .required(
              "volumes",
              ConfigListType.atLeastOne(VolumeSelector.SECTION),
              "volume selectors; a volume must match at least one")
          .list("except", VolumeSelector.SECTION, "selectors of volumes to exclude")
          .withDefault(
              "together",
              ConfigScalarTypes.BOOLEAN,
              "false",
              "whether to snapshot the volumes as one group: all or none")
          .inline("timetable", ScheduleSettings.SECTION)
          .section(
              "retention",
              RetentionConfigSection.SECTION,
              RetentionConfigSection.DEFAULTS,
              "the retention rules")
          .section("snapshot", SnapshotSettings.SECTION, "auto, read-only", "snapshot options")
          .optional(
              "minimumFree",
              MINIMUM_FREE,
              "the free space that a pool needs before a snapshot is created")
          .list(
              "before",
              CommandHook.SECTION,
              "commands to run before the snapshot; if one fails, no snapshot is created")
          .list("after", CommandHook.SECTION, "commands to run after the snapshot, even on failure")
          .optional(
              "domain",
              DomainSettings.SECTION,
              "a libvirt domain to freeze through its guest agent; implies 'together'")
          .optional(
              "verification",
              SnapshotVerificationSettings.SECTION,
              "scheduled checks that snapshots are readable")
          .list("copies", SnapshotCopySettings.SECTION, "replication destinations")
          .list("backups", BackupSettings.SECTION, "backup repositories")
          .optional(
              "migration",
              MigrationSettings.SECTION,
              "marks the policy as a migration; written when a migration starts")
          .secret(
              "ping",
              ConfigScalarTypes.SECRET_URL,
              "a URL that is pinged on each run, so that an external monitor can detect"
                  + " missed runs",
              "a file containing the ping URL")
          .computed("overProvisioning", _ -> OverProvisioningSettings.defaults())
          .computed("together", values -> values.is("together", true) || values.has("domain"))
          .computed("retention", PolicySettings::retentionOf)
          .computed("copies", SnapshotCopySettings::of)
          .computed("backups", BackupSettings::of)
          .withCheck(SnapshotCopySettings::check)
          .withCheck(BackupSettings::check)
          .withCheck(RetentionConfigSection::checkDestinations)
          .withCheck(MigrationSettings::check);

  /// The derived policy of the copies on their host: it selects and creates nothing, but has its
  /// own retention and verification.
  public PolicySettings of(SnapshotCopySettings destination) {
    return new PolicySettings(
        destination.id(),
        "", // the id names the source policy
        enabled,
        List.of(),
        List.of(),
        false,
        timetable,
        destination.retention(),
        snapshot,
        Optional.empty(),
        overProvisioning,
        List.of(),
        List.of(),
        Optional.empty(),
        destination.verification(),
        List.of(),
        List.of(),
        Optional.empty(),
        Optional.empty());
  }

  /// A policy that only applies retention rules to the snapshots that have their ID.
  static PolicySettings retaining(RetentionPolicy rules) {
    return new PolicySettings(
        rules.id(),
        "",
        true,
        List.of(),
        List.of(),
        false,
        new ScheduleSettings("@hourly", rules.zone(), Duration.ZERO, Optional.empty()),
        rules,
        SnapshotSettings.SECTION.defaults(),
        Optional.empty(),
        OverProvisioningSettings.defaults(),
        List.of(),
        List.of(),
        Optional.empty(),
        Optional.empty(),
        List.of(),
        List.of(),
        Optional.empty(),
        Optional.empty());
  }

  /// Returns a copy with the parts that depend on other sections of the configuration.
  public PolicySettings withSharedSettings(
      OverProvisioningSettings overProvisioning, List<BackupSettings> backups) {
    return with().overProvisioning(overProvisioning).backups(backups).build();
  }

  private static RetentionPolicy retentionOf(ConfigValues values) {
    var id = values.get("id", String.class);
    return RetentionConfigSection.of(
        values.get("retention", ConfigValues.class), id, values.get("zone", ZoneId.class));
  }
}
