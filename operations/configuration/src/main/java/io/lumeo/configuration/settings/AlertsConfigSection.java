package io.lumeo.configuration.settings;

import io.lumeo.alerts.AlertRule;
import io.lumeo.alerts.AlertSettings;
import io.lumeo.alerts.BuiltInAlertRules;
import io.lumeo.alerts.LabelMatcher;
import io.lumeo.alerts.MetricUnit;
import io.lumeo.alerts.Silence;
import io.lumeo.common.text.UnitFormat;
import io.lumeo.configuration.syntax.ConfigErrorText;
import io.lumeo.configuration.syntax.ConfigListType;
import io.lumeo.configuration.syntax.ConfigParseContext;
import io.lumeo.configuration.syntax.ConfigScalarType;
import io.lumeo.configuration.syntax.ConfigScalarTypes;
import io.lumeo.configuration.syntax.ConfigSection;
import io.lumeo.configuration.syntax.ConfigValues;
import io.lumeo.configuration.syntax.InvalidConfigValueException;
import io.lumeo.configuration.syntax.YamlNode;
import io.lumeo.problem.ProblemCode;
import io.lumeo.problem.Severity;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/// The definition of the `alerts:` configuration section.
public final class AlertsConfigSection {
  /// Their limits are fixed, or are set elsewhere: in `monitors` and in the policies.
  private static final Set<ProblemCode> FIXED_THRESHOLD_RULES =
      EnumSet.of(
          ProblemCode.POOL_METADATA_FILLS_FIRST,
          ProblemCode.GROUP_CANNOT_EXTEND,
          ProblemCode.VERIFICATION_OLD,
          ProblemCode.COPY_OLD,
          ProblemCode.RECEIVED_COPY_OLD,
          ProblemCode.BACKUP_OLD,
          ProblemCode.IOPS_DROPPED,
          ProblemCode.LATENCY_HIGH);

  private static final Pattern PLACEHOLDER = Pattern.compile("\\{[a-z_]+}(/\\{[a-z_]+})?");

  private static final ConfigScalarType<String> CHANNEL =
      ConfigScalarTypes.reference(ConfigParseContext.Namespace.CHANNEL);

  private static final ConfigSection<Silence> SILENCE =
      ConfigSection.of(
              Silence.class, "silence", "A period during which matching alerts are not sent")
          .withDefault("host", ConfigScalarTypes.HOSTS, "'*'", "system name or pattern")
          .withDefault(
              "object", ConfigScalarTypes.PATH_GLOB, "'*'", "pool or volume name or pattern")
          .withDefault(
              "rule",
              ConfigScalarTypes.GLOB.withValidator(AlertsConfigSection::checkRule),
              "'*'",
              "rule name or pattern")
          .optional("from", ConfigScalarTypes.TIMESTAMP, "the start time (default: immediately)")
          .required(
              "until",
              ConfigScalarTypes.TIMESTAMP,
              "the end time; required, so that a silence cannot be forgotten")
          .required("author", ConfigScalarTypes.TEXT, "the author of the silence")
          .required("reason", ConfigScalarTypes.TEXT, "the reason for the silence")
          .computed("id", _ -> "configuration")
          .computed("matchers", AlertsConfigSection::matchers)
          .computed("from", values -> values.find("from", Instant.class).orElse(Instant.EPOCH))
          .withCheck(AlertsConfigSection::checkEnd);

  public static final ConfigSection<AlertSettings> SECTION =
      new ConfigSection<>(
              "alerts", "Alert rules, routing and silences", AlertsConfigSection::settings)
          .optional(
              "channels",
              ConfigListType.of(CHANNEL),
              "the names of the channels that receive alerts (default: all)")
          .withDefault(
              "repeat",
              ConfigScalarTypes.duration("1m", "365d"),
              "4h",
              "the interval at which a firing alert is sent again")
          .section("rules", rules(), "{}", "overrides of the default alert rules")
          .list("silences", SILENCE, "periods during which matching alerts are not sent");

  /// The rules that are enabled, and the channels of those that have their own.
  private record RuleTable(List<AlertRule> rules, Map<String, List<String>> channels) {}

  private AlertsConfigSection() {}

  private static AlertSettings settings(ConfigValues values) {
    var table = values.get("rules", RuleTable.class);
    var silences = new ArrayList<Silence>();
    for (var silence : values.list("silences", Silence.class)) {
      silences.add(silence.withId(silence.id() + "-" + (silences.size() + 1)));
    }
    return new AlertSettings(
        table.rules(),
        silences,
        new AlertSettings.Routes(
            values.has("channels") ? values.list("channels", String.class) : null,
            table.channels()),
        values.get("repeat", Duration.class),
        AlertSettings.defaults().groupFor());
  }

  private static ConfigSection<RuleTable> rules() {
    var rules =
        new ConfigSection<>(
            "rules", "Overrides of the default alert rules", AlertsConfigSection::table);
    var plain = rule("rule", "A rule without thresholds", Optional.empty());
    for (var rule : BuiltInAlertRules.defaults()) {
      var id = rule.code().id();
      var description = PLACEHOLDER.matcher(rule.plainTitle()).replaceAll("…");
      rules.optional(
          id,
          levels(rule).isEmpty() ? plain : rule("rule-" + id, description, Optional.of(rule)),
          description);
    }
    return rules;
  }

