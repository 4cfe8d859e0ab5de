package io.lumeo.configuration;

import static io.lumeo.common.text.YamlWriter.quoted;

import io.lumeo.configuration.syntax.BoundedYamlParser;
import io.lumeo.configuration.syntax.ConfigError;
import io.lumeo.configuration.syntax.ConfigErrorText;
import io.lumeo.configuration.syntax.ConfigScalarTypes;
import io.lumeo.configuration.syntax.ConfigSourceFile;
import io.lumeo.configuration.syntax.InvalidConfigValueException;
import io.lumeo.configuration.syntax.SourcePosition;
import io.lumeo.configuration.syntax.YamlNode;
import io.lumeo.problem.RemedyAction;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/// Converts `lvm-autoscaler` files to a Lumeo configuration. They are JSON or YAML: a list of
/// entries, a list under a key, or entries by name:
///
/// ```yaml
/// - lv_path: /dev/vg0/home
///   mount_point: /home
///   threshold_percent: 80
///   increment_gb: 5
///   interval_seconds: 60
/// ```
///
/// What has no counterpart is named in a comment, without its value, which may be a secret.
public final class AutoscalerConfigImporter {
  private static final Set<String> KNOWN_KEYS =
      Set.of("lv_path", "mount_point", "threshold_percent", "increment_gb", "interval_seconds");
  private static final Pattern PLAIN = Pattern.compile("[A-Za-z0-9._+-]+");
  private static final Pattern NUMBER = Pattern.compile("[0-9]{1,9}(\\.[0-9]{1,9})?");

  private final List<ConfigError> errors = new ArrayList<>();
  private final List<Target> targets = new ArrayList<>();
  private final Set<String> ignoredKeys = new LinkedHashSet<>();
  private final List<BigDecimal> intervals = new ArrayList<>();

  /// The result of an import.
  ///
  /// @param yaml the configuration, to be reviewed before use
  /// @param errors errors of invalid entries, which are omitted from the output
  public record ImportResult(String yaml, List<ConfigError> errors) {}

  private record Target(
      SourcePosition position,
      String group,
      String volume,
      Optional<String> mountPoint,
      int threshold,
      BigDecimal stepGib,
      List<String> ignoredKeys) {}

  private AutoscalerConfigImporter() {}

  /// Converts a file.
  public static ImportResult convert(ConfigSourceFile source) {
    var conversion = new AutoscalerConfigImporter();
    BoundedYamlParser.parseAny(source, conversion.errors).ifPresent(conversion::collect);
    if (conversion.targets.isEmpty() && conversion.errors.isEmpty()) {
      conversion.addError(SourcePosition.start(source.file()), "has no entry with an lv_path");
    }
    return new ImportResult(conversion.write(source), conversion.errors.stream().sorted().toList());
  }

  private void collect(YamlNode yaml) {
    switch (yaml) {
      case YamlNode.Sequence sequence -> sequence.items().forEach(this::collect);
      case YamlNode.Mapping mapping when mapping.get("lv_path").isPresent() -> target(mapping);
      case YamlNode.Mapping mapping -> {
        for (var entry : mapping.entries()) {
          if (entry.value() instanceof YamlNode.Scalar scalar) {
            setting(entry.key(), scalar);
          } else {
            collect(entry.value());
          }
        }
      }
      case YamlNode.Scalar scalar ->
          addError(
              scalar.position(),
              "expected an entry with lv_path but found " + scalar.description());
    }
  }

  /// Handles a global key.
  private void setting(String key, YamlNode.Scalar value) {
    if (key.equals("interval_seconds")) {
      interval(value);
    } else {
      ignoredKeys.add(ConfigErrorText.sanitize(key));
    }
  }

  private void target(YamlNode.Mapping entry) {
    var before = errors.size();
    var path = entry.get("lv_path").orElseThrow();
    List<String> name =
        path instanceof YamlNode.Scalar scalar ? groupAndVolume(scalar.text()) : List.of();
    if (name.size() != 2) {
      addError(path.position(), "lv_path is not of the form /dev/vg0/home");
    }
    var mountPoint = entry.get("mount_point").flatMap(this::mountPoint);
    var threshold =
        entry
            .get("threshold_percent")
            .flatMap(value -> number(value, "threshold_percent", 1, 99))
            .orElse(BigDecimal.valueOf(80));
    var step =
        entry
            .get("increment_gb")
            .flatMap(value -> number(value, "increment_gb", 0, 1 << 20))
            .orElse(BigDecimal.valueOf(1));
    if (step.signum() == 0) {
      addError(entry.position(), "increment_gb must be greater than 0");
    }
    entry.get("interval_seconds").ifPresent(this::interval);
    var others =
        entry.entries().stream()
            .map(YamlNode.Entry::key)
            .filter(key -> !KNOWN_KEYS.contains(key))
            .map(ConfigErrorText::sanitize)
            .toList();
    if (errors.size() == before) {
      targets.add(
          new Target(
              entry.position(),
              name.getFirst(),
              name.getLast(),
              mountPoint,
              threshold.setScale(0, java.math.RoundingMode.FLOOR).intValue(),
              step,
              others));
    }
  }

