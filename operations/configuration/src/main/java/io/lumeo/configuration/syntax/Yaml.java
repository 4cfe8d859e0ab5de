package io.lumeo.configuration.syntax;

import java.util.List;
import java.util.Optional;

/// A YAML node with its position.
public sealed interface Yaml {
  Place place();

  /// Its description for messages: `a list`, `the number 5`.
  String kind();

  /// The value of a key, if this is a mapping that has it.
  default Optional<Yaml> get(String key) {
    return Optional.empty();
  }

  /// A single value.
  ///
  /// @param verbatim whether the text stands in the file as it is, so that a column in it is a
  ///   column in the file
  /// @param start where its text starts, quotes included, in code points from the top of the file
  /// @param end where it ends
  record Scalar(Place place, String text, Type type, boolean verbatim, int start, int end)
      implements Yaml {
    @Override
    public String kind() {
      return switch (type) {
        case TEXT -> "the text '" + Words.shown(text) + "'";
        case WHOLE, DECIMAL -> "the number " + Words.shown(text);
        case TRUTH -> text;
        case NOTHING -> "nothing";
      };
    }

    /// Returns the best known position of the character at `offset`.
    Place at(int offset) {
      if (!verbatim || offset == 0) {
        return place;
      }
      var quotes = end - start > text.codePointCount(0, text.length()) ? 1 : 0;
      return place.shiftedBy(quotes + offset);
    }
  }

  enum Type {
    TEXT,
    WHOLE,
    DECIMAL,
    TRUTH,
    NOTHING
  }

  record Sequence(Place place, List<Yaml> items) implements Yaml {
    @Override
    public String kind() {
      return "a list";
    }
  }

  record Mapping(Place place, List<Entry> entries) implements Yaml {
    public static final Mapping EMPTY = new Mapping(Place.start(""), List.of());

    @Override
    public String kind() {
      return "a mapping";
    }

    @Override
    public Optional<Yaml> get(String key) {
      return entries.stream().filter(e -> e.key().equals(key)).map(Entry::value).findFirst();
    }
  }

  record Entry(Place place, String key, Yaml value) {}
}
