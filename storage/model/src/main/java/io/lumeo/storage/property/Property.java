package io.lumeo.storage.property;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonValue;
import io.lumeo.block.StorageException.InvalidArgument;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.problem.Message;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// The declaration of a property, and the typed key of its value. [PropertyTable] has all of them.
///
/// @param <T> the type of its values
/// @param name unique among the properties of volumes and pools
/// @param description one line, without a final period
/// @param systems the built-in systems that enforce it
/// @param role the lowest role that may set it
/// @param isFixed whether it can be set only at creation
/// @param keptBy the operations that give its value to the volume or pool that they create
/// @param isStoredInTag whether [PropertyTags] stores it; otherwise each driver does
/// @param alternative advice for users of the other systems, or empty
public record Property<T>(
    Scope scope,
    String name,
    PropertyType<T> type,
    T defaultValue,
    String description,
    Set<SystemKind> systems,
    Role role,
    boolean isFixed,
    Set<Operation> keptBy,
    boolean isStoredInTag,
    String alternative) {

  /// The text that stands for the default of any property, except one of free text.
  public static final String DEFAULT = "default";

  /// The kind of object that has a property.
  public enum Scope {
    VOLUME,
    POOL
  }

  /// The built-in storage systems. Only their drivers select by these; other code reads
  /// [io.lumeo.storage.PoolTraits#properties].
  public enum SystemKind {
    POOL("Lumeo pools"),
    LVM("LVM"),
    CEPH("Ceph"),
    CLUSTER("LumeoFS");

    private final String label;

    SystemKind(String label) {
      this.label = label;
    }

    /// The name in messages and in the manual.
    public String label() {
      return label;
    }
  }

  /// The roles that can change storage.
  public enum Role {
    OPERATOR,
    ADMINISTRATOR
  }

  /// The operations that create a volume or pool from another.
  public enum Operation {
    CLONE,
    /// A volume's move to another system. Its replicated snapshots have no properties.
    MIGRATION,
    /// A restore or a recovery.
    BACKUP
  }

  /// Reads a value from its text or JSON form, and checks it.
  ///
  /// @throws InvalidArgument if it is malformed or out of range
  public T read(Object given) throws InvalidArgument {
    var value = readUnchecked(given);
    check(value);
    return value;
  }

  /// Like [#read], but accepts a value that is out of range, which a system may report.
  T readUnchecked(Object given) throws InvalidArgument {
    if (DEFAULT.equals(given) && !(type instanceof PropertyType.Text)) {
      return defaultValue;
    }
    try {
      return type.parse(given);
    } catch (IllegalArgumentException e) {
      var text = given.toString();
      throw new InvalidArgument(
          Message.of(
              "invalid %s: %s",
              name,
              HumanFormat.escape(
                  String.valueOf(e.getMessage()).replace(text, HumanFormat.sanitize(text)))));
    }
  }

  void check(T value) throws InvalidArgument {
    if (!type.isInRange(value)) {
      throw new InvalidArgument(
          Message.of(
              "%s=%s is out of range; expected %s", name, type.format(value), type.syntax()));
    }
  }

  /// Returns null for a property of a later release.
  @JsonCreator(mode = JsonCreator.Mode.DELEGATING)
  static @Nullable Property<?> named(String name) {
    return PropertyTable.find(name).orElse(null);
  }

  @JsonValue
  @Override
  public String toString() {
    return name;
  }
}
