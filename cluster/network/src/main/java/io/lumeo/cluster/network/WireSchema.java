package io.lumeo.cluster.network;

import io.lumeo.block.holder.VolumeHolder;
import io.lumeo.cluster.protocol.ProtocolVersion;
import io.lumeo.common.json.JsonRecordMapper;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.RecordComponent;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/// The message fields that a peer's protocol version supports. Receivers reject unknown fields, so
/// the newer peer omits those missing from the older version's `wire-VERSION.txt`.
///
/// Immutable.
final class WireSchema {
  /// The schema for a peer that supports all fields of this build.
  static final WireSchema CURRENT = new WireSchema(Map.of());

  private static final Map<ProtocolVersion, WireSchema> OLDER = new ConcurrentHashMap<>();

  /// Field names by record name. Unlisted records are sent unchanged.
  private final Map<String, Set<String>> known;

  private WireSchema(Map<String, Set<String>> known) {
    this.known = known;
  }

  /// @param peer a version that does not conflict with this build's
  static WireSchema of(ProtocolVersion peer) {
    return peer.isBefore(ProtocolVersion.CURRENT)
        ? OLDER.computeIfAbsent(peer, WireSchema::read)
        : CURRENT;
  }

  /// As [JsonRecordMapper#fields].
  Map<String, @Nullable Object> fields(Record message) {
    var tree = JsonRecordMapper.fields(message);
    if (!known.isEmpty()) {
      trim(message, tree);
    }
    return tree;
  }

  private void trim(@Nullable Object value, @Nullable Object tree) {
    switch (value) {
      case VolumeHolder holder -> trim(holder.serialized(), tree);
      case Record item when tree instanceof Map<?, ?> fields -> {
        var names = known.get(RpcMessageCodec.name(item.getClass()));
        for (var component : item.getClass().getRecordComponents()) {
          if (names == null || names.contains(component.getName())) {
            trim(valueOf(component, item), fields.get(component.getName()));
          } else {
            fields.remove(component.getName());
          }
        }
      }
      case Collection<?> items when tree instanceof List<?> trees -> {
        var next = trees.iterator();
        items.forEach(item -> trim(item, next.next()));
      }
      case Map<?, ?> items when tree instanceof Map<?, ?> trees ->
          items.forEach((key, item) -> trim(item, trees.get(key)));
      case Optional<?> optional -> optional.ifPresent(item -> trim(item, tree));
      case null, default -> {} // it has no fields
    }
  }

  private static @Nullable Object valueOf(RecordComponent component, Record item) {
    try {
      return component.getAccessor().invoke(item);
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException(component + " of a message cannot be read", e);
    }
  }

  private static WireSchema read(ProtocolVersion version) {
    var file = "wire-%s.txt".formatted(version);
    try (var text = Objects.requireNonNull(WireSchema.class.getResourceAsStream(file), file)) {
      return parse(new String(text.readAllBytes(), StandardCharsets.UTF_8).lines().toList());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /// Parses the lines of a recorded schema.
  static WireSchema parse(Collection<String> recording) {
    var known = new HashMap<String, Set<String>>();

    for (var line : recording) {
      var tokens = line.split(" ", -1);
      if (tokens[0].equals("record") || tokens[0].equals("field")) {
        var names = known.computeIfAbsent(tokens[1], _ -> new HashSet<>());
        if (tokens[0].equals("field")) {
          names.add(tokens[2]);
        }
      }
    }
    return new WireSchema(known);
  }
}
