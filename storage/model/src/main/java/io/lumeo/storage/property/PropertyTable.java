package io.lumeo.storage.property;

import static io.lumeo.storage.property.Property.Operation.BACKUP;
import static io.lumeo.storage.property.Property.Operation.CLONE;
import static io.lumeo.storage.property.Property.Operation.MIGRATION;
import static io.lumeo.storage.property.Property.SystemKind.CLUSTER;
import static io.lumeo.storage.property.Property.SystemKind.LVM;
import static io.lumeo.storage.property.Property.SystemKind.POOL;
import static io.lumeo.storage.property.PropertyType.Unit.BYTES;
import static io.lumeo.storage.property.PropertyType.Unit.BYTES_PER_SECOND;
import static io.lumeo.storage.property.PropertyType.Unit.COUNT;
import static io.lumeo.storage.property.PropertyType.Unit.SECONDS;

import io.lumeo.block.StorageException.InvalidArgument;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.common.text.SpellingSuggester;
import io.lumeo.storage.property.Property.Operation;
import io.lumeo.storage.property.Property.Role;
import io.lumeo.storage.property.Property.Scope;
import io.lumeo.storage.property.Property.SystemKind;
import io.lumeo.storage.property.PropertyType.Quantity;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/// Declares every property of a volume or pool. Validation, the commands, the REST API and its
/// schema, the console's forms, recovery and the manual's reference page are derived from this
/// table; `CONTRIBUTING.md` describes how to add to it.
public final class PropertyTable {
  private static final Map<String, Property<?>> BY_NAME = new LinkedHashMap<>();

  private static final PropertyType<Long> SIZE = new Quantity(BYTES, 1, Long.MAX_VALUE, "none");
  private static final PropertyType<Boolean> FLAG = new PropertyType.Flag();
  private static final long MAX_RATE = 1L << 40;
  private static final String LIMIT_THE_CLIENT =
      "limit the client instead, with libvirt's iotune or a cgroup's io.max";

  // --- volumes

  /// The limit on a volume's mapped bytes, shared or not.
  public static final Property<Long> QUOTA =
      volume("quota", SIZE, 0L, "Maximum pool space that the volume may use")
          .supportedBy(POOL)
          .keptBy(CLONE, MIGRATION, BACKUP)
          .elsewhere("use the volume's size to limit its usage")
          .declare();

  /// Below the minimum, a full queue takes so long that a guest reports its disk as failed.
  public static final Property<Long> MAX_IOPS =
      volume(
              "max-iops",
              new Quantity(COUNT, 10, MAX_RATE, "none"),
              0L,
              "Maximum reads and writes per second, of all clients together")
          .supportedBy(POOL, CLUSTER)
          .keptBy(MIGRATION, BACKUP)
          .storedInTag()
          .elsewhere(LIMIT_THE_CLIENT)
          .declare();

  /// It has a minimum for the same reason as [#MAX_IOPS].
  public static final Property<Long> MAX_BANDWIDTH =
      volume(
              "max-bandwidth",
              new Quantity(BYTES_PER_SECOND, 256 << 10, MAX_RATE, "none"),
              0L,
              "Maximum bytes read and written per second, by all clients together")
          .supportedBy(POOL, CLUSTER)
          .keptBy(MIGRATION, BACKUP)
          .storedInTag()
          .elsewhere(LIMIT_THE_CLIENT)
          .declare();

  /// The sizes of a pool that supports it include every replica.
  public static final Property<Long> REPLICAS =
      volume("replicas", new Quantity(COUNT, 1, 3, ""), 3L, "Number of replicas")
          .supportedBy(CLUSTER)
          .keptBy(CLONE, MIGRATION, BACKUP)
          .declare();

  /// A new number of [#REPLICAS] resets it.
  public static final Property<Long> MIN_REPLICAS =
      volume(
              "min-replicas",
              new Quantity(COUNT, 1, 3, "auto"),
              0L,
              "Replicas that a write needs (by default 2 of 3, otherwise 1)")
          .supportedBy(CLUSTER)
          .keptBy(CLONE, MIGRATION, BACKUP)
          .declare();

  public static final Property<Boolean> THICK =
      volume("thick", FLAG, false, "Reserve all space at creation")
          .supportedBy(CLUSTER)
          .keptBy(CLONE, MIGRATION)
          .fixedAtCreation()
          .declare();

