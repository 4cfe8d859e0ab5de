package io.lumeo.configuration.syntax;

import static io.lumeo.common.text.YamlWriter.flow;

import io.lumeo.block.StorageException;
import io.lumeo.problem.RemedyAction;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import org.snakeyaml.engine.v2.api.LoadSettings;
import org.snakeyaml.engine.v2.events.CollectionEndEvent;
import org.snakeyaml.engine.v2.events.CollectionStartEvent;
import org.snakeyaml.engine.v2.events.Event;
import org.snakeyaml.engine.v2.events.MappingStartEvent;
import org.snakeyaml.engine.v2.events.NodeEvent;
import org.snakeyaml.engine.v2.events.ScalarEvent;
import org.snakeyaml.engine.v2.parser.ParserImpl;
import org.snakeyaml.engine.v2.scanner.StreamReader;

/// Edits a valid YAML file in place, so that its comments and layout stay.
///
/// A path is a list of keys (strings) and list indexes (integers). Values are strings, numbers,
/// booleans, lists and maps. Each edit is parsed again and compared with the same edit made on the
/// data, and refused if they differ: so neither an alias nor a hostile value can change anything
/// else.
public record YamlEditor(ConfigSourceFile source) {
  /// A node with its span in the text. The children of a mapping alternate keys and values.
  private record Node(Event event, int start, int end, int column, List<Node> children) {
    boolean isFlow() {
      return event instanceof CollectionStartEvent collection && collection.isFlow();
    }

    Optional<Node> child(Object step) {
      if (step instanceof Integer index) {
        return children.stream().skip(index).findFirst();
      }
      for (int i = 0; event instanceof MappingStartEvent && i < children.size(); i += 2) {
        if (children.get(i).event instanceof ScalarEvent key && key.getValue().equals(step)) {
          return Optional.of(children.get(i + 1));
        }
      }
      return Optional.empty();
    }
  }

  /// A number or boolean as it was written.
  private record UnquotedScalar(String text) {
    @Override
    public String toString() {
      return text;
    }
  }

  /// Creates a file with a list of one mapping.
  ///
  /// @param comment its first line
  /// @throws StorageException.Refused if the item would not read back unchanged
  public static YamlEditor ofList(String file, String comment, String key, Map<String, Object> item)
      throws StorageException.Refused {
    return new YamlEditor(new ConfigSourceFile(file, entry(key, List.of())))
        .verified(
            "%s\n%s:\n  - %s\n".formatted(comment, flow(key), String.join("\n    ", entries(item))),
            List.of(key),
            items -> asList(items).add(plain(item)));
  }

  /// The data at a path, with scalars as strings; empty if there is none.
  public Optional<Object> get(List<Object> path) {
    return copy(path).map(YamlEditor::plain);
  }

  /// A mutable copy of the data at a path, whose scalars keep their types when it is written again.
  /// Only text is a string.
  public Optional<Object> copy(List<Object> path) {
    var value = parse().map(YamlEditor::typed);
    for (var step : path) {
      value = value.flatMap(parent -> child(parent, step));
    }
    return value;
  }

  /// Sets a key of a mapping, creating missing parents.
  ///
  /// @throws StorageException.Refused if the edit would affect other values
  public YamlEditor set(List<Object> path, Object value) throws StorageException.Refused {
    var key = (String) path.getLast();
    var parentPath = path.subList(0, path.size() - 1);
    if (!parentPath.isEmpty() && get(parentPath).isEmpty()) {
      return set(parentPath, Map.of(key, value));
    }
    var parent = collection(parentPath);
    var old = parent.child(key);
    var text =
        old.isPresent() ? replaced(parent, old.get(), value) : added(parent, entry(key, value), "");
    return verified(text, parentPath, map -> asMap(map).put(key, plain(value)));
  }

  /// Adds a mapping at the end of a list.
  ///
  /// @throws StorageException.Refused if the edit would affect other values
  public YamlEditor append(List<Object> path, Map<String, Object> item)
      throws StorageException.Refused {
    var list = collection(path);
    var indent = "\n" + " ".repeat(list.column + 2);
    var text =
        list.isFlow()
            ? added(list, flow(item), "")
            : added(list, String.join(indent, entries(item)), "- ");
    return verified(text, path, items -> asList(items).add(plain(item)));
  }

  /// Removes an item of a list.
  ///
  /// @throws StorageException.Refused if the edit would affect other values
  public YamlEditor remove(List<Object> path, int index) throws StorageException.Refused {
    var list = collection(path);
    var items = list.children;
    if (items.size() == 1) {
      return set(path, List.of());
    }
    var item = items.get(index);
    String text;
    if (!list.isFlow()) {
      int line = source.text().lastIndexOf('\n', source.text().lastIndexOf('-', item.start - 1));
      text = spliced(line, endOfLine(item.end), "");
    } else if (index == 0) {
      text = spliced(item.start, items.get(1).start, "");
    } else {
      text = spliced(items.get(index - 1).end, item.end, "");
    }
    return verified(text, path, all -> asList(all).remove(index));
  }

  // --- the text

  private String replaced(Node parent, Node old, Object value) {
    // The dashes of a list may stand below its key; brackets must be indented.
    var indent = !parent.isFlow() && old.column <= parent.column ? "  " : "";
    return spliced(old.start, old.end, (old.start == old.end ? " " : indent) + flow(value));
  }

