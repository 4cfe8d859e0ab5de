package io.lumeo.storage.plan;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_NULL;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.lumeo.block.StorageException;
import io.lumeo.common.json.JsonTypes;
import io.lumeo.problem.Message;
import io.lumeo.storage.StorageCapability;
import io.lumeo.storage.content.VolumeRange;
import io.lumeo.storage.naming.VolumeGrant;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.property.Property;
import io.lumeo.storage.property.PropertyValues;
import io.lumeo.storage.property.VolumeSettings;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.SortedSet;
import org.jspecify.annotations.Nullable;

/// A requested change to storage. Volumes and pools are named by uuid. All sizes are bytes. A
/// system that needs whole units rounds them up, and its plan says so.
public sealed interface Change {
  /// The kind of change: `extend-volume`.
  default String kind() {
    return JsonTypes.typeName(getClass()).orElseThrow();
  }

  /// How the change is audited, and which capabilities it requires.
  ChangeDescriptor descriptor();

  /// The UUID of the affected volume, pool or volume group; the first, if there are several.
  default String subject() {
    return descriptor().subject();
  }

  /// The properties that the change sets, on an existing object or on the volume that it creates.
  default PropertyValues properties() {
    return PropertyValues.NONE;
  }

  /// The UUIDs of the volumes whose holders the change would break. Pools and masters also refuse
  /// the resulting operations themselves.
  default List<String> disruptedVolumes() {
    return switch (this) {
      case Trash _, Delete _, Purge _, ShrinkVolume _, Rename _ -> List.of(subject());
      case RollBack c -> c.keepSnapshot() ? List.of(c.volume()) : List.of(c.volume(), c.snapshot());
      case Activate c when !c.active() -> List.of(c.volume());
      default -> List.of();
    };
  }

  /// A change that can destroy data, and so needs a [DataLossWarning].
  sealed interface Destructive extends Change {}

  /// Creates a snapshot of a volume.
  ///
  /// @param store the size of a classic snapshot's store; null for thin snapshots
  /// @param active whether it is activated immediately; a thin one is never activated at boot
  record CreateSnapshot(
      String volume,
      String name,
      @Nullable StoreSize store,
      boolean active,
      boolean readOnly,
      SortedSet<String> tags)
      implements Change {
    /// Returns a copy with other tags.
    public CreateSnapshot withTags(SortedSet<String> tags) {
      return new CreateSnapshot(volume, name, store, active, readOnly, tags);
    }

    @Override
    public ChangeDescriptor descriptor() {
      return ChangeDescriptor.of("snapshot.create", volume).requiring(requiredCapability());
    }

    private StorageCapability requiredCapability() {
      return store == null ? StorageCapability.THIN_SNAPSHOT : StorageCapability.CLASSIC_SNAPSHOT;
    }
  }

  /// Creates several snapshots atomically. Most systems require them to be in one pool.
  record CreateSnapshots(List<CreateSnapshot> snapshots) implements Change {
    /// Checks that there is at least one.
    public CreateSnapshots {
      if (snapshots.isEmpty()) {
        throw new IllegalArgumentException("specify at least one snapshot");
      }
      snapshots = List.copyOf(snapshots);
    }

    @Override
    public ChangeDescriptor descriptor() {
      var descriptor =
          ChangeDescriptor.of("snapshot.create", snapshots.getFirst().volume())
              .withTargets(snapshots.stream().map(CreateSnapshot::volume).distinct().toList())
              .requiring(StorageCapability.ATOMIC_SNAPSHOTS);
      for (var snapshot : snapshots) {
        descriptor = descriptor.requiring(snapshot.requiredCapability());
      }
      return descriptor;
    }
  }

  /// The requested size of a classic snapshot's store.
  sealed interface StoreSize {
    record Bytes(long bytes) implements StoreSize {}

    /// A size relative to the origin.
    ///
    /// @param percent of the origin's size, 1 to 100, excluding the exception table
    record OfOrigin(int percent) implements StoreSize {}
  }

