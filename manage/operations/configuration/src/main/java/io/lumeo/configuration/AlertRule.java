package io.lumeo.configuration;

import io.lumeo.alerts.Quantity;
import io.lumeo.alerts.Rule;
import io.lumeo.alerts.Rules;
import io.lumeo.alerts.Severity;
import io.lumeo.storage.Trouble;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// A row of [Rules] as the configuration sees it: its key, and the levels that the file may set.
public record AlertRule(Trouble trouble) {
  /// Their limits are fixed, or are set elsewhere: in `monitors` and in the policies.
  private static final Set<Trouble> UNGRADED =
      EnumSet.of(
          Trouble.POOL_METADATA_FILLS_FIRST,
          Trouble.GROUP_CANNOT_EXTEND,
          Trouble.VERIFICATION_OLD,
          Trouble.COPY_OLD,
          Trouble.IOPS_DROPPED,
          Trouble.LATENCY_HIGH);

  private static final Pattern PLACE = Pattern.compile("\\{[a-z_]+}(/\\{[a-z_]+})?");

  /// A threshold.
  public sealed interface Level {
    /// In the unit of the rule's values.
    double threshold();

    /// A share, 0 to 100 %.
    record Percent(int percent) implements Level {
      @Override
      public double threshold() {
        return percent / 100.0;
      }
    }

    /// A time that is left, or that has passed.
    record Time(Duration time) implements Level {
      @Override
      public double threshold() {
        return time.toMillis() / 1000.0;
      }
    }
  }

  /// All there are.
  public static List<AlertRule> all() {
    return Stream.of(Trouble.values()).map(AlertRule::new).toList();
  }

  /// What the file calls it: `pool-data-full`.
  public String id() {
    return trouble.code();
  }

  /// What alerts and metrics call it: `PoolDataFull`.
  public String ruleName() {
    return standard().name();
  }

  /// The rule with its defaults.
  public Rule standard() {
    return Rules.of(trouble);
  }

  /// Its title without names and values.
  public String about() {
    return PLACE.matcher(standard().title()).replaceAll("…");
  }

  /// From where on it is a warning, if that is a matter of degree.
  public Optional<Level> warning() {
    return level(Severity.WARNING);
  }

  /// From where on it is critical, if that is a matter of degree.
  public Optional<Level> critical() {
    return level(Severity.CRITICAL);
  }

  /// Whether less is worse: of what is left.
  boolean falls() {
    return standard().direction() == Rule.Direction.BELOW;
  }

  /// The first step of a severity.
  private Optional<Level> level(Severity severity) {
    var rule = standard();
    if (UNGRADED.contains(trouble)
        || rule.quantity() == Quantity.FLAG
        || rule.quantity() == Quantity.COUNT) {
      return Optional.empty();
    }
    return rule.steps().stream()
        .filter(step -> step.severity() == severity)
        .findFirst()
        .map(step ->
            switch (rule.quantity()) {
              case RATIO -> new Level.Percent((int) Math.round(step.threshold() * 100));
              case SECONDS -> new Level.Time(Duration.ofSeconds(Math.round(step.threshold())));
              case FLAG, COUNT, BYTES ->
                  throw new AssertionError("%s has no levels in a file".formatted(this));
            });
  }
}
