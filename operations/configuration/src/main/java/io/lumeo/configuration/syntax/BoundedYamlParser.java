package io.lumeo.configuration.syntax;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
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

/// Parses text into [YamlNode] with limits on every dimension, so that a hostile file is refused
/// before it costs memory or stack.
public final class BoundedYamlParser {
  public static final int MAX_CHARACTERS = 1 << 20;
  static final int MAX_DEPTH = 16;

  /// Aliases repeat what they stand for, so that a short file can be a large configuration.
  static final int MAX_VALUES = 50_000;

  /// Limits the alias expansion of long values and keys.
  private static final int MAX_EXPANDED_CHARACTERS = 4 * MAX_CHARACTERS;

  private static final Pattern RESERVED_START =
      Pattern.compile("[:\\[,-]\\s*([@%`]|\\*(?![A-Za-z0-9_]))");

  private final String file;
  private final List<ConfigError> errors;
  private int values;
  private long characters;

  private BoundedYamlParser(String file, List<ConfigError> errors) {
    this.file = file;
    this.errors = errors;
  }

  /// Returns the file's root mapping, or empty if it has none. Errors are added to the given list.
  public static Optional<YamlNode.Mapping> parse(
      ConfigSourceFile source, List<ConfigError> errors) {
    var root = parseAny(source, errors).orElse(null);
    if (root instanceof YamlNode.Mapping mapping) {
      return Optional.of(mapping);
    }
    if (root != null
        && !(root instanceof YamlNode.Scalar scalar && scalar.type() == YamlNode.Type.NULL)) {
      errors.add(
          root.position()
              .error("", "expected keys such as 'hosts:' but found " + root.description()));
    }
    return Optional.empty();
  }

  /// Parses a file of a foreign format, with any root.
  public static Optional<YamlNode> parseAny(ConfigSourceFile source, List<ConfigError> errors) {
    return new BoundedYamlParser(source.file(), errors).value(source.text());
  }

  private Optional<YamlNode> value(String text) {
    if (text.length() > MAX_CHARACTERS) {
      addError(
          SourcePosition.start(file),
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
      addError(position(mark), "invalid YAML: " + ConfigErrorText.sanitize(problem(e, text)));
    } catch (YamlEngineException e) {
      addError(
          SourcePosition.start(file),
          "invalid YAML: " + ConfigErrorText.sanitize(String.valueOf(e.getMessage())));
    }
    return Optional.empty();
  }

  /// The parser's own words do not help with the most common mistakes.
  private static String problem(MarkedYamlEngineException failure, String text) {
    var message = String.valueOf(failure.getProblem());
    if (message.contains("(TAB)")) {
      return "tabs are not allowed here; indent with spaces";
    }
    return failure
        .getContextMark()
        .or(failure::getProblemMark)
        .flatMap(mark -> text.lines().skip(mark.getLine()).findFirst())
        .map(RESERVED_START::matcher)
        .filter(Matcher::find)
        .map(value ->
            "a value that starts with %s is special; put it in quotes".formatted(value.group(1)))
        .orElse(message);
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
            addError(
                position(start.getStartMark()),
                "is nested deeper than %d levels".formatted(MAX_DEPTH));
            return false;
          }
        }
        case CollectionEndEvent end -> depth--;
        case DocumentStartEvent start -> {
          if (++documents > 1) {
            addError(
                position(start.getStartMark()),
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

  private Optional<YamlNode> convert(Node node, int depth) {
    if (node instanceof ScalarNode scalar) {
      characters += scalar.getValue().length();
    }
    if (++values > MAX_VALUES || characters > MAX_EXPANDED_CHARACTERS || depth > MAX_DEPTH) {
      if (values <= MAX_VALUES + 1) {
        addError(position(node.getStartMark()), "has too many values; check for circular aliases");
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

  private YamlNode.Mapping mapping(MappingNode node, int depth) {
    var entries = new ArrayList<YamlNode.Entry>();
    var seen = new HashMap<String, SourcePosition>();
    for (var tuple : node.getValue()) {
      if (isOverLimit()) {
        break;
      }
      if (!(tuple.getKeyNode() instanceof ScalarNode keyNode)) {
        addError(position(tuple.getKeyNode().getStartMark()), "a key must be a scalar");
        continue;
      }
      var key = keyNode.getValue();
      characters += key.length();
      var position = position(keyNode.getStartMark());
      var first = seen.putIfAbsent(key, position);
      if (first != null) {
        addError(
            position,
            "duplicate key '%s': already defined on line %d"
                .formatted(ConfigErrorText.sanitize(key), first.line()));
        continue;
      }
      convert(tuple.getValueNode(), depth + 1)
          .ifPresent(value -> entries.add(new YamlNode.Entry(position, key, value)));
    }
    return new YamlNode.Mapping(position(node.getStartMark()), List.copyOf(entries));
  }

  private YamlNode.Sequence sequence(SequenceNode node, int depth) {
    var items = new ArrayList<YamlNode>();
    for (var item : node.getValue()) {
      if (isOverLimit()) {
        break;
      }
      convert(item, depth + 1).ifPresent(items::add);
    }
    return new YamlNode.Sequence(position(node.getStartMark()), List.copyOf(items));
  }

  /// The file is already rejected, and each alias would repeat its errors.
  private boolean isOverLimit() {
    return values > MAX_VALUES || errors.size() >= ConfigParseContext.MAX_ERRORS;
  }

  private YamlNode.Scalar scalar(ScalarNode node) {
    var start = node.getStartMark().map(Mark::getIndex).orElse(0);
    var end = node.getEndMark().map(Mark::getIndex).orElse(start);
    var length = node.getValue().codePointCount(0, node.getValue().length());
    var quotes = node.getScalarStyle() == ScalarStyle.PLAIN ? 0 : 2;
    return new YamlNode.Scalar(
        position(node.getStartMark()),
        node.getValue(),
        type(node),
        end - start == length + quotes,
        start,
        end);
  }

  private YamlNode.Type type(ScalarNode node) {
    var tag = node.getTag();
    if (tag.equals(Tag.STR)) {
      return YamlNode.Type.TEXT;
    } else if (tag.equals(Tag.INT)) {
      return YamlNode.Type.INTEGER;
    } else if (tag.equals(Tag.FLOAT)) {
      return YamlNode.Type.DECIMAL;
    } else if (tag.equals(Tag.BOOL)) {
      return YamlNode.Type.BOOLEAN;
    } else if (tag.equals(Tag.NULL)) {
      return YamlNode.Type.NULL;
    }
    addError(
        position(node.getStartMark()),
        "unsupported tag '%s'".formatted(ConfigErrorText.sanitize(tag.getValue())));
    return YamlNode.Type.TEXT;
  }

  private SourcePosition position(Optional<Mark> mark) {
    return mark.map(at -> new SourcePosition(file, at.getLine() + 1, at.getColumn() + 1))
        .orElse(SourcePosition.start(file));
  }

  private void addError(SourcePosition position, String message) {
    errors.add(position.error("", message));
  }
}
