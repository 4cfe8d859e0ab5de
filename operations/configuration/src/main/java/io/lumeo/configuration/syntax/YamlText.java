package io.lumeo.configuration.syntax;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Optional;
import org.snakeyaml.engine.v2.api.LoadSettings;
import org.snakeyaml.engine.v2.common.ScalarStyle;
import org.snakeyaml.engine.v2.composer.Composer;
import org.snakeyaml.engine.v2.events.CollectionEndEvent;
import org.snakeyaml.engine.v2.events.CollectionStartEvent;
import org.snakeyaml.engine.v2.events.DocumentStartEvent;
import org.snakeyaml.engine.v2.exceptions.Mark;
import org.snakeyaml.engine.v2.exceptions.MarkedYamlEngineException;
import org.snakeyaml.engine.v2.exceptions.YamlEngineException;
import org.snakeyaml.engine.v2.nodes.MappingNode;
import org.snakeyaml.engine.v2.nodes.Node;
import org.snakeyaml.engine.v2.nodes.ScalarNode;
import org.snakeyaml.engine.v2.nodes.SequenceNode;
import org.snakeyaml.engine.v2.nodes.Tag;
import org.snakeyaml.engine.v2.parser.ParserImpl;
import org.snakeyaml.engine.v2.scanner.StreamReader;

/// Parses text into [Yaml] with limits on every dimension, so that a hostile file is refused before
/// it costs memory or stack.
public final class YamlText {
  public static final int MAX_CHARACTERS = 1 << 20;
  static final int MAX_DEPTH = 16;

  /// Aliases repeat what they stand for, so that a short file can be a large configuration.
  static final int MAX_VALUES = 50_000;

  /// Limits the alias expansion of long values and keys.
  private static final int MAX_EXPANDED_CHARACTERS = 4 * MAX_CHARACTERS;

  private final String file;
  private final List<Mistake> mistakes;
  private int values;
  private long characters;

  private YamlText(String file, List<Mistake> mistakes) {
    this.file = file;
    this.mistakes = mistakes;
  }

  /// Returns the file's root mapping, or empty if it has none. Errors are added to the given list.
  public static Optional<Yaml.Mapping> parse(SourceText source, List<Mistake> mistakes) {
    var root = parseAny(source, mistakes).orElse(null);
    if (root instanceof Yaml.Mapping mapping) {
      return Optional.of(mapping);
    }
    if (root != null
        && !(root instanceof Yaml.Scalar scalar && scalar.type() == Yaml.Type.NOTHING)) {
      mistakes.add(
          root.place().mistake("", "expected keys such as 'hosts:' but found " + root.kind()));
    }
    return Optional.empty();
  }

  /// Parses a file of a foreign format, with any root.
  public static Optional<Yaml> parseAny(SourceText source, List<Mistake> mistakes) {
    return new YamlText(source.file(), mistakes).value(source.text());
  }

  private Optional<Yaml> value(String text) {
    if (text.length() > MAX_CHARACTERS) {
      refuse(
          Place.start(file),
          "is larger than %d characters; split it into files in conf.d".formatted(MAX_CHARACTERS));
      return Optional.empty();
    }
    var settings =
        LoadSettings.builder()
            .setLabel(file)
            .setCodePointLimit(MAX_CHARACTERS)
            .setMaxAliasesForCollections(MAX_VALUES)
            // This class reports both, in one pass.
            .setAllowDuplicateKeys(true)
            .setAllowNonScalarKeys(true)
            .build();
    try {
      return isBounded(text, settings)
          ? new Composer(settings, events(text, settings))
              .getSingleNode()
              .flatMap(node -> convert(node, 0))
          : Optional.empty();
    } catch (MarkedYamlEngineException e) {
      var mark = e.getProblemMark().or(e::getContextMark);
      refuse(place(mark), "invalid YAML: " + Words.shown(problem(e)));
    } catch (YamlEngineException e) {
      refuse(Place.start(file), "invalid YAML: " + Words.shown(String.valueOf(e.getMessage())));
    }
    return Optional.empty();
  }

  /// The most common error has its advice beyond the length shown.
  private static String problem(MarkedYamlEngineException failure) {
    var said = String.valueOf(failure.getProblem());
    return said.contains("(TAB)") ? "tabs are not allowed here; indent with spaces" : said;
  }

