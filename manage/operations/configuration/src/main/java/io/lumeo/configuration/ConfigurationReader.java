package io.lumeo.configuration;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/// Parses and validates a [Configuration]. Reports up to a thousand mistakes at once, each with its
/// position. Reads only its input. Safe for use by several threads.
public final class ConfigurationReader {

  public ConfigurationReader() {}

  /// Reads a configuration from its files, in this order: lists of several files are one after the
  /// other, blocks are merged, and what two files say about the same key is a mistake.
  public ReadResult read(List<SourceText> sources) {
    return read(sources, () -> false);
  }

  /// The same, refused as soon as `cancelled` says so.
  public ReadResult read(List<SourceText> sources, BooleanSupplier cancelled) {
    var mistakes = new ArrayList<Mistake>();
    var merge = new Merge(mistakes);
    for (var source : sources) {
      YamlText.parse(source, mistakes).ifPresent(merge::add);
    }
    var reading = new Reading(mistakes, cancelled);
    var configuration = Optional.<Configuration>empty();
    try {
      configuration = ConfigurationKeys.SHAPE.read(merge.whole(), "", reading);
      reading.end();
    } catch (Reading.Abandoned e) {
      var place = merge.whole().place();
      mistakes.add(new Mistake(place.file(), 1, 1, "", String.valueOf(e.getMessage())));
    }
    return configuration
        .filter(any -> mistakes.isEmpty())
        .<ReadResult>map(ReadResult.Valid::new)
        .orElseGet(() -> new ReadResult.Refused(mistakes.stream().distinct().sorted().toList()));
  }
}