  /// Creates a writable volume that initially shares all blocks with a snapshot or volume. It is
  /// not activated at boot, because its file system has the same UUID as the source's.
  ///
  /// @param settings they replace the properties that a clone keeps of its source
  /// @param uuid the UUID of the lost volume that it replaces, or null for a new one; needs
  ///   [io.lumeo.storage.StorageCapability#RESTORE_UUID]
  record CreateClone(
      String source,
      String name,
      boolean active,
      SortedSet<String> tags,
      @JsonUnwrapped VolumeSettings settings,
      @JsonInclude(NON_NULL) @Nullable String uuid)
      implements Change {
    /// A clone with a new UUID and no settings of its own.
    public CreateClone(String source, String name, boolean active, SortedSet<String> tags) {
      this(source, name, active, tags, VolumeSettings.NONE, null);
    }

    @Override
    public ChangeDescriptor descriptor() {
      return ChangeDescriptor.ofVolumeOrSnapshot("clone", source)
          .requiring(StorageCapability.CLONE);
    }

    @Override
    public PropertyValues properties() {
      return settings.properties();
    }

    /// Returns a copy with other tags.
    public CreateClone withTags(SortedSet<String> tags) {
      return new CreateClone(source, name, active, tags, settings, uuid);
    }

    /// Returns a copy with other settings.
    public CreateClone withSettings(VolumeSettings settings) {
      return new CreateClone(source, name, active, tags, settings, uuid);
    }
  }

  /// Creates an empty volume.
  ///
  /// @param pool a thin pool's UUID for a thin volume, a volume group's for a thick one
  /// @param keyFile the host path of its encryption key; null for no encryption
  /// @param externalOrigin the absolute path of a file or device that backs its unwritten ranges,
  ///   or null
  record CreateVolume(
      String pool,
      String name,
      long sizeBytes,
      SortedSet<String> tags,
      @Nullable String keyFile,
      @Nullable String externalOrigin,
      @JsonUnwrapped VolumeSettings settings)
      implements Change {
    /// An unencrypted volume with the default settings.
    public CreateVolume(String pool, String name, long sizeBytes, SortedSet<String> tags) {
      this(pool, name, sizeBytes, tags, null, null, VolumeSettings.NONE);
    }

    @Override
    public ChangeDescriptor descriptor() {
      return ChangeDescriptor.of("volume.create", pool);
    }

    @Override
    public PropertyValues properties() {
      return settings.properties();
    }
  }

  /// Creates the target volume for a snapshot from another system. It is written through
  /// [io.lumeo.storage.VolumeDataAccess#open], and is [incomplete][IncompleteCopyValidator] until
  /// [CompleteCopy].
  ///
  /// @param pool the UUID of the target thin pool or Lumeo pool
  /// @param sizeBytes its size if there is no base; otherwise it gets the base's size
  /// @param base the UUID of an earlier copy or another read-only snapshot that provides its
  ///   initial content, or null
  /// @param snapshot the UUID of the source snapshot
  /// @param origin the UUID of the source snapshot's volume
  /// @param createdAt the source snapshot's creation time
  record BeginCopy(
      String pool,
      String name,
      long sizeBytes,
      @Nullable String base,
      String snapshot,
      String origin,
      Instant createdAt,
      SortedSet<String> tags)
      implements Change {
    @Override
    public ChangeDescriptor descriptor() {
      return ChangeDescriptor.of("copy.begin", pool).withTargets(List.of(snapshot));
    }
  }

  /// Makes an incomplete copy read-only, so that it cannot change while it is verified.
  record SealCopy(String volume) implements Change {
    @Override
    public ChangeDescriptor descriptor() {
      return ChangeDescriptor.of("copy.seal", volume);
    }
  }

  /// Marks a copy as complete. Seals it first, if [SealCopy] has not.
  record CompleteCopy(String volume) implements Change {
    @Override
    public ChangeDescriptor descriptor() {
      return ChangeDescriptor.of("copy.complete", volume);
    }
  }

  /// Creates a thin pool in a volume group.
  ///
  /// @param dataDevices the devices for the data; empty to let the system choose
  /// @param metadataDevices the devices for the metadata; empty to let the system choose
  /// @param profile an LVM metadata profile, or null
  record CreateThinPool(
      String group,
      String name,
      long dataBytes,
      @Nullable Long metadataBytes,
      @Nullable Long chunkBytes,
      List<String> dataDevices,
      List<String> metadataDevices,
      @Nullable String profile,
      SortedSet<String> tags)
      implements Change {
    @Override
    public ChangeDescriptor descriptor() {
      return ChangeDescriptor.of("pool.create", group).requiring(StorageCapability.CREATE_POOL);
    }
  }