  /// Checks the limits on the event stream first: composing is recursive, so deep nesting would
  /// overflow the stack.
  private boolean isBounded(String text, LoadSettings settings) {
    var depth = 0;
    var documents = 0;
    for (var events = events(text, settings); events.hasNext(); ) {
      switch (events.next()) {
        case CollectionStartEvent start -> {
          if (++depth > MAX_DEPTH) {
            refuse(
                place(start.getStartMark()),
                "is nested deeper than %d levels".formatted(MAX_DEPTH));
            return false;
          }
        }
        case CollectionEndEvent end -> depth--;
        case DocumentStartEvent start -> {
          if (++documents > 1) {
            refuse(
                place(start.getStartMark()),
                "only one YAML document is allowed; move this one to a file in conf.d");
            return false;
          }
        }
        default -> {}
      }
    }
    return true;
  }

  private static ParserImpl events(String text, LoadSettings settings) {
    return new ParserImpl(settings, new StreamReader(settings, text));
  }

  private Optional<Yaml> convert(Node node, int depth) {
    if (node instanceof ScalarNode scalar) {
      characters += scalar.getValue().length();
    }
    if (++values > MAX_VALUES || characters > MAX_EXPANDED_CHARACTERS || depth > MAX_DEPTH) {
      if (values <= MAX_VALUES + 1) {
        refuse(
            place(node.getStartMark()),
            "has too many values; check for circular aliases");
        values = MAX_VALUES + 1;
      }
      return Optional.empty();
    }
    return switch (node) {
      case MappingNode mapping -> Optional.of(mapping(mapping, depth));
      case SequenceNode sequence -> Optional.of(sequence(sequence, depth));
      case ScalarNode scalar -> Optional.of(scalar(scalar));
      default -> throw new AssertionError("unexpected node type: " + node.getClass());
    };
  }

  private Yaml.Mapping mapping(MappingNode node, int depth) {
    var entries = new ArrayList<Yaml.Entry>();
    var seen = new HashMap<String, Place>();
    for (var tuple : node.getValue()) {
      if (isOverLimit()) {
        break;
      }
      if (!(tuple.getKeyNode() instanceof ScalarNode keyNode)) {
        refuse(place(tuple.getKeyNode().getStartMark()), "a key must be a scalar");
        continue;
      }
      var key = keyNode.getValue();
      characters += key.length();
      var place = place(keyNode.getStartMark());
      var first = seen.putIfAbsent(key, place);
      if (first != null) {
        refuse(
            place,
            "duplicate key '%s': already defined on line %d"
                .formatted(Words.shown(key), first.line()));
        continue;
      }
      convert(tuple.getValueNode(), depth + 1)
          .ifPresent(value -> entries.add(new Yaml.Entry(place, key, value)));
    }
    return new Yaml.Mapping(place(node.getStartMark()), List.copyOf(entries));
  }

  private Yaml.Sequence sequence(SequenceNode node, int depth) {
    var items = new ArrayList<Yaml>();
    for (var item : node.getValue()) {
      if (isOverLimit()) {
        break;
      }
      convert(item, depth + 1).ifPresent(items::add);
    }
    return new Yaml.Sequence(place(node.getStartMark()), List.copyOf(items));
  }

  /// The file is already rejected, and each alias would repeat its errors.
  private boolean isOverLimit() {
    return values > MAX_VALUES || mistakes.size() >= Reading.MAX_MISTAKES;
  }

  private Yaml.Scalar scalar(ScalarNode node) {
    var start = node.getStartMark().map(Mark::getIndex).orElse(0);
    var end = node.getEndMark().map(Mark::getIndex).orElse(start);
    var length = node.getValue().codePointCount(0, node.getValue().length());
    var quotes = node.getScalarStyle() == ScalarStyle.PLAIN ? 0 : 2;
    return new Yaml.Scalar(
        place(node.getStartMark()),
        node.getValue(),
        type(node),
        end - start == length + quotes,
        start,
        end);
  }

  private Yaml.Type type(ScalarNode node) {
    var tag = node.getTag();
    if (tag.equals(Tag.STR)) {
      return Yaml.Type.TEXT;
    } else if (tag.equals(Tag.INT)) {
      return Yaml.Type.WHOLE;
    } else if (tag.equals(Tag.FLOAT)) {
      return Yaml.Type.DECIMAL;
    } else if (tag.equals(Tag.BOOL)) {
      return Yaml.Type.TRUTH;
    } else if (tag.equals(Tag.NULL)) {
      return Yaml.Type.NOTHING;
    }
    refuse(
        place(node.getStartMark()),
        "unsupported tag '%s'".formatted(Words.shown(tag.getValue())));
    return Yaml.Type.TEXT;
  }

  private Place place(Optional<Mark> mark) {
    return mark.map(at -> new Place(file, at.getLine() + 1, at.getColumn() + 1))
        .orElse(Place.start(file));
  }

  private void refuse(Place place, String message) {
    mistakes.add(place.mistake("", message));
  }
}
