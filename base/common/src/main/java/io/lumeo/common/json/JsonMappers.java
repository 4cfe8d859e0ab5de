package io.lumeo.common.json;

import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;
import java.lang.foreign.MemorySegment;
import java.nio.file.Path;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.util.LinkedHashSet;
import java.util.Locale;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Function;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.MapperFeature;
import tools.jackson.databind.SerializationContext;
import tools.jackson.databind.SerializationFeature;
import tools.jackson.databind.ValueDeserializer;
import tools.jackson.databind.ValueSerializer;
import tools.jackson.databind.cfg.CoercionAction;
import tools.jackson.databind.cfg.CoercionInputShape;
import tools.jackson.databind.cfg.EnumFeature;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.module.SimpleModule;
import tools.jackson.databind.ser.std.ToStringSerializer;
import tools.jackson.databind.type.LogicalType;

/// The settings of Jackson. No value is coerced to another type.
final class JsonMappers {
  /// Writes everything, and reads what clients send.
  static final JsonMapper CLIENT = create(false);

  /// Reads what Lumeo has stored: it has every field, and may have NaN or infinity, as text.
  static final JsonMapper STORED = create(true);

  private JsonMappers() {}

  private static JsonMapper create(boolean isStored) {
    return JsonMapper.builder()
        .annotationIntrospector(new RecordIntrospector(isStored))
        .addModule(scalars(isStored))
        .enumNamingStrategy((_, _, name) -> name.toLowerCase(Locale.ROOT).replace('_', '-'))
        .changeDefaultNullHandling(_ -> JsonSetter.Value.forContentNulls(Nulls.FAIL))
        .withCoercionConfig(
            LogicalType.Textual,
            text ->
                text.setCoercion(CoercionInputShape.Integer, CoercionAction.Fail)
                    .setCoercion(CoercionInputShape.Float, CoercionAction.Fail)
                    .setCoercion(CoercionInputShape.Boolean, CoercionAction.Fail))
        .enable(MapperFeature.INFER_RECORD_GETTERS_FROM_COMPONENTS_ONLY)
        .disable(
            MapperFeature.ALLOW_COERCION_OF_SCALARS,
            MapperFeature.FIX_FIELD_NAME_UPPER_CASE_PREFIX,
            MapperFeature.SORT_CREATOR_PROPERTIES_FIRST,
            MapperFeature.SORT_PROPERTIES_ALPHABETICALLY)
        .enable(SerializationFeature.FAIL_ON_EMPTY_BEANS)
        .enable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
        .disable(DeserializationFeature.ACCEPT_FLOAT_AS_INT)
        .enable(
            EnumFeature.FAIL_ON_NUMBERS_FOR_ENUMS,
            EnumFeature.READ_UNKNOWN_ENUM_VALUES_USING_DEFAULT_VALUE)
        .disable(EnumFeature.READ_ENUMS_USING_TO_STRING, EnumFeature.WRITE_ENUMS_USING_TO_STRING)
        .build();
  }

  private static SimpleModule scalars(boolean isStored) {
    var module =
        new SimpleModule()
            .setValueInstantiators(new RecordInstantiators())
            .addAbstractTypeMapping(Set.class, LinkedHashSet.class)
            .addKeySerializer(Object.class, writer((out, key) -> out.writeName(key.toString())))
            .addSerializer(Path.class, ToStringSerializer.instance)
            // Bulk data stays an object in a tree, for its transport to send out of band.
            .addSerializer(MemorySegment.class, writer(JsonGenerator::writeEmbeddedObject))
            .addDeserializer(
                MemorySegment.class,
                reader(
                    MemorySegment.class,
                    Set.of(JsonToken.VALUE_EMBEDDED_OBJECT),
                    in -> (MemorySegment) in.getEmbeddedObject()));
    addParser(module, Path.class, Path::of);
    addParser(module, Instant.class, JsonRecordMapper::boundedInstant);
    addParser(module, LocalDate.class, LocalDate::parse);
    addParser(module, Duration.class, Duration::parse);
    if (!isStored) {
      var numbers = Set.of(JsonToken.VALUE_NUMBER_INT, JsonToken.VALUE_NUMBER_FLOAT);
      var finite = reader(Double.class, numbers, JsonParser::getDoubleValue);
      module.addDeserializer(Double.class, finite).addDeserializer(double.class, finite);
    }
    return module;
  }

  private static <T> void addParser(SimpleModule module, Class<T> type, Function<String, T> parse) {
    module.addDeserializer(
        type, reader(type, Set.of(JsonToken.VALUE_STRING), in -> parse.apply(in.getString())));
  }

  private static <T> ValueDeserializer<T> reader(
      Class<T> type, Set<JsonToken> accepted, Function<JsonParser, T> read) {
    return new ValueDeserializer<>() {
      @Override
      public T deserialize(JsonParser in, DeserializationContext context) {
        if (!accepted.contains(in.currentToken())) {
          return type.cast(context.handleUnexpectedToken(type, in));
        }
        try {
          return read.apply(in);
        } catch (DateTimeException | IllegalArgumentException e) {
          throw context.weirdStringException(in.getString(), type, e.getMessage());
        }
      }
    };
  }

  private static <T> ValueSerializer<T> writer(BiConsumer<JsonGenerator, T> write) {
    return new ValueSerializer<>() {
      @Override
      public void serialize(T value, JsonGenerator out, SerializationContext context) {
        write.accept(out, value);
      }
    };
  }
}
