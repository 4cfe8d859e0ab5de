package io.lumeo.storage.property;

import io.lumeo.block.StorageException;
import io.lumeo.problem.Message;
import io.lumeo.storage.plan.Change;
import java.util.List;
import java.util.stream.Collectors;

/// Checks all properties of a change against the table, before a driver plans any of them.
public final class PropertyValidator {
  private PropertyValidator() {}

  /// Validates a change.
  ///
  /// @param supported the properties that the driver enforces
  /// @throws StorageException.InvalidArgument if a value is out of range or in the wrong scope
  /// @throws StorageException.Unsupported if a property is not supported, or is fixed at creation
  public static void check(Change change, List<Property<?>> supported) throws StorageException {
    var values = change.properties();
    boolean creates = !(change instanceof Change.SetProperties);
    var scope = change instanceof Change.SetProperties set ? set.scope() : Property.Scope.VOLUME;
    values.check();
    for (var property : values.properties()) {
      if (property.scope() != scope) {
        throw PropertyTable.wrongScope(property);
      }
      if (!supported.contains(property) && !(creates && isNoLimit(values, property))) {
        throw unsupported(property);
      }
      if (property.isFixed() && !creates) {
        throw new StorageException.Unsupported(
            Message.of(
                "%s is fixed at creation; create a new volume with it, and copy the data",
                property));
      }
    }
  }

  /// The error for a property that a system does not have.
  public static StorageException.Unsupported unsupported(Property<?> property) {
    var systems =
        property.systems().stream()
            .sorted()
            .map(Property.SystemKind::label)
            .collect(Collectors.joining(" and "));
    var reason = Message.of("%s is not supported on this system, only on %s", property, systems);
    return new StorageException.Unsupported(
        property.alternative().isEmpty()
            ? reason
            : Message.of("%s; %s", reason, property.alternative()));
  }

  /// Every system can create a volume without a limit.
  private static boolean isNoLimit(PropertyValues values, Property<?> property) {
    return values.get(property).equals(0L);
  }
}