  /// Extends a volume.
  ///
  /// @param sizeBytes the new size
  /// @param fileSystem whether to grow its file system too
  record ExtendVolume(String volume, long sizeBytes, FileSystemResize fileSystem)
      implements Change {
    @Override
    public ChangeDescriptor descriptor() {
      return ChangeDescriptor.of("volume.extend", volume);
    }
  }

  enum FileSystemResize {
    /// Grow the file system too; refused when it is of a type that cannot be grown safely.
    GROW,
    /// As [#GROW] if the system sees a file system of a type that it can grow, else as [#LEAVE].
    GROW_IF_DETECTED,
    /// Extend only the volume, regardless of its content.
    LEAVE
  }

  /// Shrinks a volume. Data beyond its new end is lost.
  record ShrinkVolume(String volume, long sizeBytes) implements Destructive {
    @Override
    public ChangeDescriptor descriptor() {
      return ChangeDescriptor.of("volume.shrink", volume).requiring(StorageCapability.SHRINK);
    }
  }

  /// Sets properties of a volume or pool. None is set unless all are valid.
  ///
  /// @param target the UUID of the volume or pool
  record SetProperties(Property.Scope scope, String target, PropertyValues properties)
      implements Change {
    /// Sets one property.
    public static <T> SetProperties of(String target, Property<T> property, T value) {
      return new SetProperties(property.scope(), target, PropertyValues.of(property, value));
    }

    public static SetProperties ofVolume(String volume, PropertyValues properties) {
      return new SetProperties(Property.Scope.VOLUME, volume, properties);
    }

    public static SetProperties ofPool(String pool, PropertyValues properties) {
      return new SetProperties(Property.Scope.POOL, pool, properties);
    }

    /// It requires no capability: [io.lumeo.storage.property.PropertyTable] says which systems
    /// support each property.
    @Override
    public ChangeDescriptor descriptor() {
      return isOfPool()
          ? ChangeDescriptor.of("pool.set", target)
          : ChangeDescriptor.ofVolumeOrSnapshot("set", target);
    }

    public boolean isOfPool() {
      return scope == Property.Scope.POOL;
    }
  }

  /// Changes who may open a volume over NBD. A grant that is both added and removed is kept.
  record SetGrants(String volume, List<VolumeGrant> add, List<VolumeGrant> remove)
      implements Change {
    @Override
    public ChangeDescriptor descriptor() {
      return ChangeDescriptor.of(add.isEmpty() ? "volume.revoke" : "volume.grant", volume)
          .requiring(StorageCapability.GRANTS);
    }
  }

  /// Grows a file system to fill its volume: the second half of an interrupted extension.
  record GrowFileSystem(String volume) implements Change {
    @Override
    public ChangeDescriptor descriptor() {
      return ChangeDescriptor.of("volume.extend", volume)
          .requiring(StorageCapability.GROW_FILE_SYSTEM);
    }
  }

  /// Extends the store of a classic snapshot.
  record ExtendSnapshotStore(String snapshot, long sizeBytes) implements Change {
    @Override
    public ChangeDescriptor descriptor() {
      return ChangeDescriptor.of("snapshot.extend", snapshot)
          .requiring(StorageCapability.CLASSIC_SNAPSHOT);
    }
  }

  record ExtendPoolData(String pool, long sizeBytes) implements Change {
    @Override
    public ChangeDescriptor descriptor() {
      return ChangeDescriptor.of("pool.extend", pool).requiring(StorageCapability.EXTEND_DATA);
    }
  }

  record ExtendPoolMetadata(String pool, long sizeBytes) implements Change {
    @Override
    public ChangeDescriptor descriptor() {
      return ChangeDescriptor.of("pool.extend", pool).requiring(StorageCapability.EXTEND_METADATA);
    }
  }

  /// Rebuilds a thin pool's damaged metadata and keeps the old metadata. A second repair is
  /// rejected: any remaining damage needs manual recovery.
  record RepairPoolMetadata(String pool) implements Destructive {
    @Override
    public ChangeDescriptor descriptor() {
      return ChangeDescriptor.of("pool.repair", pool).requiring(StorageCapability.REPAIR_METADATA);
    }
  }

  /// Resets a pool's [error counts][io.lumeo.storage.Pool#ioErrors], and forgets where the disk has
  /// failed. Data that is known to be lost or wrong stays damaged.
  record ClearErrors(String pool) implements Change {
    @Override
    public ChangeDescriptor descriptor() {
      return ChangeDescriptor.of("pool.clear-errors", pool).requiring(StorageCapability.ERROR_LOG);
    }
  }

