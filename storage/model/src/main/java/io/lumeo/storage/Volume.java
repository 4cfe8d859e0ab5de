package io.lumeo.storage;

import io.lumeo.common.json.Records;
import io.lumeo.storage.health.Health;
import io.lumeo.storage.naming.FlatNamespace;
import io.lumeo.storage.naming.OwnTags;
import io.lumeo.storage.naming.VolumeRef;
import java.time.Instant;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedSet;
import org.jspecify.annotations.Nullable;

/// A volume or a snapshot.
///
/// @param uuid its permanent identity; names and origins may change
/// @param name a volume's is unique in its pool, a snapshot's among the snapshots of its volume
/// @param pool the uuid of the pool it is in: a thin volume's thin pool, else the volume group; see
///   also [#dataPool]
/// @param path where its device is, or null when it has none now
/// @param data what it uses: a thin volume's mapped bytes of its size, a classic snapshot's use of
///   its store; null when the system does not say
/// @param origin the uuid of what it is a snapshot or clone of, as far as the system still knows;
///   **not** an identity: a merge can empty it
/// @param createdAt when it was made, or null when the system does not say
/// @param fileSystem what was found on it; null if nothing was, or it was not probed
/// @param layout how it lies in its group
/// @param attributes what only some volumes have
public record Volume(
    String uuid,
    String name,
    String pool,
    Kind kind,
    long sizeBytes,
    @Nullable String path,
    @Nullable Usage data,
    @Nullable String origin,
    @Nullable Instant createdAt,
    SortedSet<String> tags,
    boolean active,
    boolean open,
    boolean readOnly,
    @Nullable FileSystem fileSystem,
    Health health,
    Set<Capability> capabilities,
    Layout layout,
    Attributes attributes) {

  /// The optional attributes of a volume; each is null when it has none.
  ///
  /// @param address where a client reaches it: an NBD URI while it is served, an
  ///   [io.lumeo.storage.naming.RbdAddress], or a device path
  /// @param quotaBytes the most it may take of its pool
  /// @param externalOrigin the file or device that is read where it has not been written
  /// @param exclusiveBytes what deleting it alone would free, where its system keeps count of that
  /// @param dataPool the uuid of the pool whose space it takes, if that is not its own
  /// @param sequence orders a volume's snapshots of one kind by creation, independently of any
  ///   clock; meaningless for copies
  /// @param alias the name that it is stored under, if that differs; see [FlatNamespace]
  public record Attributes(
      @Nullable String address,
      @Nullable Long quotaBytes,
      @Nullable String externalOrigin,
      @Nullable Long exclusiveBytes,
      @Nullable String dataPool,
      @Nullable Long sequence,
      @Nullable String alias) {

    /// Those of a volume without an alias.
    public Attributes(
        @Nullable String address,
        @Nullable Long quotaBytes,
        @Nullable String externalOrigin,
        @Nullable Long exclusiveBytes,
        @Nullable String dataPool,
        @Nullable Long sequence) {
      this(address, quotaBytes, externalOrigin, exclusiveBytes, dataPool, sequence, null);
    }

    /// Those of a volume whose data are in its own pool.
    public Attributes(
        @Nullable String address,
        @Nullable Long quotaBytes,
        @Nullable String externalOrigin,
        @Nullable Long exclusiveBytes) {
      this(address, quotaBytes, externalOrigin, exclusiveBytes, null, null);
    }

    /// Those of a volume whose blocks have to be counted.
    public Attributes(
        @Nullable String address, @Nullable Long quotaBytes, @Nullable String externalOrigin) {
      this(address, quotaBytes, externalOrigin, null);
    }
  }

  /// A volume that is reached by its device, and has no quota and no external origin.
  public Volume(
      String uuid,
      String name,
      String pool,
      Kind kind,
      long sizeBytes,
      @Nullable String path,
      @Nullable Usage data,
      @Nullable String origin,
      @Nullable Instant createdAt,
      SortedSet<String> tags,
      boolean active,
      boolean open,
      boolean readOnly,
      @Nullable FileSystem fileSystem,
      Health health,
      Set<Capability> capabilities,
      Layout layout) {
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
        new Attributes(active ? path : null, null, null));
  }

  /// A linear volume.
  public Volume(
      String uuid,
      String name,
      String pool,
      Kind kind,
      long sizeBytes,
      @Nullable String path,
      @Nullable Usage data,
      @Nullable String origin,
      @Nullable Instant createdAt,
      SortedSet<String> tags,
      boolean active,
      boolean open,
      boolean readOnly,
      @Nullable FileSystem fileSystem,
      Health health,
      Set<Capability> capabilities) {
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
        Layout.PLAIN);
  }

  public enum Kind {
    /// Fully allocated: linear, striped, mirrored or RAID, with or without a cache.
    THICK,
    THIN,
    /// A copy-on-write snapshot with a store of its own size.
    CLASSIC_SNAPSHOT,
    THIN_SNAPSHOT,
    /// Something the model only shows: an unused cache pool, VDO, and what is newer than this
    /// program.
    OTHER
  }

  public boolean isSnapshot() {
    return kind == Kind.CLASSIC_SNAPSHOT || kind == Kind.THIN_SNAPSHOT;
  }

  /// The name that the system's own tools show.
  public String storedName() {
    return Objects.requireNonNullElse(attributes.alias(), name);
  }

  /// Applies [FlatNamespace] to a volume that a driver has built with its stored name.
  public Volume resolveAlias() {
    var resolved = FlatNamespace.nameOf(name, tags);
    return resolved.equals(name)
        ? this
        : Records.with(
            this, Map.of("name", resolved, "attributes", Records.with(attributes, "alias", name)));
  }

  public VolumeRef ref() {
    return new VolumeRef(uuid, storedName(), isSnapshot(), origin, tags);
  }

  /// See [io.lumeo.storage.plan.IncompleteCopies].
  public boolean isIncompleteCopy() {
    return OwnTags.isArriving(tags);
  }

  /// The uuid of the pool whose space it takes: mostly [#pool], in which it has its name.
  public String dataPool() {
    return Objects.requireNonNullElse(attributes.dataPool(), pool);
  }

  /// The same with other tags.
  public Volume withTags(SortedSet<String> newTags) {
    return newTags.equals(tags) ? this : Records.with(this, "tags", newTags);
  }

  /// The same with new usage and health.
  ///
  /// @param newData null keeps the usage that it has
  public Volume withUsage(@Nullable Usage newData, Health newHealth) {
    return newData == null
        ? Records.with(this, "health", newHealth)
        : Records.with(this, Map.of("data", newData, "health", newHealth));
  }

  public boolean can(Capability capability) {
    return capabilities.contains(capability);
  }
}
