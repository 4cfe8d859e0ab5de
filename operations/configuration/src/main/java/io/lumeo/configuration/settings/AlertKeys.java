package io.lumeo.configuration.settings;

import io.lumeo.alerts.AlertSettings;
import io.lumeo.alerts.LabelMatcher;
import io.lumeo.alerts.Quantity;
import io.lumeo.alerts.Rule;
import io.lumeo.alerts.Rules;
import io.lumeo.alerts.Silence;
import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.common.text.UnitFormat;
import io.lumeo.configuration.syntax.Listing;
import io.lumeo.configuration.syntax.Reading;
import io.lumeo.configuration.syntax.Scalar;
import io.lumeo.configuration.syntax.Scalars;
import io.lumeo.configuration.syntax.Section;
import io.lumeo.configuration.syntax.Values;
import io.lumeo.configuration.syntax.Words;
import io.lumeo.configuration.syntax.WrongValue;
import io.lumeo.configuration.syntax.Yaml;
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
public final class AlertKeys {
  /// Their limits are fixed, or are set elsewhere: in `monitors` and in the policies.
  private static final Set<ProblemCode> UNGRADED =
      EnumSet.of(
          ProblemCode.POOL_METADATA_FILLS_FIRST,
          ProblemCode.GROUP_CANNOT_EXTEND,
          ProblemCode.VERIFICATION_OLD,
          ProblemCode.COPY_OLD,
          ProblemCode.IOPS_DROPPED,
          ProblemCode.LATENCY_HIGH);

  private static final Pattern PLACE = Pattern.compile("\\{[a-z_]+}(/\\{[a-z_]+})?");

  private static final Scalar<String> CHANNEL = Scalars.reference(Reading.Names.CHANNEL);

  private static final Section<Silence> SILENCE =
      Section.of(Silence.class, "silence", "A period during which matching alerts are not sent")
          .defaulting("host", Scalars.HOSTS, "'*'", "host name or pattern")
          .defaulting("object", Scalars.PATH_GLOB, "'*'", "pool or volume name or pattern")
          .defaulting("rule", Scalars.GLOB.meaning(AlertKeys::checkRule), "'*'", "rule name or pattern")
          .optional("from", Scalars.MOMENT, "the start time (default: immediately)")
          .required("until", Scalars.MOMENT, "the end time; required, so that a silence cannot be forgotten")
          .required("author", Scalars.PROSE, "the author of the silence")
          .required("reason", Scalars.PROSE, "the reason for the silence")
          .computed("id", _ -> "configuration")
          .computed("matchers", AlertKeys::matchers)
          .computed("from", values -> values.find("from", Instant.class).orElse(Instant.EPOCH))
          .checked(AlertKeys::checkEnd);

  public static final Section<AlertSettings> SECTION =
      new Section<>("alerts", "Alert rules, routing and silences", AlertKeys::settings)
          .list("channels", CHANNEL, "the names of the channels that receive alerts")
          .defaulting(
              "repeat",
              Scalars.duration("1m", "365d"),
              "4h",
              "the interval at which a firing alert is sent again")
          .section("rules", rules(), "{}", "overrides of the default alert rules")
          .list("silences", SILENCE, "periods during which matching alerts are not sent");

  /// The rules that are enabled, and the channels of those that have their own.
  private record RuleTable(List<Rule> rules, Map<String, List<String>> channels) {}

  private AlertKeys() {}

  private static AlertSettings settings(Values values) {
    var table = values.get("rules", RuleTable.class);
    var silences = new ArrayList<Silence>();
    for (var silence : values.list("silences", Silence.class)) {
      silences.add(JsonRecordMapper.with(silence, "id", silence.id() + "-" + (silences.size() + 1)));
    }
    return new AlertSettings(
        table.rules(),
        silences,
        new AlertSettings.Routes(values.list("channels", String.class), table.channels()),
        values.get("repeat", Duration.class),
        AlertSettings.defaults().groupFor());
  }

  private static Section<RuleTable> rules() {
    var rules =
        new Section<>(
            "rules", "Overrides of the default alert rules", AlertKeys::table);
    var plain = rule("rule", "A rule without thresholds", Optional.empty());
    for (var rule : Rules.defaults()) {
      var id = rule.code().id();
      var about = PLACE.matcher(rule.plainTitle()).replaceAll("…");
      rules.optional(
          id, levels(rule).isEmpty() ? plain : rule("rule-" + id, about, Optional.of(rule)), about);
    }
    return rules;
  }

