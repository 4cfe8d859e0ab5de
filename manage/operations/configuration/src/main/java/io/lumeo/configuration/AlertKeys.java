package io.lumeo.configuration;

import io.lumeo.configuration.AlertRule.Level;
import io.lumeo.storage.Units;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// The keys of `alerts:`.
final class AlertKeys {
  private static final Scalar<String> CHANNEL = Scalars.reference(Reading.Names.CHANNEL);

  private static final Section<AlertSettings.Silence> SILENCE =
      Section.of(AlertSettings.Silence.class, "silence", "A time in which some alerts are not told")
          .defaulting("host", Scalars.HOSTS, "'*'", "which hosts, by name")
          .defaulting("object", Scalars.PATH_GLOB, "'*'", "which pools or volumes, by name")
          .defaulting("rule", Scalars.GLOB.meaning(AlertKeys::checkRule), "'*'", "which rules")
          .optional("from", Scalars.MOMENT, "since when (default: always)")
          .required("until", Scalars.MOMENT, "until when; a silence without an end is forgotten")
          .required("author", Scalars.PROSE, "who wanted it")
          .required("reason", Scalars.PROSE, "why")
          .checked(AlertKeys::checkEnd);

  static final Section<AlertSettings> SECTION =
      Section.of(AlertSettings.class, "alerts", "What is worth telling, to whom, and when not")
          .list("channels", CHANNEL, "where alerts go, by name of channel")
          .defaulting(
              "repeat",
              Scalars.duration("1m", "365d"),
              "4h",
              "after how long an alert that still holds is told again")
          .section("rules", rules(), "{}", "what is worth an alert, where it is not as usual")
          .list("silences", SILENCE, "times in which some alerts are not told");

  private AlertKeys() {}

  private static Section<Map<AlertRule, AlertSettings.Rule>> rules() {
    var rules =
        new Section<>(
            "rules", "What is worth an alert, where it is not as usual", AlertKeys::writtenRules);
    var plain = rule("rule", "A rule without levels", Optional.empty());
    for (var rule : AlertRule.all()) {
      boolean hasLevels = rule.warning().isPresent() || rule.critical().isPresent();
      rules.optional(
          rule.id(),
          hasLevels ? rule("rule-" + rule.id(), rule.about(), Optional.of(rule)) : plain,
          rule.about());
    }
    return rules;
  }

  private static Map<AlertRule, AlertSettings.Rule> writtenRules(Values values) {
    var written = new LinkedHashMap<AlertRule, AlertSettings.Rule>();
    for (var rule : AlertRule.all()) {
      values.find(rule.id(), AlertSettings.Rule.class).ifPresent(given -> written.put(rule, given));
    }
    return Collections.unmodifiableMap(written);
  }

  /// The keys of one rule.
  ///
  /// @param graded the rule, if it has levels
  private static Section<AlertSettings.Rule> rule(
      String name, String about, Optional<AlertRule> graded) {
    var section =
        Section.of(AlertSettings.Rule.class, name, about)
            .defaulting("enabled", Scalars.TRUTH, "true", "whether it is looked at");
    graded.ifPresent(rule -> {
      rule.warning().ifPresent(level -> addLevel(section, rule, "warning", level));
      rule.critical().ifPresent(level -> addLevel(section, rule, "critical", level));
      section.checked(values -> checkLevels(rule, values));
    });
    return section
        .optional("for", Scalars.DURATION, "how long it must be so before it is said")
        .defaulting(
            "channels",
            Listing.of(CHANNEL),
            List.of(),
            "those of all alerts",
            "where these alerts go instead")
        .computed("warning", values -> writtenLevel(values, "warning"))
        .computed("critical", values -> writtenLevel(values, "critical"))
        .computed("holdsFor", values -> values.find("for", Duration.class));
  }

  private static void addLevel(Section<?> section, AlertRule rule, String key, Level standard) {
    if (standard instanceof Level.Percent) {
      var about = (rule.falls() ? "how little is left for a " : "how full for a ") + key;
      section.defaulting(key, Scalars.share(1, 100).map(Level.Percent::new), text(standard), about);
    } else {
      var about = (rule.falls() ? "how much time is left for a " : "how long for a ") + key;
      section.defaulting(key, Scalars.DURATION.map(Level.Time::new), text(standard), about);
    }
  }

  private static Optional<Level> writtenLevel(Values values, String key) {
    return values.has(key) ? values.find(key, Level.class) : Optional.empty();
  }

  private static void checkLevels(AlertRule rule, Values values) {
    var warning = rule.warning().flatMap(_ -> values.find("warning", Level.class)).orElse(null);
    var critical = rule.critical().flatMap(_ -> values.find("critical", Level.class)).orElse(null);
    if (warning != null && critical != null) {
      int order = Double.compare(warning.threshold(), critical.threshold());
      if (rule.falls() ? order < 0 : order > 0) {
        values.mistake(
            values.has("warning") ? "warning" : "critical",
            "the warning of %s at %s comes after the critical alert at %s"
                .formatted(rule.id(), text(warning), text(critical)));
      }
    }
  }

  private static String text(Level level) {
    return switch (level) {
      case Level.Percent(var percent) -> percent + "%";
      case Level.Time(var time) -> Units.text(time);
    };
  }

  private static void checkRule(Glob glob, Yaml.Scalar yaml, String path, Reading reading)
      throws WrongValue {
    var ids = AlertRule.all().stream().map(AlertRule::id).toList();
    if (ids.stream().noneMatch(glob::matches)) {
      throw new WrongValue("is no rule" + Words.suggestion(glob.text(), ids));
    }
  }

  private static void checkEnd(Values values) {
    var from = values.find("from", Instant.class);
    var until = values.find("until", Instant.class);
    if (from.isPresent() && until.isPresent() && !from.get().isBefore(until.get())) {
      values.mistake("until", "is not after 'from'");
    }
  }
}