  public static final Property<Boolean> PINNED =
      volume("pinned", FLAG, false, "Keep all data in the performance tier")
          .supportedBy(CLUSTER)
          .keptBy(CLONE, MIGRATION)
          .fixedAtCreation()
          .declare();

  public static final Property<String> PREFER_LOCAL =
      volume(
              "prefer-local",
              new PropertyType.Text(),
              "",
              "Host or datanode that should hold one replica")
          .supportedBy(CLUSTER)
          .keptBy(CLONE, MIGRATION)
          .fixedAtCreation()
          .declare();

  /// Only for administrators, like a grant, because it gives access to the volume's data. The host
  /// that has mounted the volume enforces it; see `docs/design/shares.md`.
  public static final Property<ShareAccess> SHARE_SMB =
      share(
          "share-smb", ShareAccess.Protocol.SMB, "Users who may open the mounted volume over SMB");

  /// See [#SHARE_SMB].
  public static final Property<ShareAccess> SHARE_NFS =
      share(
          "share-nfs",
          ShareAccess.Protocol.NFS,
          "Addresses that may use the mounted volume over NFS");

  /// [#SHARE_SMB] implies it. Only for administrators, because it shows deleted files.
  public static final Property<Boolean> SNAPSHOT_DIR =
      volume(
              "snapshot-dir",
              FLAG,
              false,
              "Show the snapshots in a directory beside the mount point")
          .supportedBy(POOL, CLUSTER)
          .setBy(Role.ADMINISTRATOR)
          .keptBy(MIGRATION, BACKUP)
          .storedInTag()
          .elsewhere("mount each snapshot when you need it")
          .declare();

  // --- pools

  /// What a system cannot do by itself, the agent does, by a growth rule in the configuration.
  public static final Property<AutoExtend> AUTO_EXTEND =
      pool(
              "auto-extend",
              new PropertyType.Growth(),
              new AutoExtend.Off(),
              "When the pool grows, by how much, and up to which size")
          .supportedBy(POOL, LVM)
          .elsewhere("add storage when it fills up")
          .declare();

  public static final Property<Long> LOW_WATER =
      pool("low-water", SIZE, 0L, "Free space below which the pool raises an event")
          .supportedBy(POOL)
          .declare();

  public static final Property<DiscardPolicy> DISCARD =
      pool(
              "discard",
              new PropertyType.Choice<>(DiscardPolicy.class),
              DiscardPolicy.PASSDOWN,
              "Whether discards free blocks, and are passed down to the disk")
          .supportedBy(POOL, LVM)
          .keptBy(BACKUP)
          .declare();

  /// Not recovered: a pool without zeroing would show one volume's deleted data to another.
  public static final Property<Boolean> ZERO_NEW_BLOCKS =
      pool("zero-new-blocks", FLAG, true, "Zero-fill new blocks that are only partly written")
          .supportedBy(POOL)
          .declare();

  public static final Property<Boolean> ERROR_IF_NO_SPACE =
      pool("error-if-no-space", FLAG, false, "Fail writes to a full pool instead of queuing them")
          .supportedBy(POOL, LVM)
          .keptBy(BACKUP)
          .declare();

  public static final Property<Long> NO_SPACE_TIMEOUT =
      pool(
              "no-space-timeout",
              new Quantity(SECONDS, 1, Long.MAX_VALUE, "none"),
              0L,
              "How long a write waits for space in a full pool")
          .supportedBy(POOL)
          .keptBy(BACKUP)
          .declare();

  public static final Property<Long> COMMIT_PERIOD =
      pool(
              "commit-period",
              new Quantity(SECONDS, 1, 300, ""),
              1L,
              "Time between automatic metadata commits")
          .supportedBy(POOL)
          .keptBy(BACKUP)
          .declare();

  /// Only for administrators, because it takes the space from the host's other users.
  public static final Property<Boolean> RESERVE_SPACE =
      pool("reserve-space", FLAG, false, "Keep the whole data file allocated on its disk")
          .supportedBy(POOL)
          .setBy(Role.ADMINISTRATOR)
          .declare();

  public static final Property<Boolean> READ_ONLY =
      pool(
              "read-only",
              FLAG,
              false,
              "Never write to the pool, from the next time that it is opened")
          .supportedBy(POOL)
          .declare();