  private static RuleTable table(Values values) {
    var rules = new ArrayList<Rule>();
    var channels = new HashMap<String, List<String>>();
    for (var rule : Rules.defaults()) {
      var written = values.find(rule.code().id(), Values.class);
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
  private static Section<Values> rule(String name, String about, Optional<Rule> graded) {
    var section =
        new Section<Values>(name, about, values -> values)
            .defaulting("enabled", Scalars.TRUTH, "true", "whether the rule is evaluated");
    graded.ifPresent(rule -> {
      levels(rule).forEach((severity, level) -> addLevel(section, rule, severity.label(), level));
      section.checked(values -> checkLevels(rule, values));
    });
    return section
        .optional("for", Scalars.DURATION, "how long the condition must last before the alert fires")
        .defaulting(
            "channels",
            Listing.of(CHANNEL),
            List.of(),
            "alerts.channels",
            "the channels that receive this rule's alerts");
  }

  /// The first threshold of each severity, if the file may set them.
  private static Map<Severity, Double> levels(Rule rule) {
    var levels = new EnumMap<Severity, Double>(Severity.class);
    var isGraded = rule.quantity() == Quantity.RATIO || rule.quantity() == Quantity.SECONDS;
    if (isGraded && !UNGRADED.contains(rule.code())) {
      rule.steps().forEach(step -> levels.putIfAbsent(step.severity(), step.threshold()));
    }
    return levels;
  }

  private static void addLevel(Section<?> section, Rule rule, String key, double standard) {
    var falls = rule.direction() == Rule.Direction.BELOW;
    if (rule.quantity() == Quantity.RATIO) {
      var about = (falls ? "the remaining percentage that triggers severity " : "the usage that triggers severity ") + key;
      var share = Scalars.share(1, 100).map(percent -> percent / 100.0);
      section.defaulting(key, share, text(rule, standard), about);
    } else {
      var about = (falls ? "the remaining time that triggers severity " : "the duration that triggers severity ") + key;
      var seconds = Scalars.DURATION.map(time -> time.toMillis() / 1000.0);
      section.defaulting(key, seconds, text(rule, standard), about);
    }
  }

  private static void checkLevels(Rule rule, Values values) {
    if (levels(rule).size() < 2) {
      return;
    }
    var warning = values.find("warning", Double.class).orElse(null);
    var critical = values.find("critical", Double.class).orElse(null);
    if (warning != null && critical != null && rule.isWorse(warning, critical)) {
      values.mistake(
          values.has("warning") ? "warning" : "critical",
          "the warning threshold of %s (%s) must be reached before the critical threshold (%s)"
              .formatted(rule.code().id(), text(rule, warning), text(rule, critical)));
    }
  }

  private static String text(Rule rule, double level) {
    return rule.quantity() == Quantity.RATIO
        ? Math.round(level * 100) + "%"
        : UnitFormat.format(Duration.ofMillis(Math.round(level * 1000)));
  }

  /// Always includes a rule matcher, since a silence without matchers matches nothing.
  private static List<LabelMatcher> matchers(Values values) {
    var rules =
        ProblemCode.alerts().stream()
            .filter(code -> values.get("rule", Glob.class).matches(code.id()))
            .map(ProblemCode::ruleName)
            .collect(Collectors.joining("|"));
    var matchers = new ArrayList<>(List.of(new LabelMatcher("alertname", true, true, rules)));
    var host = values.get("host", Glob.class);
    if (!host.equals(Glob.ANY)) {
      matchers.add(new LabelMatcher("host", true, true, expression(host)));
    }
    var object = values.get("object", Glob.class);
    if (!object.equals(Glob.ANY)) {
      var anyGroup = object.hasSlash() ? "" : "(?:.*/)?";
      matchers.add(new LabelMatcher("object", true, true, anyGroup + expression(object)));
    }
    return matchers;
  }

  private static String expression(Glob glob) {
    return glob.text()
        .chars()
        .mapToObj(c -> c == '*' ? ".*" : c == '?' ? "." : Pattern.quote(Character.toString(c)))
        .collect(Collectors.joining());
  }

  private static void checkRule(Glob glob, Yaml.Scalar yaml, String path, Reading reading)
      throws WrongValue {
    var ids = ProblemCode.alerts().stream().map(ProblemCode::id).toList();
    if (ids.stream().noneMatch(glob::matches)) {
      throw new WrongValue("is not a known rule" + Words.suggestion(glob.text(), ids));
    }
  }

  private static void checkEnd(Values values) {
    var from = values.has("from") ? values.find("from", Instant.class) : Optional.of(Instant.EPOCH);
    var until = values.find("until", Instant.class);
    if (from.isPresent() && until.isPresent() && !from.get().isBefore(until.get())) {
      values.mistake("until", "must be later than 'from'");
    }
  }
}
