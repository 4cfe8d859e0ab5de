package io.lumeo.simulation;

import io.lumeo.cluster.protocol.ProtocolVersion;
import io.lumeo.testing.RepositoryPaths;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.RecordComponent;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/// The messages of a protocol version as `cluster/network` has recorded them, without those that
/// [NextProtocolVersion] introduces. Thread-safe.
final class RecordedWireSchema {
  private static final String FILE =
      "cluster/network/src/main/resources/io/lumeo/cluster/network/wire-%s.txt";

  private record Field(RecordComponent component, boolean known) {}

  /// By the names of the records.
  private final Map<String, Set<String>> fieldNames = new HashMap<>();

  private final Map<Class<?>, List<Field>> fields = new ConcurrentHashMap<>();

  RecordedWireSchema(ProtocolVersion version) {
    try {
      var lines =
          new ArrayList<>(
              Files.readAllLines(RepositoryPaths.root().resolve(FILE.formatted(version))));
      lines.removeIf(NextProtocolVersion::introduces);
      for (var line : lines) {
        var tokens = line.split(" ", -1);
        if (tokens[0].equals("record") || tokens[0].equals("field")) {
          var names = fieldNames.computeIfAbsent(tokens[1], _ -> new HashSet<>());
          if (tokens[0].equals("field")) {
            names.add(tokens[2]);
          }
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  boolean has(Object message) {
    return fieldNames.containsKey(name(message.getClass()));
  }

  /// The message as received if one end runs this version: newer fields are null or empty.
  @SuppressWarnings("unchecked") // it is made again by its own constructor
  <T> T trimmed(T message) {
    return (T) trim(message);
  }

  private @Nullable Object trim(@Nullable Object value) {
    return switch (value) {
      case Record item when has(item) -> trimFields(item);
      case List<?> items -> items.stream().map(this::trim).toList();
      case null, default -> value;
    };
  }

  private Record trimFields(Record item) {
    var all = fields.computeIfAbsent(item.getClass(), this::fieldsOf);
    var values = new Object[all.size()];
    var types = new Class<?>[all.size()];
    try {
      for (int at = 0; at < values.length; at++) {
        var component = all.get(at).component();
        types[at] = component.getType();
        if (all.get(at).known()) {
          values[at] = trim(component.getAccessor().invoke(item));
        } else if (types[at] == List.class) {
          values[at] = List.of();
        }
      }
      return item.getClass().getConstructor(types).newInstance(values);
    } catch (ReflectiveOperationException e) {
      throw new AssertionError(item + " requires fields of a later protocol version", e);
    }
  }

  private List<Field> fieldsOf(Class<?> type) {
    var known = fieldNames.get(name(type));
    return Arrays.stream(type.getRecordComponents())
        .map(component -> new Field(component, known.contains(component.getName())))
        .toList();
  }

  private static String name(Class<?> type) {
    return type.getNestHost().getSimpleName() + "." + type.getSimpleName();
  }
}
