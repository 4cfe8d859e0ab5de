package io.lumeo.configuration.syntax;

import java.util.List;
import java.util.Optional;

/// A YAML node with its position.
public sealed interface YamlNode {
  SourcePosition position();

  /// Its description for messages: `a list`, `the number 5`.
  String description();

  /// The value of a key, if this is a mapping that has it.
  default Optional<YamlNode> get(String key) {
    return Optional.empty();
  }

  /// A single value.
  ///
  /// @param verbatim whether the text stands in the file as it is, so that a column in it is a
  ///   column in the file
  /// @param start where its text starts, quotes included, in code points from the top of the file
  /// @param end where it ends
  record Scalar(
      SourcePosition position, String text, Type type, boolean verbatim, int start, int end)
      implements YamlNode {
    @Override
    public String description() {
      return switch (type) {
        case TEXT -> "the text '" + ConfigErrorText.sanitize(text) + "'";
        case INTEGER, DECIMAL -> "the number " + ConfigErrorText.sanitize(text);
        case BOOLEAN -> text;
        case NULL -> "nothing";
      };
    }

    /// Returns the best known position of the character at `offset`.
    SourcePosition at(int offset) {
      if (!verbatim || offset == 0) {
        return position;
      }
      var quotes = end - start > text.codePointCount(0, text.length()) ? 1 : 0;
      return position.shiftedBy(quotes + offset);
    }
  }

  enum Type {
    TEXT,
    INTEGER,
    DECIMAL,
    BOOLEAN,
    NULL
  }

  record Sequence(SourcePosition position, List<YamlNode> items) implements YamlNode {
    @Override
    public String description() {
      return "a list";
    }
  }

  record Mapping(SourcePosition position, List<Entry> entries) implements YamlNode {
    public static final Mapping EMPTY = new Mapping(SourcePosition.start(""), List.of());

    @Override
    public String description() {
      return "a mapping";
    }

    @Override
    public Optional<YamlNode> get(String key) {
      return entries.stream().filter(e -> e.key().equals(key)).map(Entry::value).findFirst();
    }
  }

  record Entry(SourcePosition position, String key, YamlNode value) {}
}
