package io.lumeo.configuration;

import io.lumeo.configuration.syntax.Mistake;
import io.lumeo.configuration.syntax.Place;
import io.lumeo.configuration.syntax.Reading;
import io.lumeo.configuration.syntax.SourceText;
import io.lumeo.configuration.syntax.Words;
import io.lumeo.configuration.syntax.Yaml;
import io.lumeo.configuration.syntax.YamlText;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/// Parses and validates a [Configuration]. Reports up to 1,000 errors in one pass, each with its
/// position. Performs no I/O. Thread-safe.
public final class ConfigurationReader {
  public ConfigurationReader() {}

  /// Parses the files in order. Lists are concatenated and mappings are merged; any other key
  /// defined in two files is an error.
  public ReadResult read(List<SourceText> sources) {
    return read(sources, () -> false);
  }

  /// Parses the files, and stops with an error once `cancelled` returns true.
  public ReadResult read(List<SourceText> sources, BooleanSupplier cancelled) {
    var mistakes = new ArrayList<Mistake>();
    var whole =
        sources.stream()
            .flatMap(source -> YamlText.parse(source, mistakes).stream())
            .reduce((first, second) -> merge(first, second, mistakes))
            .orElse(Yaml.Mapping.EMPTY);
    var reading = new Reading(mistakes, cancelled);
    try {
      var configuration = Configuration.SECTION.read(whole, "", reading);
      reading.end();
      if (mistakes.isEmpty()) {
        return new ReadResult.Valid(configuration.orElseThrow());
      }
    } catch (Reading.Abandoned e) {
      mistakes.add(Place.start(whole.place().file()).mistake("", String.valueOf(e.getMessage())));
    }
    return new ReadResult.Refused(mistakes.stream().distinct().sorted().toList());
  }

  private static Yaml.Mapping merge(
      Yaml.Mapping first, Yaml.Mapping second, List<Mistake> mistakes) {
    var entries = new LinkedHashMap<String, Yaml.Entry>();
    Stream.concat(first.entries().stream(), second.entries().stream())
        .forEach(entry -> entries.merge(entry.key(), entry, (a, b) -> merge(a, b, mistakes)));
    return new Yaml.Mapping(first.place(), List.copyOf(entries.values()));
  }

  private static Yaml.Entry merge(Yaml.Entry first, Yaml.Entry second, List<Mistake> mistakes) {
    var value = first.value();
    if (value instanceof Yaml.Sequence head && second.value() instanceof Yaml.Sequence tail) {
      var items = Stream.concat(head.items().stream(), tail.items().stream());
      value = new Yaml.Sequence(head.place(), items.toList());
    } else if (value instanceof Yaml.Mapping one && second.value() instanceof Yaml.Mapping other) {
      value = merge(one, other, mistakes);
    } else {
      var key = Words.shown(second.key());
      var message =
          "duplicate key '%s': already defined at %s".formatted(key, first.place());
      mistakes.add(second.place().mistake(key, message));
    }
    return new Yaml.Entry(first.place(), first.key(), value);
  }
}
