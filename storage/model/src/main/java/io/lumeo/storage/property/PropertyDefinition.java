package io.lumeo.storage.property;

import java.util.List;
import org.jspecify.annotations.Nullable;

/// The JSON form of a [Property], from which a client builds its forms.
///
/// @param unit of a number; otherwise null
/// @param syntax describes the valid values
/// @param choices all valid values; empty if there are too many to list
/// @param defaultText the default, as a command takes it
public record PropertyDefinition(
    String name,
    String description,
    PropertyType.@Nullable Unit unit,
    String syntax,
    List<String> choices,
    String defaultText,
    Property.Role role,
    boolean isFixed,
    List<Property.Operation> keptBy) {

  public static PropertyDefinition of(Property<?> property) {
    return new PropertyDefinition(
        property.name(),
        property.description(),
        property.type() instanceof PropertyType.Quantity number ? number.unit() : null,
        property.type().syntax(),
        property.type().choices(),
        PropertyValues.NONE.format(property),
        property.role(),
        property.isFixed(),
        property.keptBy().stream().sorted().toList());
  }
}
