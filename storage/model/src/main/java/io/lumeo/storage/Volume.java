package io.lumeo.storage;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_NULL;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.lumeo.block.holder.VolumeHolder;
import io.lumeo.common.json.JsonSchema;
import io.lumeo.storage.content.VolumeDamage;
import io.lumeo.storage.health.HealthStatus;
import io.lumeo.storage.naming.SnapshotAliasMapper;
import io.lumeo.storage.naming.VolumeGrant;
import io.lumeo.storage.naming.VolumeRef;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.property.PropertySchemas.VolumePropertyValues;
import io.lumeo.storage.property.PropertyTable;
import io.lumeo.storage.property.PropertyTags;
import io.lumeo.storage.property.PropertyValues;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.SortedSet;
import org.jspecify.annotations.Nullable;

/// A volume or a snapshot.
///
/// @param uuid its permanent identity; names and origins may change
/// @param name unique in its pool for a volume, and among its volume's snapshots for a snapshot
/// @param pool the UUID of its thin pool, or else of its volume group; see also [#dataPool]
/// @param path its device path, or null if it currently has none
/// @param data a thin volume's mapped bytes, or a classic snapshot's store usage; null if not
///   reported
/// @param origin the UUID of the source of a snapshot or clone, if still known; **not** stable: a
///   merge can clear it
/// @param createdAt its creation time; null if not reported
/// @param fileSystem null if none was found or the volume was not probed
/// @param layout its layout in its volume group
/// @param attributes its optional attributes
@RecordBuilder
public record Volume(
    String uuid,
    String name,
    String pool,
    Kind kind,
    long sizeBytes,
    @Nullable String path,
    @Nullable SpaceUsage data,
    @Nullable String origin,
    @Nullable Instant createdAt,
    SortedSet<String> tags,
    boolean active,
    boolean open,
    boolean readOnly,
    @Nullable FileSystemInfo fileSystem,
    HealthStatus health,
    Set<StorageCapability> capabilities,
    RaidLayout layout,
    Attributes attributes)
    implements VolumeRecordBuilder.With {

  /// The optional attributes of a volume; each but `properties` is null if absent.
  ///
  /// @param address the address for clients: an NBD URI while it is served, an
  ///   [io.lumeo.storage.naming.RbdAddress], or a device path
  /// @param properties those that its driver does not store in tags; see [Volume#properties]
  /// @param externalOrigin the file or device that backs its unwritten ranges
  /// @param exclusiveBytes the space that deleting it alone would free, if its system tracks that
  /// @param dataPool the UUID of the pool that stores its data, if that is not its own pool
  /// @param sequence orders a volume's snapshots of one kind by creation, independently of any
  ///   clock; meaningless for copies
  /// @param alias the name that it is stored under, if that differs; see [SnapshotAliasMapper]
  /// @param damage what its pool has recorded; null if nothing
  /// @param holders null if it has none, or its system does not record them
  @RecordBuilder
  public record Attributes(
      @Nullable String address,
      @JsonSchema(VolumePropertyValues.class) PropertyValues properties,
      @Nullable String externalOrigin,
      @Nullable Long exclusiveBytes,
      @Nullable String dataPool,
      @Nullable Long sequence,
      @Nullable String alias,
      @JsonInclude(NON_NULL) @Nullable List<VolumeDamage> damage,
      @JsonInclude(NON_NULL) @Nullable List<VolumeHolder> holders)
      implements VolumeAttributesRecordBuilder.With {
    public static final Attributes NONE =
        new Attributes(null, PropertyValues.NONE, null, null, null, null, null, null, null);
  }

  /// A linear volume that is addressed by its device path, and has no other attributes.
  public Volume(
      String uuid,
      String name,
      String pool,
      Kind kind,
      long sizeBytes,
      @Nullable String path,
      @Nullable SpaceUsage data,
      @Nullable String origin,
      @Nullable Instant createdAt,
      SortedSet<String> tags,
      boolean active,
      boolean open,
      boolean readOnly,
      @Nullable FileSystemInfo fileSystem,
      HealthStatus health,
      Set<StorageCapability> capabilities) {
    this(
        uuid,
        name,
        pool,
        kind,
        sizeBytes,
        path,
        data,
        origin,
        createdAt,
        tags,
        active,
        open,
        readOnly,
        fileSystem,
        health,
        capabilities,
        RaidLayout.LINEAR,
        Attributes.NONE.withAddress(active ? path : null));
  }

  public enum Kind {
    /// Fully allocated: linear, striped, mirrored or RAID, with or without a cache.
    THICK,
    THIN,
    /// A copy-on-write snapshot with a store of its own size.
    CLASSIC_SNAPSHOT,
    THIN_SNAPSHOT,
    /// A type that is listed but not managed: an unused cache pool, VDO, or an unknown type.
    OTHER
  }

  public boolean isSnapshot() {
    return kind == Kind.CLASSIC_SNAPSHOT || kind == Kind.THIN_SNAPSHOT;
  }

  /// Whether its quota makes writes fail. Damage, the other cause of a warning, is reported first.
  public boolean isAtQuota() {
    return health.state() == HealthStatus.State.WARNING
        && attributes.damage() == null
        && attributes.properties().get(PropertyTable.QUOTA) > 0;
  }

  /// The space that it takes in its pool, including shared blocks.
  public long allocatedBytes() {
    return switch (kind) {
      case THIN, THIN_SNAPSHOT -> data == null ? 0 : data.usedBytes();
      case CLASSIC_SNAPSHOT -> data == null ? sizeBytes : data.sizeBytes();
      case THICK, OTHER -> sizeBytes;
    };
  }

  /// Its mounts, guests and Kubernetes nodes on all hosts, including blocked guests.
  public List<VolumeHolder> holders() {
    return Objects.requireNonNullElse(attributes.holders(), List.of());
  }

  /// The users, groups and clients that may open it over NBD.
  public List<VolumeGrant> grants() {
    return VolumeGrant.in(tags);
  }

  /// The values of its properties that differ from their defaults.
  public PropertyValues properties() {
    return attributes.properties().with(PropertyTags.decode(tags));
  }

  /// Whether one of its holders is a guest that connects over TLS.
  public boolean hasRemoteGuest() {
    return holders().stream().anyMatch(VolumeHolder.RemoteGuest.class::isInstance);
  }

  /// The name that the system's own tools show.
  public String storedName() {
    return Objects.requireNonNullElse(attributes.alias(), name);
  }

  /// Applies [SnapshotAliasMapper] to a volume that a driver has built with its stored name.
  public Volume resolveAlias() {
    var resolved = SnapshotAliasMapper.nameOf(name, tags);
    return resolved.equals(name)
        ? this
        : withName(resolved).withAttributes(attributes.withAlias(name));
  }

  public VolumeRef ref() {
    return new VolumeRef(uuid, storedName(), isSnapshot(), origin, tags);
  }

  /// Whether it is an incomplete copy; see [io.lumeo.storage.plan.IncompleteCopyValidator].
  public boolean isIncompleteCopy() {
    return VolumeTags.isIncompleteCopy(tags);
  }

  /// The UUID of the pool that stores its data; usually [#pool].
  public String dataPool() {
    return Objects.requireNonNullElse(attributes.dataPool(), pool);
  }

  /// Returns this very volume if the tags are equal, which keeps comparisons of inventories cheap.
  @Override
  public Volume withTags(SortedSet<String> newTags) {
    return newTags.equals(tags) ? this : with().tags(newTags).build();
  }

  /// A copy with new usage and health.
  ///
  /// @param newData null keeps the current usage
  public Volume withUsage(@Nullable SpaceUsage newData, HealthStatus newHealth) {
    return with().data(newData == null ? data : newData).health(newHealth).build();
  }

  public boolean supports(StorageCapability capability) {
    return capabilities.contains(capability);
  }

  /// Returns a copy that is open, with the given file system.
  public Volume openedWith(@Nullable FileSystemInfo fileSystem) {
    return with().open(true).fileSystem(fileSystem).build();
  }
}
