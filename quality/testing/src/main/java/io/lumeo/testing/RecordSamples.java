package io.lumeo.testing;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.lumeo.block.aio.Payload;
import io.lumeo.common.json.InvalidJsonException;
import io.lumeo.common.json.Json;
import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.common.json.JsonTypes;
import io.lumeo.storage.property.Property;
import io.lumeo.storage.property.PropertyTable;
import io.lumeo.storage.property.PropertyValues;
import java.lang.foreign.MemorySegment;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.math.BigInteger;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Gatherers;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Generates test values of a record or sealed interface by reflection. Every permitted subtype and
/// enum constant occurs, and null where it is allowed, so a test cannot forget a new one.
public final class RecordSamples {
  private static final Map<Class<?>, List<?>> SCALARS =
      Map.ofEntries(
          Map.entry(String.class, List.of("a \"text\"\n")),
          Map.entry(boolean.class, List.of(true, false)),
          Map.entry(Boolean.class, List.of(true, false)),
          Map.entry(int.class, List.of(7)),
          Map.entry(Integer.class, List.of(7)),
          Map.entry(long.class, List.of(1L << 40)),
          Map.entry(Long.class, List.of(1L << 40)),
          Map.entry(BigInteger.class, List.of(BigInteger.ONE.shiftLeft(63))),
          Map.entry(double.class, List.of(0.5)),
          Map.entry(Double.class, List.of(0.5)),
          Map.entry(Instant.class, List.of(Instant.parse("2026-03-01T12:00:00.5Z"))),
          Map.entry(Duration.class, List.of(Duration.ofMinutes(90))),
          Map.entry(
              MemorySegment.class, List.of(MemorySegment.ofArray(new byte[] {1, 2, 3}).asSlice(1))),
          Map.entry(Payload.class, List.of(Payload.of(MemorySegment.ofArray(new byte[] {4, 5})))),
          Map.entry(
              PropertyValues.class,
              List.of(
                  PropertyValues.NONE,
                  PropertyValues.of(PropertyTable.QUOTA, 1L << 40)
                      .with(PropertyTable.MAX_IOPS, 500L)
                      .with(PropertyTable.REPLICAS, 2L),
                  PropertyValues.of(PropertyTable.QUOTA, 0L))),
          Map.entry(Path.class, List.of(Path.of("/a/b"))));

  /// The records being generated, tracked to prevent infinite recursion.
  private final Set<Class<?>> open = new HashSet<>();

  private RecordSamples() {}

  /// At least one value of each permitted subtype, or of the record.
  public static <T> List<T> of(Class<T> type) {
    return new RecordSamples().values(type).stream().map(type::cast).toList();
  }

  /// Asserts that each sample is read back from its JSON as it was written.
  public static void assertRoundTrip(Class<?> type) throws InvalidJsonException {
    for (var sample : of(type)) {
      var tree = Json.read(Json.write(sample));
      assertEquals(sample, JsonRecordMapper.fromTree(tree, type));
      assertEquals(sample, JsonRecordMapper.fromStoredTree(tree, type));
    }
  }

  private List<?> values(Type type) {
    return switch (type) {
      case ParameterizedType key when key.getRawType() == Property.class -> PropertyTable.all();
      case ParameterizedType generic -> containers(generic);
      case Class<?> scalar when SCALARS.containsKey(scalar) ->
          SCALARS.getOrDefault(scalar, List.of());
      case Class<?> constants when constants.isEnum() ->
          List.of((Object[]) constants.getEnumConstants());
      case Class<?> record when record.isRecord() -> records(record);
      case Class<?> sealed when sealed.isSealed() ->
          JsonTypes.subtypes(sealed).stream()
              .<Object>flatMap(subtype -> values(subtype).stream())
              .toList();
      default -> throw new IllegalArgumentException("there is no sample of " + type);
    };
  }

  private List<?> containers(ParameterizedType type) {
    var raw = type.getRawType();
    var items = values(List.of(type.getActualTypeArguments()).getLast());
    if (raw == Optional.class) {
      return List.of(Optional.of(items.getFirst()), Optional.empty());
    } else if (raw == Map.class || raw == SortedMap.class) {
      return List.of(new TreeMap<>(Map.of("key", items.getFirst())));
    } else if (raw == SortedSet.class) {
      return List.of(new TreeSet<Object>(items), new TreeSet<>());
    }
    if (raw == Set.class) {
      return List.of(Set.copyOf(items));
    }
    // Several short lists, so that nested lists stay within the size limit of a message.
    return Stream.concat(items.stream().gather(Gatherers.windowFixed(32)), Stream.of(List.of()))
        .toList();
  }

  /// The nth record has the nth value of each component.
  private List<?> records(Class<?> type) {
    if (!open.add(type)) {
      return List.of();
    }
    var choices = Arrays.stream(type.getRecordComponents()).map(this::choices).toList();
    open.remove(type);
    var records = new ArrayList<Object>();
    for (int n = 0; n < choices.stream().mapToInt(List::size).max().orElse(1); n++) {
      var arguments = new @Nullable Object[choices.size()];
      for (int i = 0; i < arguments.length; i++) {
        arguments[i] = choices.get(i).get(n % choices.get(i).size());
      }
      construct(type, arguments).ifPresent(records::add);
    }
    if (records.isEmpty()) {
      throw new IllegalArgumentException(type + " refuses every sample; add one that it accepts");
    }
    return records;
  }

  private List<@Nullable Object> choices(RecordComponent component) {
    var choices = new ArrayList<@Nullable Object>(values(component.getGenericType()));
    if (JsonTypes.isNullable(component) && component.getType() != Optional.class) {
      choices.add(null);
    }
    return choices;
  }

  /// Empty if the record refuses this combination.
  private static Optional<Object> construct(Class<?> type, @Nullable Object[] arguments) {
    var parameters = Arrays.stream(type.getRecordComponents()).map(RecordComponent::getType);
    try {
      var constructor = type.getDeclaredConstructor(parameters.toArray(Class<?>[]::new));
      constructor.setAccessible(true);
      return Optional.of(constructor.newInstance(arguments));
    } catch (ReflectiveOperationException e) {
      if (e instanceof InvocationTargetException
          && e.getCause() instanceof IllegalArgumentException) {
        return Optional.empty();
      }
      throw new IllegalStateException(type + " cannot be constructed", e);
    }
  }
}
