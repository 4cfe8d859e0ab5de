package io.lumeo.configuration.settings;

import io.lumeo.configuration.syntax.ConfigParseContext;
import io.lumeo.configuration.syntax.ConfigScalarType;
import io.lumeo.configuration.syntax.ConfigScalarTypes;
import io.lumeo.configuration.syntax.ConfigSection;
import io.lumeo.configuration.syntax.ConfigValues;
import io.lumeo.policies.RetentionPolicy;
import java.time.Duration;
import java.time.ZoneId;
import java.util.List;

/// Another machine that may add copies of its snapshots here, with a key that allows nothing else.
///
/// @param retention keeps the oldest copy of each period, so that a sender cannot displace a copy
///   by adding more
public record SenderSettings(String name, RetentionPolicy retention, Duration maximumAge) {
  public static final ConfigSection<SenderSettings> SECTION =
      ConfigSection.of(
              SenderSettings.class, "sender", "A machine that may add copies of its snapshots")
          .required(
              "name",
              ConfigScalarType.matching(
                  "a name (a-z, digits and . _ -, a letter or digit first)",
                  "^[a-z0-9][a-z0-9._-]{0,49}$"),
              "the name in the command of its SSH key; never change it")
          .section(
              "retention",
              RetentionConfigSection.SECTION,
              RetentionConfigSection.DEFAULTS,
              "the retention rules of its copies")
          .withDefault(
              "zone", ConfigScalarTypes.ZONE, "UTC", "the time zone of the retention rules")
          .withDefault(
              "maximumAge",
              ConfigScalarTypes.duration("10m", "3650d"),
              "2d",
              "raise an alert when the newest copy of a volume is older than this")
          .computed("retention", SenderSettings::retentionOf)
          .withCheck(SenderSettings::check);

  /// The ID of the derived policy that owns a sender's copies.
  public static String policyId(String sender) {
    return "from." + sender;
  }

  /// The derived policy: it selects and creates nothing, and has the retention rules.
  public PolicySettings policy() {
    return PolicySettings.retaining(retention);
  }

  private static RetentionPolicy retentionOf(ConfigValues values) {
    return RetentionConfigSection.of(
            values.get("retention", ConfigValues.class),
            policyId(values.get("name", String.class)),
            values.get("zone", ZoneId.class))
        .withPick(RetentionPolicy.Pick.OLDEST);
  }

  private static void check(ConfigValues values) {
    values
        .find("name", String.class)
        .ifPresent(name -> values.declare(ConfigParseContext.Namespace.POLICY, policyId(name)));
    values
        .find("retention", ConfigValues.class)
        .ifPresent(rules ->
            rules.forbid(
                List.of("keep", "last", "deletedVolumes"),
                "would let the sender expire its copies; keep them by period, or with 'within'"));
  }
}
