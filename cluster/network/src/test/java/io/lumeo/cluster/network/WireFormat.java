package io.lumeo.cluster.network;

import com.fasterxml.jackson.annotation.JsonEnumDefaultValue;
import io.lumeo.block.aio.Payload;
import io.lumeo.cluster.protocol.ClusterRequest;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.files.FileListingPage;
import io.lumeo.cluster.protocol.files.FileListingQuery;
import io.lumeo.cluster.protocol.files.FileVersion;
import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.common.json.JsonTypes;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.nio.channels.Channels;
import java.time.Instant;
import java.util.Arrays;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/// Describes all that this build can put on the wire, as lines that each state one fact. A later
/// version is compatible if it only adds lines.
final class WireFormat {
  static final FileListingQuery LISTING_QUERY =
      new FileListingQuery(FileListingQuery.Scope.VERSIONS, "a/", "/", "a/ä", 1, 2);

  /// A page in which all fields differ.
  static final FileListingPage LISTING =
      new FileListingPage(
          List.of(
              new FileVersion(
                  1,
                  "a/ä",
                  2,
                  Instant.ofEpochSecond(3, 4),
                  "etag",
                  new TreeMap<>(Map.of("key", "value")),
                  false,
                  true)),
          List.of("a/b/"),
          LISTING_QUERY,
          true);

  private final SortedSet<String> facts = new TreeSet<>();
  private final Set<Class<?>> seen = new HashSet<>();

  private WireFormat() {}

  static SortedSet<String> facts() throws IOException {
    var format = new WireFormat();
    for (var request : JsonTypes.subtypes(ClusterRequest.class)) {
      format.add(
          "request", format.visit(request), format.visit(RpcMessageCodec.REPLIES.get(request)));
    }
    format.visit(RpcMessageCodec.Failure.class);
    format.visit(RpcFrame.Kind.class);
    var data = MemorySegment.ofArray(new byte[] {6});
    for (var packed :
        List.<ClusterRequest<?>>of(
            new DatanodeRequest.Write(1, 2, 3, 4, data, true),
            new DatanodeRequest.Flush(1, 2, 3),
            new DatanodeRequest.Read(1, 2, 3, 4, 5))) {
      var bytes = new ByteArrayOutputStream();
      RpcMessageCodec.request(7, packed).write(Channels.newChannel(bytes));
      format.add(
          "frame",
          RpcMessageCodec.name(packed.getClass()),
          HexFormat.of().formatHex(bytes.toByteArray()));
    }
    format.add(
        "frame",
        RpcMessageCodec.name(FileListingPage.class),
        HexFormat.of().formatHex(FileListingCodec.encode(LISTING)));
    return format.facts;
  }

  /// Describes a type and those within it, and returns its name.
  private String visit(Type type) {
    if (type instanceof ParameterizedType generic) {
      return Arrays.stream(generic.getActualTypeArguments())
          .map(this::visit)
          .collect(Collectors.joining(",", visit(generic.getRawType()) + "<", ">"));
    }
    if (type == Payload.class) {
      return visit(MemorySegment.class); // both are the data of a frame
    }
    var plain = JsonTypes.serializedType((Class<?>) type);
    if (!plain.getName().startsWith("io.lumeo.")) {
      return plain.getSimpleName();
    }
    if (seen.add(plain)) {
      describe(plain, RpcMessageCodec.name(plain));
    }
    return RpcMessageCodec.name(plain);
  }

  private void describe(Class<?> type, String name) {
    if (Arrays.stream(type.getFields())
        .anyMatch(it -> it.isAnnotationPresent(JsonEnumDefaultValue.class))) {
      add("extensible", name);
    } else if (type.isEnum()) {
      var constants = type.getEnumConstants();
      for (int place = 0; place < constants.length; place++) {
        add(
            "constant",
            name,
            "%02d".formatted(place),
            JsonRecordMapper.enumName((Enum<?>) constants[place]));
      }
    } else if (type.isRecord()) {
      add("record", name);
      for (var component : type.getRecordComponents()) {
        var need =
            JsonTypes.isNullable(component)
                ? "nullable"
                : JsonTypes.isOptional(component) ? "optional" : "required";
        add("field", name, component.getName(), visit(component.getGenericType()), need);
      }
    } else {
      JsonTypes.subtypes(type).forEach(subtype -> add("subtype", name, visit(subtype)));
    }
  }

  private void add(String... tokens) {
    facts.add(String.join(" ", tokens));
  }
}
