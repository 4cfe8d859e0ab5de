package io.lumeo.storage;

import io.lumeo.block.holder.VolumeHolder;
import io.lumeo.common.json.JsonFields;
import io.lumeo.common.json.OmitIfNull;
import io.lumeo.storage.content.VolumeDamage;
import io.lumeo.storage.health.HealthStatus;
import io.lumeo.storage.naming.SnapshotAliasMapper;
import io.lumeo.storage.naming.VolumeGrant;
import io.lumeo.storage.naming.VolumeRef;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.property.PropertyForms;
import io.lumeo.storage.property.PropertyTags;
import io.lumeo.storage.property.PropertyValues;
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
    Attributes attributes) {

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
  public record Attributes(
      @Nullable String address,
      @JsonFields(PropertyForms.Listed.class) PropertyValues properties,
      @Nullable String externalOrigin,
      @Nullable Long exclusiveBytes,
      @Nullable String dataPool,
      @Nullable Long sequence,
      @Nullable String alias,
      @OmitIfNull @Nullable List<VolumeDamage> damage,
      @OmitIfNull @Nullable List<VolumeHolder> holders) {

    /// Attributes without an alias.
    public Attributes(
        @Nullable String address,
        PropertyValues properties,
        @Nullable String externalOrigin,
        @Nullable Long exclusiveBytes,
        @Nullable String dataPool,
        @Nullable Long sequence) {
      this(
          address,
          properties,
          externalOrigin,
          exclusiveBytes,
          dataPool,
          sequence,
          null,
          null,
          null);
    }

    /// Attributes without a separate data pool.
    public Attributes(
        @Nullable String address,
        PropertyValues properties,
        @Nullable String externalOrigin,
        @Nullable Long exclusiveBytes) {
      this(address, properties, externalOrigin, exclusiveBytes, null, null);
    }

    /// Attributes without a known exclusive size.
    public Attributes(
        @Nullable String address, PropertyValues properties, @Nullable String externalOrigin) {
      this(address, properties, externalOrigin, null);
    }

    private Attributes withAlias(@Nullable String alias) {
      return new Attributes(
          address,
          properties,
          externalOrigin,
          exclusiveBytes,
          dataPool,
          sequence,
          alias,
          damage,
          holders);
    }
  }

  /// A volume that is addressed by its device path, without properties or an external origin.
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
      Set<StorageCapability> capabilities,
      RaidLayout layout) {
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
        layout,
        new Attributes(active ? path : null, PropertyValues.NONE, null));
  }

  /// A linear volume.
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
        RaidLayout.LINEAR);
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
    return resolved.equals(name) ? this : withIdentity(uuid, resolved, attributes.withAlias(name));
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

  /// A copy with other tags.
  public Volume withTags(SortedSet<String> newTags) {
    return newTags.equals(tags)
        ? this
        : copy(uuid, name, data, newTags, open, fileSystem, health, attributes);
  }

  /// A copy with new usage and health.
  ///
  /// @param newData null keeps the current usage
  public Volume withUsage(@Nullable SpaceUsage newData, HealthStatus newHealth) {
    return copy(
        uuid,
        name,
        newData == null ? data : newData,
        tags,
        open,
        fileSystem,
        newHealth,
        attributes);
  }

  public boolean supports(StorageCapability capability) {
    return capabilities.contains(capability);
  }

  /// Returns a copy with another name.
  public Volume withName(String name) {
    return withIdentity(uuid, name, attributes);
  }

  /// Returns a copy with another UUID, name and attributes.
  public Volume withIdentity(String uuid, String name, Attributes attributes) {
    return copy(uuid, name, data, tags, open, fileSystem, health, attributes);
  }

  /// Returns a copy that is open, with the given file system.
  public Volume openedWith(@Nullable FileSystemInfo fileSystem) {
    return copy(uuid, name, data, tags, true, fileSystem, health, attributes);
  }

  private Volume copy(
      String uuid,
      String name,
      @Nullable SpaceUsage data,
      SortedSet<String> tags,
      boolean open,
      @Nullable FileSystemInfo fileSystem,
      HealthStatus health,
      Attributes attributes) {
    return new Volume(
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
        layout,
        attributes);
  }
}