  private static RuleTable table(ConfigValues values) {
    var rules = new ArrayList<AlertRule>();
    var channels = new HashMap<String, List<String>>();
    for (var rule : BuiltInAlertRules.defaults()) {
      var written = values.find(rule.code().id(), ConfigValues.class);
      if (written.isEmpty()) {
        rules.add(rule);
        continue;
      }
      var own = written.get();
      if (own.is("enabled", true)) {
        var levels = levels(rule);
        levels.replaceAll((severity, _) -> own.get(severity.label(), Double.class));
        rules.add(
            rule.withLevels(levels).withHold(own.find("for", Duration.class).orElse(rule.hold())));
      }
      if (!own.list("channels", String.class).isEmpty()) {
        channels.put(rule.name(), own.list("channels", String.class));
      }
    }
    return new RuleTable(rules, Map.copyOf(channels));
  }

  /// The keys of one rule. Their values are applied by [#table], which knows the rule.
  ///
  /// @param graded the rule, if it has levels
  private static ConfigSection<ConfigValues> rule(
      String name, String description, Optional<AlertRule> graded) {
    var section =
        new ConfigSection<ConfigValues>(name, description, values -> values)
            .withDefault(
                "enabled", ConfigScalarTypes.BOOLEAN, "true", "whether the rule is evaluated");
    graded.ifPresent(rule -> {
      levels(rule).forEach((severity, level) -> addLevel(section, rule, severity.label(), level));
      section.withCheck(values -> checkLevels(rule, values));
    });
    return section
        .optional(
            "for",
            ConfigScalarTypes.DURATION,
            "how long the condition must last before the alert fires")
        .withDefault(
            "channels",
            ConfigListType.of(CHANNEL),
            List.of(),
            "alerts.channels",
            "the channels that receive this rule's alerts");
  }

  /// The first threshold of each severity, if the file may set them.
  private static Map<Severity, Double> levels(AlertRule rule) {
    var levels = new EnumMap<Severity, Double>(Severity.class);
    var isGraded = rule.quantity() == MetricUnit.RATIO || rule.quantity() == MetricUnit.SECONDS;
    if (isGraded && !FIXED_THRESHOLD_RULES.contains(rule.code())) {
      rule.steps().forEach(step -> levels.putIfAbsent(step.severity(), step.threshold()));
    }
    return levels;
  }

  private static void addLevel(
      ConfigSection<?> section, AlertRule rule, String key, double defaultLevel) {
    var falls = rule.direction() == AlertRule.Direction.BELOW;
    if (rule.quantity() == MetricUnit.RATIO) {
      var description =
          (falls
                  ? "the remaining percentage that triggers severity "
                  : "the usage that triggers severity ")
              + key;
      var share = ConfigScalarTypes.percentage(1, 100).map(percent -> percent / 100.0);
      section.withDefault(key, share, text(rule, defaultLevel), description);
    } else {
      var description =
          (falls
                  ? "the remaining time that triggers severity "
                  : "the duration that triggers severity ")
              + key;
      var seconds = ConfigScalarTypes.DURATION.map(time -> time.toMillis() / 1000.0);
      section.withDefault(key, seconds, text(rule, defaultLevel), description);
    }
  }

  private static void checkLevels(AlertRule rule, ConfigValues values) {
    if (levels(rule).size() < 2) {
      return;
    }
    var warning = values.find("warning", Double.class).orElse(null);
    var critical = values.find("critical", Double.class).orElse(null);
    if (warning != null && critical != null && rule.isWorse(warning, critical)) {
      values.addError(
          values.has("warning") ? "warning" : "critical",
          "the warning threshold of %s (%s) must be reached before the critical threshold (%s)"
              .formatted(rule.code().id(), text(rule, warning), text(rule, critical)));
    }
  }

  private static String text(AlertRule rule, double level) {
    return rule.quantity() == MetricUnit.RATIO
        ? Math.round(level * 100) + "%"
        : UnitFormat.format(Duration.ofMillis(Math.round(level * 1000)));
  }

  private static List<LabelMatcher> matchers(ConfigValues values) {
    return silenceMatchers(
        values.get("host", Glob.class),
        values.get("object", Glob.class),
        values.get("rule", Glob.class));
  }

  /// The matchers of a silence with these patterns. There is always at least one, since a silence
  /// without matchers matches nothing.
  public static List<LabelMatcher> silenceMatchers(Glob host, Glob object, Glob rule) {
    var rules =
        ProblemCode.alerts().stream()
            .filter(code -> rule.matches(code.id()))
            .map(ProblemCode::ruleName)
            .collect(Collectors.joining("|"));
    var matchers = new ArrayList<LabelMatcher>();
    if (!host.equals(Glob.ANY)) {
      matchers.add(new LabelMatcher("host", true, true, expression(host)));
    }
    if (!object.equals(Glob.ANY)) {
      var anyGroup = object.hasSlash() ? "" : "(?:.*/)?";
      matchers.add(new LabelMatcher("object", true, true, anyGroup + expression(object)));
    }
    if (matchers.isEmpty() || !rule.equals(Glob.ANY)) {
      matchers.addFirst(new LabelMatcher("alertname", true, true, rules));
    }
    return matchers;
  }

  private static String expression(Glob glob) {
    return glob.text().replaceAll("[^\\w/*?-]", "\\\\$0").replace("?", ".").replace("*", ".*");
  }

  private static void checkRule(
      Glob glob, YamlNode.Scalar yaml, String path, ConfigParseContext context)
      throws InvalidConfigValueException {
    var ids = ProblemCode.alerts().stream().map(ProblemCode::id).toList();
    if (ids.stream().noneMatch(glob::matches)) {
      throw new InvalidConfigValueException(
          "is not a known rule" + ConfigErrorText.suggestion(glob.text(), ids));
    }
  }

  private static void checkEnd(ConfigValues values) {
    var from = values.has("from") ? values.find("from", Instant.class) : Optional.of(Instant.EPOCH);
    var until = values.find("until", Instant.class);
    if (from.isPresent() && until.isPresent() && !from.get().isBefore(until.get())) {
      values.addError("until", "must be later than 'from'");
    }
  }
}
