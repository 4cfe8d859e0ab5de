package io.lumeo.configuration.settings;

import io.lumeo.alerts.channel.SecretSource;
import io.lumeo.configuration.syntax.Listing;
import io.lumeo.configuration.syntax.Reading;
import io.lumeo.configuration.syntax.Scalars;
import io.lumeo.configuration.syntax.Section;
import io.lumeo.configuration.syntax.Values;
import io.lumeo.policies.Amount;
import io.lumeo.policies.MinimumFree;
import io.lumeo.policies.RetentionPolicy;
import java.time.ZoneId;
import java.util.List;
import java.util.Optional;

/// The settings of a snapshot policy: its volumes, schedule and retention.
///
/// @param id the permanent id that marks its snapshots; changing it orphans them
/// @param overProvisioning the limits for a thin snapshot if the policy sets no minimum free space
/// @param ping a dead man's switch URL, called on each run
public record PolicySettings(
    String id,
    String title,
    boolean enabled,
    List<Selector> volumes,
    List<Selector> except,
    boolean together,
    TimetableSettings timetable,
    RetentionPolicy retention,
    SnapshotSettings snapshot,
    Optional<MinimumFree> minimumFree,
    OverProvisioningSettings overProvisioning,
    List<Hook> before,
    List<Hook> after,
    Optional<VerificationSettings> verification,
    List<CopySettings> copies,
    Optional<MigrationSettings> migration,
    Optional<SecretSource> ping) {
  private static final Section<MinimumFree> MINIMUM_FREE =
      Section.of(
              MinimumFree.class,
              "minimumFree",
              "The free space that a pool needs before a snapshot is created")
          .required("amount", Scalars.AMOUNT, "the required free space, as a size or a percentage of the pool")
          .defaulting(
              "action",
              Scalars.oneOf(MinimumFree.Action.class),
              "refuse",
              "the action when there is less free space")
          .computed("free", values -> values.get("amount", Amount.class));

  public static final Section<PolicySettings> SECTION =
      Section.of(PolicySettings.class, "policy", "A snapshot policy")
          .required(
              "id",
              Scalars.naming(Reading.Names.POLICY, Scalars.ID),
              "the permanent id that marks the policy's snapshots; never change it")
          .defaulting("title", Scalars.PROSE, "", "''", "the display name")
          .defaulting("enabled", Scalars.TRUTH, "true", "whether the policy runs")
          .required("volumes", Listing.atLeastOne(Selector.SECTION), "volume selectors; a volume must match at least one")
          .list("except", Selector.SECTION, "selectors of volumes to exclude")
          .defaulting(
              "together",
              Scalars.TRUTH,
              "false",
              "whether to snapshot the volumes as one group: all or none")
          .inline("timetable", TimetableSettings.SECTION)
          .section(
              "retention",
              RetentionKeys.SECTION,
              RetentionKeys.DEFAULTS,
              "the retention rules")
          .section(
              "snapshot", SnapshotSettings.SECTION, "auto, read-only", "snapshot options")
          .optional(
              "minimumFree",
              MINIMUM_FREE,
              "the free space that a pool needs before a snapshot is created")
          .list("before", Hook.SECTION, "commands to run before the snapshot; if one fails, no snapshot is created")
          .list("after", Hook.SECTION, "commands to run after the snapshot, even on failure")
          .optional(
              "verification",
              VerificationSettings.SECTION,
              "scheduled checks that snapshots are readable")
          .list("copies", CopySettings.SECTION, "replication and backup destinations")
          .optional(
              "migration",
              MigrationSettings.SECTION,
              "marks the policy as a migration; written when a migration starts")
          .secret(
              "ping",
              Scalars.SECRET_ADDRESS,
              "a dead man's switch URL, called on each run",
              "a file containing the ping URL")
          .computed("overProvisioning", _ -> OverProvisioningSettings.standard())
          .computed("retention", PolicySettings::retentionOf)
          .computed("copies", CopySettings::of)
          .checked(CopySettings::check)
          .checked(MigrationSettings::check);

  /// The derived policy of the copies on their host: it selects and creates nothing, but has its
  /// own retention and verification.
  public PolicySettings of(CopySettings elsewhere) {
    return new PolicySettings(
        elsewhere.id(),
        "", // the id names the source policy
        enabled,
        List.of(),
        List.of(),
        false,
        timetable,
        elsewhere.retention(),
        snapshot,
        Optional.empty(),
        overProvisioning,
        List.of(),
        List.of(),
        elsewhere.verification(),
        List.of(),
        Optional.empty(),
        Optional.empty());
  }

  private static RetentionPolicy retentionOf(Values values) {
    var id = values.get("id", String.class);
    return RetentionKeys.of(
        values.get("retention", Values.class), id, values.get("zone", ZoneId.class));
  }
}