  private PropertyTable() {}

  /// All properties, in the order of their declarations.
  public static List<Property<?>> all() {
    return List.copyOf(BY_NAME.values());
  }

  /// The properties of volumes, or those of pools.
  public static List<Property<?>> of(Scope scope) {
    return BY_NAME.values().stream().filter(property -> property.scope() == scope).toList();
  }

  /// The properties that the driver of a built-in system declares in its pools' traits.
  public static List<Property<?>> supportedBy(SystemKind system) {
    return BY_NAME.values().stream().filter(it -> it.systems().contains(system)).toList();
  }

  /// Looks up a property by its exact name.
  public static Optional<Property<?>> find(String name) {
    return Optional.ofNullable(BY_NAME.get(name));
  }

  /// Looks up a name that a user has given.
  ///
  /// @throws InvalidArgument if it is none of `known`
  public static Property<?> named(String name, List<Property<?>> known) throws InvalidArgument {
    var found = BY_NAME.get(name);
    if (found != null && known.contains(found)) {
      return found;
    } else if (found != null) {
      throw wrongScope(found);
    }
    var names = known.stream().map(Property::name).toList();
    throw new InvalidArgument(
        "unknown property '%s'%s"
            .formatted(
                HumanFormat.sanitize(name),
                SpellingSuggester.suggest(name, names)
                    .map(" (did you mean '%s'?)"::formatted)
                    .orElse("; expected one of: " + String.join(", ", names))));
  }

  static InvalidArgument wrongScope(Property<?> property) {
    return new InvalidArgument(
        "%s is a property of %s"
            .formatted(
                property,
                property.scope() == Scope.POOL ? "pools, not volumes" : "volumes, not pools"));
  }

  private static <T> Declaration<T> volume(
      String name, PropertyType<T> type, T defaultValue, String description) {
    return new Declaration<>(Scope.VOLUME, name, type, defaultValue, description);
  }

  private static Property<ShareAccess> share(
      String name, ShareAccess.Protocol protocol, String description) {
    return volume(name, new PropertyType.Clients(protocol), ShareAccess.OFF, description)
        .supportedBy(POOL, CLUSTER)
        .setBy(Role.ADMINISTRATOR)
        .keptBy(MIGRATION, BACKUP)
        .storedInTag()
        .elsewhere("add its mount point to smb.conf or /etc/exports")
        .declare();
  }

  private static <T> Declaration<T> pool(
      String name, PropertyType<T> type, T defaultValue, String description) {
    return new Declaration<>(Scope.POOL, name, type, defaultValue, description);
  }

  /// Collects the optional components of a [Property].
  private static final class Declaration<T> {
    private final Scope scope;
    private final String name;
    private final PropertyType<T> type;
    private final T defaultValue;
    private final String description;
    private Set<SystemKind> systems = Set.of();
    private Role role = Role.OPERATOR;
    private boolean isFixed;
    private Set<Operation> keptBy = Set.of();
    private boolean isStoredInTag;
    private String alternative = "";

    Declaration(
        Scope scope, String name, PropertyType<T> type, T defaultValue, String description) {
      this.scope = scope;
      this.name = name;
      this.type = type;
      this.defaultValue = defaultValue;
      this.description = description;
    }

    Declaration<T> supportedBy(SystemKind... kinds) {
      systems = Set.of(kinds);
      return this;
    }

    Declaration<T> setBy(Role lowest) {
      role = lowest;
      return this;
    }

    Declaration<T> fixedAtCreation() {
      isFixed = true;
      return this;
    }

    Declaration<T> keptBy(Operation... operations) {
      keptBy = Set.of(operations);
      return this;
    }

    Declaration<T> storedInTag() {
      isStoredInTag = true;
      return this;
    }

    Declaration<T> elsewhere(String advice) {
      alternative = advice;
      return this;
    }

    Property<T> declare() {
      var property =
          new Property<>(
              scope,
              name,
              type,
              defaultValue,
              description,
              systems,
              role,
              isFixed,
              keptBy,
              isStoredInTag,
              alternative);
      if (BY_NAME.put(name, property) != null) {
        throw new AssertionError("property %s is declared twice".formatted(name));
      }
      return property;
    }
  }
}
