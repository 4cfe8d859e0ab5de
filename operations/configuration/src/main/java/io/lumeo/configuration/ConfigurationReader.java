package io.lumeo.configuration;

import io.lumeo.configuration.syntax.BoundedYamlParser;
import io.lumeo.configuration.syntax.ConfigError;
import io.lumeo.configuration.syntax.ConfigErrorText;
import io.lumeo.configuration.syntax.ConfigParseContext;
import io.lumeo.configuration.syntax.ConfigSourceFile;
import io.lumeo.configuration.syntax.SourcePosition;
import io.lumeo.configuration.syntax.YamlNode;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// Parses and validates a [Configuration]. Reports up to 1,000 errors in one pass, each with its
/// position. Performs no I/O. Thread-safe.
public final class ConfigurationReader {
  private static final Pattern TOP_LEVEL_KEY = Pattern.compile("[\"']?(\\w+)");

  public ConfigurationReader() {}

  /// Parses the files in order. Lists are concatenated and mappings are merged; any other key
  /// defined in two files is an error.
  public ConfigParseResult read(List<ConfigSourceFile> sources) {
    return read(sources, () -> false);
  }

  /// Parses the files, and stops with an error once `cancelled` returns true.
  public ConfigParseResult read(List<ConfigSourceFile> sources, BooleanSupplier cancelled) {
    return read(sources, cancelled, _ -> true);
  }

  /// Parses only the keys that locate the state database, so that its history can be found although
  /// another section is invalid. All other settings get their defaults.
  public ConfigParseResult readStateLocation(List<ConfigSourceFile> sources) {
    return readOnly(sources, ConfigurationReader::locatesState);
  }

  /// As [#readStateLocation], and also parses the section `server`.
  public ConfigParseResult readServerSettings(List<ConfigSourceFile> sources) {
    return readOnly(sources, key -> locatesState(key) || key.equals("server"));
  }

  private static boolean locatesState(String key) {
    return key.equals("state") || key.startsWith("database");
  }

  private ConfigParseResult readOnly(List<ConfigSourceFile> sources, Predicate<String> keys) {
    var result = read(sources, () -> false, keys);
    return result instanceof ConfigParseResult.Valid
        ? result
        : read(
            sources.stream().map(source -> withoutOtherSections(source, keys)).toList(),
            () -> false,
            keys);
  }

  /// Drops the sections whose syntax errors would hide the wanted ones. In YAML's block style, a
  /// section reaches from a key in the first column to the next one.
  private static ConfigSourceFile withoutOtherSections(
      ConfigSourceFile source, Predicate<String> keys) {
    var text = new StringBuilder();
    boolean isWanted = true;
    for (var line : source.text().lines().toList()) {
      var key = TOP_LEVEL_KEY.matcher(line);
      if (key.lookingAt()) {
        isWanted = keys.test(key.group(1));
      }
      text.append(isWanted ? line : "").append('\n');
    }
    return new ConfigSourceFile(source.file(), text.toString());
  }

  private ConfigParseResult read(
      List<ConfigSourceFile> sources, BooleanSupplier cancelled, Predicate<String> keys) {
    var errors = new ArrayList<ConfigError>();
    var files = new ArrayList<YamlNode.Mapping>();
    boolean isComplete = true;
    for (var source : sources) {
      int known = errors.size();
      var file = BoundedYamlParser.parse(source, errors);
      file.ifPresent(files::add);
      isComplete &= file.isPresent() || errors.size() == known;
    }
    if (!isComplete) {
      // Whatever refers to the unreadable file would be reported too.
      return new ConfigParseResult.Invalid(errors.stream().distinct().sorted().toList());
    }
    var merged =
        files.stream()
            .reduce((first, second) -> merge(first, second, errors))
            .orElse(YamlNode.Mapping.EMPTY);
    var context = new ConfigParseContext(errors, cancelled);
    try {
      var entries = merged.entries().stream().filter(entry -> keys.test(entry.key())).toList();
      var configuration =
          Configuration.SECTION.read(new YamlNode.Mapping(merged.position(), entries), "", context);
      context.runDeferredChecks();
      if (errors.isEmpty()) {
        return new ConfigParseResult.Valid(configuration.orElseThrow());
      }
    } catch (ConfigParseContext.ParseAbortedException e) {
      errors.add(
          SourcePosition.start(merged.position().file()).error("", String.valueOf(e.getMessage())));
    }
    return new ConfigParseResult.Invalid(errors.stream().distinct().sorted().toList());
  }

  private static YamlNode.Mapping merge(
      YamlNode.Mapping first, YamlNode.Mapping second, List<ConfigError> errors) {
    var entries = new LinkedHashMap<String, YamlNode.Entry>();
    Stream.concat(first.entries().stream(), second.entries().stream())
        .forEach(entry -> entries.merge(entry.key(), entry, (a, b) -> merge(a, b, errors)));
    return new YamlNode.Mapping(first.position(), List.copyOf(entries.values()));
  }

  private static YamlNode.Entry merge(
      YamlNode.Entry first, YamlNode.Entry second, List<ConfigError> errors) {
    var value = first.value();
    if (value instanceof YamlNode.Sequence head
        && second.value() instanceof YamlNode.Sequence tail) {
      var items = Stream.concat(head.items().stream(), tail.items().stream());
      value = new YamlNode.Sequence(head.position(), items.toList());
    } else if (value instanceof YamlNode.Mapping one
        && second.value() instanceof YamlNode.Mapping other) {
      value = merge(one, other, errors);
    } else {
      var key = ConfigErrorText.sanitize(second.key());
      var message = "duplicate key '%s': already defined at %s".formatted(key, first.position());
      errors.add(second.position().error(key, message));
    }
    return new YamlNode.Entry(first.position(), first.key(), value);
  }
}