  /// Changes the holders of a volume on an administrator's authority.
  ///
  /// @param targets the IDs of holders; for [HolderAction#PUBLISH], the name of a gateway
  /// @param requestId identifies a request; null for the other actions
  record UpdateHolders(
      String volume, HolderAction action, List<String> targets, @Nullable String requestId)
      implements Change {
    /// A change that is not a request.
    public UpdateHolders(String volume, HolderAction action, List<String> targets) {
      this(volume, action, targets, null);
    }

    @Override
    public ChangeDescriptor descriptor() {
      var verb =
          switch (action) {
            case DETACH -> "volume.detach";
            case UNBLOCK -> "volume.unblock";
            case FREEZE -> "volume.freeze";
            case THAW -> "volume.thaw";
            case RECONNECT -> "volume.reconnect";
            case RESUME -> "volume.resume";
            case PUBLISH -> "volume.attach";
          };
      return ChangeDescriptor.of(verb, volume).requiring(StorageCapability.HOLDERS);
    }
  }

  /// The actions of [UpdateHolders].
  enum HolderAction {
    /// Detaches holders by force.
    DETACH,
    /// Lets the machines of detached guests use the volume again.
    UNBLOCK,
    /// Reserves a cluster's volume for a Kubernetes node.
    PUBLISH,
    /// Asks the hosts of attachments to freeze their file systems.
    FREEZE,
    /// Asks them to thaw, and to confirm the freeze.
    THAW,
    /// Makes guests reconnect if they know a smaller size.
    RECONNECT,
    /// Withdraws a request.
    RESUME
  }

  /// Declares the present content of a volume's [damaged
  /// ranges][io.lumeo.storage.content.VolumeDamage] valid.
  ///
  /// @param includesUnreadable false to resolve only what a metadata repair has lost
  record ResolveDamage(String volume, List<VolumeRange> ranges, boolean includesUnreadable)
      implements Change {
    @Override
    public ChangeDescriptor descriptor() {
      return ChangeDescriptor.of("pool.scrub", volume).requiring(StorageCapability.ERROR_LOG);
    }
  }

  record AddDevices(String pool, List<String> devices) implements Change {
    @Override
    public ChangeDescriptor descriptor() {
      return ChangeDescriptor.of("pool.add-devices", pool).requiring(StorageCapability.ADD_DEVICES);
    }
  }

  /// Rolls `volume` back to `snapshot`.
  ///
  /// @param keepSnapshot whether the snapshot is still wanted afterwards
  /// @param safetySnapshot the name of a snapshot of the present content to take first, or null
  record RollBack(
      String volume, String snapshot, boolean keepSnapshot, @Nullable String safetySnapshot)
      implements Destructive {
    @Override
    public ChangeDescriptor descriptor() {
      return ChangeDescriptor.of("volume.rollback", volume)
          .withTargets(List.of(volume, snapshot))
          .requiring(StorageCapability.ROLL_BACK);
    }
  }

  /// Returns the free space of a volume's file system to its pool.
  record Trim(String volume) implements Change {
    @Override
    public ChangeDescriptor descriptor() {
      return ChangeDescriptor.of("volume.trim", volume).requiring(StorageCapability.TRIM);
    }
  }

  /// Sends a pool one of the messages of the kernel's thin-pool target: `create_thin 7`.
  record SendPoolMessage(String pool, String message) implements Destructive {
    /// Whether it deletes the thin device with this number.
    public boolean deletes(long device) {
      var arguments = message.strip().split("\\s+", -1);
      try {
        return arguments.length == 2
            && arguments[0].equals("delete")
            && Long.parseLong(arguments[1]) == device;
      } catch (NumberFormatException _) {
        return false; // the pool rejects the message with its own error
      }
    }

    @Override
    public ChangeDescriptor descriptor() {
      return ChangeDescriptor.of("pool.message", pool).requiring(StorageCapability.POOL_MESSAGES);
    }
  }

  record Activate(String volume, boolean active) implements Change {
    @Override
    public ChangeDescriptor descriptor() {
      return ChangeDescriptor.ofVolumeOrSnapshot(active ? "activate" : "deactivate", volume);
    }
  }

  /// Unlocks an encrypted volume.
  ///
  /// @param keyFile the key file on the host, which is remembered; null for the remembered one
  record Unlock(String volume, @Nullable String keyFile) implements Change {
    @Override
    public ChangeDescriptor descriptor() {
      return ChangeDescriptor.ofVolumeOrSnapshot("unlock", volume)
          .requiring(StorageCapability.HOST_ENCRYPTION);
    }
  }

