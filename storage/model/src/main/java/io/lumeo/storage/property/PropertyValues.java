package io.lumeo.storage.property;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonValue;
import io.lumeo.block.IoLimits;
import io.lumeo.block.StorageException.InvalidArgument;
import io.lumeo.common.text.HumanFormat;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Values of some properties: those that an object has, or those that a request sets. Immutable.
public final class PropertyValues {
  /// No values.
  public static final PropertyValues NONE =
      new PropertyValues(new TreeMap<>(Comparator.comparing(Property::name)));

  private final SortedMap<Property<?>, Object> values;

  private PropertyValues(SortedMap<Property<?>, Object> values) {
    this.values = Collections.unmodifiableSortedMap(values);
  }

  @JsonCreator
  static PropertyValues none() {
    return NONE;
  }

  /// Reads [#toJson()]. The plan of a change checks the ranges and the scope.
  ///
  /// @throws IllegalArgumentException if a name is unknown, or a value is malformed
  @JsonCreator(mode = JsonCreator.Mode.DELEGATING)
  public static PropertyValues fromJson(Map<String, Object> json) {
    try {
      return read(PropertyTable.all(), json);
    } catch (InvalidArgument e) {
      throw new IllegalArgumentException(e.getMessage(), e);
    }
  }

  /// One value.
  public static <T> PropertyValues of(Property<T> property, T value) {
    return NONE.with(property, value);
  }

  /// Reads and checks the values that a user has given, as text or as JSON values.
  ///
  /// @throws InvalidArgument if a name is unknown in this scope, or a value is invalid
  public static PropertyValues parse(Property.Scope scope, Map<String, ?> given)
      throws InvalidArgument {
    var parsed = read(PropertyTable.of(scope), given);
    parsed.check();
    return parsed;
  }

  /// Like [#parse], but leaves the ranges to [#check].
  private static PropertyValues read(List<Property<?>> known, Map<String, ?> given)
      throws InvalidArgument {
    var values = new TreeMap<>(NONE.values);
    for (var entry : given.entrySet()) {
      var property = PropertyTable.named(entry.getKey(), known);
      values.put(property, property.readUnchecked(entry.getValue()));
    }
    return new PropertyValues(values);
  }

  /// The value of a property, or its default.
  public <T> T get(Property<T> property) {
    return find(property).orElse(property.defaultValue());
  }

  /// The value of a property, if it is one of these.
  public <T> Optional<T> find(Property<T> property) {
    return Optional.ofNullable(values.get(property)).map(property.type().valueClass()::cast);
  }

  public boolean has(Property<?> property) {
    return values.containsKey(property);
  }

  /// Whether a property has its default, explicitly or not.
  public boolean isDefault(Property<?> property) {
    return get(property).equals(property.defaultValue());
  }

  public boolean isEmpty() {
    return values.isEmpty();
  }

  /// The properties that have a value here, sorted by name.
  public List<Property<?>> properties() {
    return List.copyOf(values.keySet());
  }

  /// Returns a copy with this value.
  ///
  /// @param value null to return these values unchanged
  public <T> PropertyValues with(Property<T> property, @Nullable T value) {
    if (value == null) {
      return this;
    }
    var next = new TreeMap<>(values);
    next.put(property, value);
    return new PropertyValues(next);
  }

  /// Returns a copy in which the other values replace or add to these.
  public PropertyValues with(PropertyValues others) {
    if (others.isEmpty()) {
      return this;
    }
    var next = new TreeMap<>(values);
    next.putAll(others.values);
    return new PropertyValues(next);
  }

  /// Returns the values of the properties that `wanted` accepts.
  public PropertyValues filter(Predicate<Property<?>> wanted) {
    var next = new TreeMap<>(values);
    next.keySet().removeIf(wanted.negate());
    return next.size() == values.size() ? this : new PropertyValues(next);
  }

  /// Returns the values that differ from their defaults.
  public PropertyValues withoutDefaults() {
    return filter(property -> !isDefault(property));
  }

  /// Returns the values that an operation gives to the volume or pool that it creates.
  public PropertyValues keptBy(Property.Operation operation) {
    return filter(property -> property.keptBy().contains(operation));
  }

  /// Returns the values that decide how many replicas a write needs and gets.
  public PropertyValues replicaCounts() {
    return filter(List.of(PropertyTable.REPLICAS, PropertyTable.MIN_REPLICAS)::contains);
  }

  /// The limits that an NBD server enforces.
  public IoLimits ioLimits() {
    return new IoLimits(get(PropertyTable.MAX_IOPS), get(PropertyTable.MAX_BANDWIDTH));
  }

  /// Checks the range of each value.
  ///
  /// @throws InvalidArgument for the first that is out of range
  public void check() throws InvalidArgument {
    for (var property : values.keySet()) {
      check(property);
    }
  }

  private <T> void check(Property<T> property) throws InvalidArgument {
    property.check(get(property));
  }

  /// Formats the value or default of a property: `10G`.
  public <T> String format(Property<T> property) {
    return property.type().format(get(property));
  }

  /// The JSON form of a property's value or default.
  public <T> Object toJson(Property<T> property) {
    return property.type().toJson(get(property));
  }

  /// The JSON forms of these values, by name.
  @JsonValue
  public Map<String, Object> toJson() {
    var json = new LinkedHashMap<String, Object>();
    values.keySet().forEach(property -> json.put(property.name(), toJson(property)));
    return json;
  }

  /// The values as a command takes them: `quota=10G`.
  public List<String> assignments() {
    return values.keySet().stream().map(it -> it.name() + "=" + format(it)).toList();
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof PropertyValues those && values.equals(those.values);
  }

  @Override
  public int hashCode() {
    return values.hashCode();
  }

  /// Formats the values for a message: `max-iops=500 quota=10G`.
  @Override
  public String toString() {
    return assignments().stream().map(HumanFormat::sanitize).collect(Collectors.joining(" "));
  }
}
