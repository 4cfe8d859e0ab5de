package io.lumeo.cli.storage;

import io.lumeo.block.StorageException;
import io.lumeo.cli.ResultPrinter;
import io.lumeo.cli.ResultPrinter.Column;
import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.problem.RemedyAction;
import io.lumeo.service.pool.PropertyService.PropertyView;
import io.lumeo.storage.property.Property;
import io.lumeo.storage.property.PropertyTable;
import io.lumeo.storage.property.PropertyValues;
import java.io.IOException;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// Reads, completes and prints the properties of `volume` and `pool` commands.
public final class PropertyArguments {
  private static final List<Column<PropertyView>> COLUMNS =
      List.of(
          Column.text("PROPERTY", PropertyView::name),
          Column.text("VALUE", PropertyView::text),
          Column.text("SOURCE", PropertyArguments::source),
          Column.<PropertyView>text("DESCRIPTION", row -> row.definition().description()).ifWide(),
          Column.<PropertyView>text("VALID VALUES", row -> row.definition().syntax()).ifWide());

  /// A comma before the next assignment. Other commas belong to a value.
  private static final Pattern SEPARATOR = Pattern.compile(",(?=[\\w-]+=)");

  private PropertyArguments() {}

  /// Reads arguments such as `quota=10G`.
  ///
  /// @param aliases the values of options such as `--auto-extend`
  /// @throws StorageException.InvalidArgument if one is invalid, or a property is given twice
  public static PropertyValues parse(
      Property.Scope scope, List<String> assignments, PropertyValues aliases)
      throws StorageException.InvalidArgument {
    var values = aliases;
    for (var assignment : assignments.stream().flatMap(SEPARATOR::splitAsStream).toList()) {
      var parts = assignment.split("=", 2);
      if (scope == Property.Scope.VOLUME && parts[0].equals(PropertyTable.AUTO_EXTEND.name())) {
        throw new StorageException.InvalidArgument(
            "auto-extend is a property of pools",
            RemedyAction.SET_VOLUME_PROPERTY
                .of("", "--auto-extend")
                .withInstruction("for a volume, use '{command}'"));
      }
      var property = PropertyTable.named(parts[0], PropertyTable.of(scope));
      if (parts.length == 1) {
        throw new StorageException.InvalidArgument(
            "%1$s needs a value; write %1$s=VALUE, with %2$s"
                .formatted(property, property.type().syntax()));
      } else if (values.has(property)) {
        throw new StorageException.InvalidArgument(
            "%s is given twice; give it once".formatted(property));
      }
      values = values.with(PropertyValues.parse(scope, Map.of(parts[0], parts[1])));
    }
    values.check();
    return values;
  }

  /// Whether an argument in the place of a volume or pool is `PROPERTY=VALUE`.
  static boolean isAssignment(String argument) {
    return argument.matches("[\\w-]+=.*");
  }

  static void print(ResultPrinter printer, List<PropertyView> properties) throws IOException {
    if (properties.isEmpty()) {
      printer.document(
          properties, () -> printer.line("it has no properties on this storage system"));
    } else {
      printer.list(properties, COLUMNS);
    }
  }

  private static String source(PropertyView row) {
    return JsonRecordMapper.enumName(row.source())
        + (row.rule() == null ? "" : " (rule '%s')".formatted(row.rule()));
  }

  private static Iterator<String> names(Property.Scope scope) {
    return PropertyTable.of(scope).stream().map(Property::name).iterator();
  }

  private static Iterator<String> assignments(Property.Scope scope) {
    return PropertyTable.of(scope).stream()
        .flatMap(property -> {
          var choices = property.type().choices();
          return (choices.isEmpty() ? Stream.of("") : choices.stream())
              .map(value -> property + "=" + value);
        })
        .iterator();
  }

  /// Completes the name of a volume's property.
  public static final class VolumeNames implements Iterable<String> {
    /// Called by picocli.
    public VolumeNames() {}

    @Override
    public Iterator<String> iterator() {
      return names(Property.Scope.VOLUME);
    }
  }

  /// Completes `PROPERTY=VALUE` for a volume.
  public static final class VolumeAssignments implements Iterable<String> {
    /// Called by picocli.
    public VolumeAssignments() {}

    @Override
    public Iterator<String> iterator() {
      return assignments(Property.Scope.VOLUME);
    }
  }

  /// Completes the name of a pool's property.
  public static final class PoolNames implements Iterable<String> {
    /// Called by picocli.
    public PoolNames() {}

    @Override
    public Iterator<String> iterator() {
      return names(Property.Scope.POOL);
    }
  }

  /// Completes `PROPERTY=VALUE` for a pool.
  public static final class PoolAssignments implements Iterable<String> {
    /// Called by picocli.
    public PoolAssignments() {}

    @Override
    public Iterator<String> iterator() {
      return assignments(Property.Scope.POOL);
    }
  }
}