  /// Locks an encrypted volume.
  record Lock(String volume) implements Change {
    @Override
    public ChangeDescriptor descriptor() {
      return ChangeDescriptor.ofVolumeOrSnapshot("lock", volume)
          .requiring(StorageCapability.HOST_ENCRYPTION);
    }
  }

  record Rename(String volume, String newName) implements Change {
    @Override
    public ChangeDescriptor descriptor() {
      return ChangeDescriptor.ofVolumeOrSnapshot("rename", volume);
    }
  }

  record SetTags(String volume, SortedSet<String> add, SortedSet<String> remove) implements Change {
    @Override
    public ChangeDescriptor descriptor() {
      return ChangeDescriptor.ofVolumeOrSnapshot("tag", volume);
    }
  }

  /// Moves a volume to the trash, from where it can be restored. It may be purged after
  /// `timeToLive`.
  record Trash(String volume, Duration timeToLive) implements Destructive {
    /// The default retention of manually deleted volumes.
    public static final Duration DEFAULT_RETENTION = Duration.ofDays(7);

    @Override
    public ChangeDescriptor descriptor() {
      return ChangeDescriptor.ofVolumeOrSnapshot("delete", volume)
          .requiring(StorageCapability.TRASH);
    }
  }

  record RestoreFromTrash(String volume) implements Change {
    @Override
    public ChangeDescriptor descriptor() {
      return ChangeDescriptor.of("trash.restore", volume).requiring(StorageCapability.TRASH);
    }
  }

  /// Permanently deletes an expired volume from the trash.
  record Purge(String volume) implements Destructive {
    @Override
    public ChangeDescriptor descriptor() {
      return ChangeDescriptor.of("trash.purge", volume).requiring(StorageCapability.TRASH);
    }
  }

  /// Deletes a volume immediately and permanently, whether or not it is in the trash. It has the
  /// same safety checks as [Trash]. Policies use it only to free space, and for snapshots of an
  /// incomplete group.
  ///
  /// @param onlyFromTrash whether to reject it if the volume has been restored: a remedy may be
  ///   minutes old when it is applied
  record Delete(String volume, boolean onlyFromTrash) implements Destructive {
    public Delete(String volume) {
      this(volume, false);
    }

    /// Checks that the volume is still in the state that the caller saw.
    ///
    /// @throws StorageException.Refused if `onlyFromTrash` is set and it is not in the trash
    public void check(String name, Collection<String> tags) throws StorageException.Refused {
      if (onlyFromTrash && !VolumeTags.isInTrash(tags)) {
        throw new StorageException.Refused(
            Message.of("%s is no longer in the trash, so it is not removed", name));
      }
    }

    @Override
    public ChangeDescriptor descriptor() {
      return ChangeDescriptor.ofVolumeOrSnapshot("purge", volume);
    }
  }

  /// Restores a volume group's metadata from a backup.
  ///
  /// @param backup the name of the backup in Lumeo's backup directory
  record RestoreGroupMetadata(String group, String backup) implements Destructive {
    @Override
    public ChangeDescriptor descriptor() {
      return ChangeDescriptor.of("pool.restore", group)
          .requiring(StorageCapability.RESTORE_METADATA);
    }
  }

  /// Runs an LVM maintenance task, which touches no data.
  ///
  /// @param target the UUID of the task's target
  record Maintain(String target, MaintenanceTask task) implements Change {
    @Override
    public ChangeDescriptor descriptor() {
      return ChangeDescriptor.of("pool.maintain", target).requiring(StorageCapability.MAINTENANCE);
    }
  }

  enum MaintenanceTask {
    /// Refreshes LVM's own backup of a volume group's metadata.
    BACKUP,
    /// Overwrites stale or damaged copies of a volume group's metadata with the newest one.
    METADATA,
    /// Resizes the physical volumes whose devices have grown.
    RESIZE,
    /// Enables dmeventd monitoring of a thin pool or a classic snapshot.
    MONITOR,
    /// Enables activation of a volume together with its volume group.
    AUTOACTIVATE,
    /// Keeps a volume from being activated together with its volume group.
    SKIP;

    /// The task's name on the command line.
    public String label() {
      return name().toLowerCase(Locale.ROOT);
    }
  }
}
