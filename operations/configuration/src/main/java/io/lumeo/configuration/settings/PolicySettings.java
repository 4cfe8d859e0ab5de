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
/// @param id what its snapshots belong to: another id is another policy, whose snapshots these are
///   not
/// @param overProvisioning the limits for a thin snapshot if the policy has no minimum of its own
/// @param ping a dead man's switch URL, called at each run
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
              "What must be free in a pool before a snapshot is made in it")
          .required("amount", Scalars.AMOUNT, "what must be free, as a size or a share of the pool")
          .defaulting(
              "action",
              Scalars.oneOf(MinimumFree.Action.class),
              "refuse",
              "what happens when it is not")
          .computed("free", values -> values.get("amount", Amount.class));

  public static final Section<PolicySettings> SECTION =
      Section.of(PolicySettings.class, "policy", "Snapshots of some volumes, by a schedule")
          .required(
              "id",
              Scalars.naming(Reading.Names.POLICY, Scalars.ID),
              "what its snapshots belong to; never change it")
          .defaulting("title", Scalars.PROSE, "", "''", "what people call it")
          .defaulting("enabled", Scalars.TRUTH, "true", "whether it runs")
          .required("volumes", Listing.atLeastOne(Selector.SECTION), "what any of these selects")
          .list("except", Selector.SECTION, "what is not meant after all")
          .defaulting(
              "together",
              Scalars.TRUTH,
              "false",
              "whether the volumes of a run are one group, all of them or none")
          .inline("timetable", TimetableSettings.SECTION)
          .section(
              "retention",
              RetentionKeys.SECTION,
              RetentionKeys.DEFAULTS,
              "which snapshots are kept")
          .section(
              "snapshot", SnapshotSettings.SECTION, "auto, read-only", "how snapshots are made")
          .optional(
              "minimumFree",
              MINIMUM_FREE,
              "what must be free in a pool before a snapshot is made in it")
          .list("before", Hook.SECTION, "commands to run before; if one fails, no snapshot is made")
          .list("after", Hook.SECTION, "commands to run after, whatever happened")
          .optional(
              "verification",
              VerificationSettings.SECTION,
              "how it is proven that snapshots can be read")
          .list("copies", CopySettings.SECTION, "other hosts that are to have the snapshots too")
          .optional(
              "migration",
              MigrationSettings.SECTION,
              "makes it a migration; written when a migration starts")
          .secret(
              "ping",
              Scalars.SECRET_ADDRESS,
              "an address that is told of each run, so that silence is noticed",
              "a file with that address")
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
        "", // its id says whose they are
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