  /// `/dev/vg0/home`, `vg0/home`, and `/dev/mapper/vg0-home` in which `--` is a dash of a name.
  private static List<String> groupAndVolume(String path) {
    var rest = path.startsWith("/dev/") ? path.substring("/dev/".length()) : path;
    var parts =
        rest.startsWith("mapper/")
            ? List.of(rest.substring("mapper/".length()).split("(?<!-)-(?!-)"))
            : List.of(rest.split("/", -1));
    var names =
        rest.startsWith("mapper/")
            ? parts.stream().map(part -> part.replace("--", "-")).toList()
            : parts;
    return names.size() == 2 && names.stream().allMatch(part -> PLAIN.matcher(part).matches())
        ? names
        : List.of();
  }

  private Optional<String> mountPoint(YamlNode value) {
    if (value instanceof YamlNode.Scalar scalar && scalar.type() == YamlNode.Type.NULL) {
      return Optional.empty();
    }
    try {
      if (value instanceof YamlNode.Scalar scalar) {
        return Optional.of(ConfigScalarTypes.PATH.parser().parse(scalar.text()).toString());
      }
    } catch (InvalidConfigValueException wrong) {
      addError(value.position(), "mount_point " + wrong.message());
      return Optional.empty();
    }
    addError(value.position(), "mount_point is not a path");
    return Optional.empty();
  }

  private void interval(YamlNode value) {
    number(value, "interval_seconds", 1, 1_000_000_000).ifPresent(intervals::add);
  }

  private Optional<BigDecimal> number(YamlNode value, String key, int minimum, int maximum) {
    if (value instanceof YamlNode.Scalar scalar && NUMBER.matcher(scalar.text()).matches()) {
      var number = new BigDecimal(scalar.text());
      if (number.compareTo(BigDecimal.valueOf(minimum)) >= 0
          && number.compareTo(BigDecimal.valueOf(maximum)) <= 0) {
        return Optional.of(number);
      }
    }
    addError(
        value.position(), "%s must be a number from %d to %d".formatted(key, minimum, maximum));
    return Optional.empty();
  }

  private String write(ConfigSourceFile source) {
    var yaml = new StringBuilder();
    yaml.append("# Converted from %s.%n".formatted(ConfigErrorText.sanitize(source.file())));
    yaml.append(
        """
        # Review it and validate it with `%s`. Growth rules also support a
        # maximum, a reserve and a lead time, which the old format lacks.
        """
            .formatted(RemedyAction.CHECK_CONFIG.of().command()));
    ignoredKeys.forEach(key -> yaml.append("# Not imported: %s.%n".formatted(key)));
    yaml.append(
        """

        hosts:
          - name: this-host
            kind: lvm

        """);
    yaml.append(targets.isEmpty() ? "growth: []\n" : "growth:\n");
    var names = new HashSet<String>();
    targets.forEach(target -> write(target, names, yaml));
    shortestInterval().ifPresent(interval -> yaml.append("\n").append(interval));
    return yaml.toString();
  }

  private void write(Target target, Set<String> names, StringBuilder yaml) {
    var object = target.group() + "/" + target.volume();
    if (!names.add(object)) {
      yaml.append(
          "  # Skipped the duplicate of %s on line %d: the first rule applies.%n"
              .formatted(object, target.position().line()));
      return;
    }
    yaml.append("  - name: rule-%d-%s%n".formatted(names.size(), shortened(target.volume())));
    yaml.append("    host: this-host\n");
    yaml.append("    volume: %s%n".formatted(quoted(object)));
    target
        .mountPoint()
        .ifPresent(path -> yaml.append("    mountPoint: %s%n".formatted(quoted(path))));
    yaml.append("    threshold: %d%%%n".formatted(target.threshold()));
    yaml.append("    step: %s%n".formatted(step(target.stepGib())));
    target.ignoredKeys().forEach(key -> yaml.append("    # Not imported: %s.%n".formatted(key)));
  }

  /// LVM's `G` is 1024³ bytes, whatever the key is called.
  private static String step(BigDecimal gib) {
    var whole = gib.stripTrailingZeros();
    if (whole.scale() <= 0) {
      return whole.toBigInteger() + "GiB";
    }
    var mib = gib.multiply(BigDecimal.valueOf(1024)).setScale(0, java.math.RoundingMode.CEILING);
    return mib.toBigInteger() + "MiB";
  }

  /// Entries have their own intervals but Lumeo has one, so the shortest wins.
  private Optional<String> shortestInterval() {
    return intervals.stream()
        .min(Comparator.naturalOrder())
        .map(seconds -> Math.clamp(seconds.longValue(), 1, 3600))
        .map(seconds ->
            """
            # The shortest interval_seconds of the old file.
            monitors:
              pollInterval: %ds
              maxPollInterval: %ds
            """
                .formatted(seconds, Math.max(seconds, 60)));
  }

  private static String shortened(String volume) {
    return volume.length() > 40 ? volume.substring(0, 40) : volume;
  }

  private void addError(SourcePosition position, String message) {
    errors.add(position.error("", message));
  }
}