  private String added(Node parent, String entry, String dash) {
    if (parent.children.isEmpty()) {
      return spliced(parent.end - 1, parent.end - 1, entry);
    }
    int end = parent.children.getLast().end;
    return parent.isFlow()
        ? spliced(end, end, ", " + entry)
        : spliced(endOfLine(end), endOfLine(end), "\n" + " ".repeat(parent.column) + dash + entry);
  }

  private String spliced(int start, int end, String insert) {
    return source.text().substring(0, start) + insert + source.text().substring(end);
  }

  private int endOfLine(int index) {
    int end = source.text().indexOf('\n', index);
    return end < 0 ? source.text().length() : end;
  }

  private static List<String> entries(Map<String, Object> map) {
    return map.entrySet().stream().map(e -> entry(e.getKey(), e.getValue())).toList();
  }

  private static String entry(String key, Object value) {
    return flow(key) + ": " + flow(value);
  }

  private Node collection(List<Object> path) throws StorageException.Refused {
    var settings = LoadSettings.builder().build();
    var events = new ParserImpl(settings, new StreamReader(settings, source.text()));
    var node = Optional.<Node>empty();
    while (node.isEmpty() && events.hasNext()) {
      if (events.next() instanceof NodeEvent root) {
        node = Optional.of(node(root, events));
      }
    }
    for (var step : path) {
      node = node.flatMap(parent -> parent.child(step));
    }
    return node.filter(found -> found.event instanceof CollectionStartEvent)
        .orElseThrow(this::unsafeEdit);
  }

  private Node node(Event event, Iterator<Event> events) {
    var mark = event.getStartMark().orElseThrow();
    int start = offset(mark.getIndex());
    var last = event;
    var children = new ArrayList<Node>();
    if (event instanceof CollectionStartEvent collection) {
      for (last = events.next(); !(last instanceof CollectionEndEvent); last = events.next()) {
        children.add(node(last, events));
      }
      if (!collection.isFlow()) { // the parser ends it only after the comments that follow
        return new Node(event, start, children.getLast().end, mark.getColumn(), children);
      }
    }
    var span = source.text().substring(start, offset(last.getEndMark().orElseThrow().getIndex()));
    return new Node(
        event, start, start + span.stripTrailing().length(), mark.getColumn(), children);
  }

  private int offset(int codePoints) {
    return source.text().offsetByCodePoints(0, codePoints);
  }

  // --- the data

  private YamlEditor verified(String text, List<Object> path, Consumer<Object> edit)
      throws StorageException.Refused {
    var expected = data().orElseThrow();
    var target = expected;
    for (var step : path) {
      target = child(target, step).orElseThrow();
    }
    edit.accept(target);
    var edited = new YamlEditor(new ConfigSourceFile(source.file(), text));
    if (!edited.data().equals(Optional.of(expected))) {
      throw unsafeEdit();
    }
    return edited;
  }

  private StorageException.Refused unsafeEdit() {
    return new StorageException.Refused(
        "cannot edit %s without affecting other values, possibly because of a YAML alias"
            .formatted(source.file()),
        RemedyAction.APPLY_CONFIG.of().withInstruction("edit the file and run '{command}'"));
  }

  private Optional<Object> data() {
    return parse().map(YamlEditor::plain);
  }

  private Optional<YamlNode.Mapping> parse() {
    var errors = new ArrayList<ConfigError>();
    return BoundedYamlParser.parse(source, errors).filter(_ -> errors.isEmpty());
  }

  private static Optional<Object> child(Object parent, Object step) {
    return switch (parent) {
      case Map<?, ?> map -> Optional.ofNullable(map.get(step));
      case List<?> list when step instanceof Integer index && index < list.size() ->
          Optional.of(list.get(index));
      default -> Optional.empty();
    };
  }

  private static Object typed(YamlNode node) {
    return switch (node) {
      case YamlNode.Mapping mapping -> {
        var entries = new LinkedHashMap<String, Object>();
        mapping.entries().forEach(entry -> entries.put(entry.key(), typed(entry.value())));
        yield entries;
      }
      case YamlNode.Sequence sequence -> sequence.items().stream().map(YamlEditor::typed).toList();
      case YamlNode.Scalar scalar ->
          scalar.type() == YamlNode.Type.TEXT ? scalar.text() : new UnquotedScalar(scalar.text());
    };
  }

  /// A mutable copy with scalars as strings.
  private static Object plain(Object value) {
    var entries = new LinkedHashMap<Object, Object>();
    switch (value) {
      case YamlNode.Mapping mapping ->
          mapping.entries().forEach(e -> entries.put(e.key(), plain(e.value())));
      case Map<?, ?> map -> map.forEach((key, item) -> entries.put(key, plain(item)));
      case YamlNode.Sequence sequence -> {
        return plain(sequence.items());
      }
      case List<?> list -> {
        return new ArrayList<>(list.stream().map(YamlEditor::plain).toList());
      }
      default -> {
        return value instanceof YamlNode.Scalar scalar ? scalar.text() : Objects.toString(value);
      }
    }
    return entries;
  }

  @SuppressWarnings("unchecked") // made by plain
  private static Map<Object, Object> asMap(Object data) {
    return (Map<Object, Object>) data;
  }

  @SuppressWarnings("unchecked") // made by plain
  private static List<Object> asList(Object data) {
    return (List<Object>) data;
  }
}
