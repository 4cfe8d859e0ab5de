package io.lumeo.storage.plan;

import io.lumeo.common.json.Records;
import io.lumeo.storage.Pool;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.naming.OwnTags;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.SortedMap;
import java.util.SortedSet;
import org.jspecify.annotations.Nullable;

/// A requested change to storage. Volumes and pools are named by uuid. All sizes are bytes. A
/// system that needs whole units rounds them up, and its plan says so.
public sealed interface Change {
  /// Which kind of change it is, as people read it: `extend-volume`.
  default String kind() {
    return Records.typeName(getClass()).orElseThrow();
  }

  /// The uuid of the volume, pool or group that it is about; the first, if there are several.
  default String subject() {
    return switch (this) {
      case CreateSnapshot c -> c.volume();
      case CreateClone c -> c.source();
      case ExtendSnapshotStore c -> c.snapshot();
      case RollBack c -> c.volume();
      case CreateVolume c -> c.pool();
      case BeginCopy c -> c.pool();
      case SealCopy c -> c.volume();
      case CompleteCopy c -> c.volume();
      case Activate c -> c.volume();
      case Unlock c -> c.volume();
      case Lock c -> c.volume();
      case Rename c -> c.volume();
      case SetTags c -> c.volume();
      case ExtendVolume c -> c.volume();
      case GrowFileSystem c -> c.volume();
      case Trim c -> c.volume();
      case CreateThinPool c -> c.group();
      case ExtendPoolData c -> c.pool();
      case ExtendPoolMetadata c -> c.pool();
      case RepairPoolMetadata c -> c.pool();
      case SetDiscards c -> c.pool();
      case SetErrorIfNoSpace c -> c.pool();
      case SetSelfExtension c -> c.pool();
      case AddDevices c -> c.pool();
      case RestoreGroupMetadata c -> c.group();
      case Maintain c -> c.target();
      case Trash c -> c.volume();
      case RestoreFromTrash c -> c.volume();
      case Purge c -> c.volume();
      case Delete c -> c.volume();
      case CreateSnapshots c -> c.snapshots().getFirst().volume();
      case SetQuota c -> c.volume();
      case ShrinkVolume c -> c.volume();
      case SetPoolOptions c -> c.pool();
      case SendPoolMessage c -> c.pool();
    };
  }

  /// Whether it creates a volume with a quota.
  default boolean setsQuota() {
    var bytes =
        this instanceof CreateVolume c
            ? c.quotaBytes()
            : this instanceof CreateClone c ? c.quotaBytes() : null;
    return bytes != null && bytes != 0;
  }

  /// A snapshot of a volume.
  ///
  /// @param store the size of a classic snapshot's store; null for thin snapshots
  /// @param active whether it can be read at once; a thin one is never activated at boot
  record CreateSnapshot(
      String volume,
      String name,
      @Nullable StoreSize store,
      boolean active,
      boolean readOnly,
      SortedSet<String> tags)
      implements Change {}

  /// Several snapshots at one instant: all of them, or none. Most systems take only those of one
  /// pool.
  record CreateSnapshots(List<CreateSnapshot> snapshots) implements Change {
    /// Checks that there is at least one.
    public CreateSnapshots {
      if (snapshots.isEmpty()) {
        throw new IllegalArgumentException("name at least one snapshot");
      }
      snapshots = List.copyOf(snapshots);
    }
  }

  /// How large a classic snapshot's store is to be.
  sealed interface StoreSize {
    record Bytes(long bytes) implements StoreSize {}

    /// A share of the origin.
    ///
    /// @param percent of the origin's size, 1 to 100; room for the exception table comes on top
    record OfOrigin(int percent) implements StoreSize {}
  }

  /// A writable volume that begins as a copy of a snapshot or volume and shares its blocks. It is
  /// not activated at boot, as its file system has the UUID of the source's.
  ///
  /// @param quotaBytes the most it may take of its pool; null for the quota of its source
  /// @param options as in [CreateVolume]; what is not given is as in its source
  record CreateClone(
      String source,
      String name,
      boolean active,
      SortedSet<String> tags,
      @Nullable Long quotaBytes,
      SortedMap<String, String> options)
      implements Change {
    /// One with the options of its source.
    public CreateClone(
        String source,
        String name,
        boolean active,
        SortedSet<String> tags,
        @Nullable Long quotaBytes) {
      this(source, name, active, tags, quotaBytes, Collections.emptySortedMap());
    }

    /// One with the quota of its source.
    public CreateClone(String source, String name, boolean active, SortedSet<String> tags) {
      this(source, name, active, tags, null);
    }
  }

  /// An empty volume.
  ///
  /// @param pool a thin pool's uuid for a thin volume, a volume group's for a thick one
  /// @param keyFile where on the host the key is that it is encrypted with; null for one that is
  ///   not
  /// @param quotaBytes the most it may take of its pool; null or 0 for no limit
  /// @param externalOrigin the absolute path of a file or device that is read where the volume has
  ///   not been written, or null
  /// @param options values of the pool's [io.lumeo.storage.PoolTraits#volumeOptions], by their
  ///   names
  record CreateVolume(
      String pool,
      String name,
      long sizeBytes,
      SortedSet<String> tags,
      @Nullable String keyFile,
      @Nullable Long quotaBytes,
      @Nullable String externalOrigin,
      SortedMap<String, String> options)
      implements Change {
    /// One without options.
    public CreateVolume(
        String pool,
        String name,
        long sizeBytes,
        SortedSet<String> tags,
        @Nullable String keyFile,
        @Nullable Long quotaBytes,
        @Nullable String externalOrigin) {
      this(
          pool,
          name,
          sizeBytes,
          tags,
          keyFile,
          quotaBytes,
          externalOrigin,
          Collections.emptySortedMap());
    }

    /// One without a quota or an external origin.
    public CreateVolume(
        String pool,
        String name,
        long sizeBytes,
        SortedSet<String> tags,
        @Nullable String keyFile) {
      this(pool, name, sizeBytes, tags, keyFile, null, null);
    }

    /// One that is not encrypted.
    public CreateVolume(String pool, String name, long sizeBytes, SortedSet<String> tags) {
      this(pool, name, sizeBytes, tags, null);
    }
  }

  /// A volume for a copy of a snapshot from another system. It is written by
  /// [io.lumeo.storage.StorageSystem#open], and is [incomplete][IncompleteCopies] until
  /// [CompleteCopy].
  ///
  /// @param pool the uuid of the thin pool, or of the pool of Lumeo's own, that is to hold it
  /// @param sizeBytes how large it is without a base; with one it is as large as that
  /// @param base the uuid of an earlier copy, or of another read-only snapshot, whose content it
  ///   begins with; null for none
  /// @param snapshot the uuid of the snapshot that is copied
  /// @param origin the uuid of the volume that is a snapshot of
  /// @param createdAt when the snapshot was taken
  record BeginCopy(
      String pool,
      String name,
      long sizeBytes,
      @Nullable String base,
      String snapshot,
      String origin,
      Instant createdAt,
      SortedSet<String> tags)
      implements Change {}

  /// Makes an incomplete copy read-only, so that it cannot change while it is verified.
  record SealCopy(String volume) implements Change {}

  /// Marks a copy as complete. Seals it first, if [SealCopy] has not.
  record CompleteCopy(String volume) implements Change {}

  /// A thin pool in a volume group.
  ///
  /// @param dataDevices where the data is to lie, or empty for the system's choice
  /// @param metadataDevices where the metadata is to lie, or empty for the system's choice
  /// @param profile a metadata profile of LVM's, or null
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
      implements Change {}

  /// Makes a volume larger.
  ///
  /// @param sizeBytes what it is to be afterwards
  /// @param fileSystem whether to grow its file system too
  record ExtendVolume(String volume, long sizeBytes, WithFileSystem fileSystem) implements Change {}

  enum WithFileSystem {
    /// Grow the file system too; refused when it is of a type that cannot be grown safely.
    GROW,
    /// As [#GROW] if the system sees a file system of a type that it can grow, else as [#LEAVE].
    GROW_IF_SEEN,
    /// Only the volume, whatever lies on it.
    LEAVE
  }

  /// Makes a volume smaller. What lies beyond its new end is lost.
  record ShrinkVolume(String volume, long sizeBytes) implements Change {}

  /// Limits what a volume may take of its pool.
  ///
  /// @param quotaBytes 0 for no limit
  record SetQuota(String volume, long quotaBytes) implements Change {}

  /// Grows a file system to fill its volume: the second half of an interrupted extension.
  record GrowFileSystem(String volume) implements Change {}

  /// Extends the store of a classic snapshot.
  record ExtendSnapshotStore(String snapshot, long sizeBytes) implements Change {}

  record ExtendPoolData(String pool, long sizeBytes) implements Change {}

  record ExtendPoolMetadata(String pool, long sizeBytes) implements Change {}

  /// Rebuilds a thin pool's metadata after damage, and keeps what was there before. Refused a
  /// second time: what the first has not mended needs a person.
  record RepairPoolMetadata(String pool) implements Change {}

  record AddDevices(String pool, List<String> devices) implements Change {}

  /// Rolls `volume` back to `snapshot`.
  ///
  /// @param keepSnapshot whether the snapshot is still wanted afterwards
  /// @param safetySnapshot the name of a snapshot of the present content to take first, or null
  record RollBack(
      String volume, String snapshot, boolean keepSnapshot, @Nullable String safetySnapshot)
      implements Change {}

  /// Returns what the file system on a volume has freed to its pool.
  record Trim(String volume) implements Change {}

  /// Sets a pool's discard mode.
  ///
  /// @param mode `ignore`, `nopassdown` or `passdown`
  record SetDiscards(String pool, String mode) implements Change {}

  /// Says what a full pool does with a write that needs space.
  ///
  /// @param enabled whether the write fails at once; else it waits for the pool to be extended
  record SetErrorIfNoSpace(String pool, boolean enabled) implements Change {}

  /// Sets several options of a pool at once. What is null stays as it is.
  ///
  /// @param lowWaterBytes the free space below which the pool raises an event; 0 for none
  /// @param discards as in [SetDiscards]
  /// @param readOnly takes effect when the pool is opened next
  /// @param noSpaceTimeoutSeconds how long a write waits for space; 0 is for ever
  /// @param autoExtendStepBytes by how much the pool extends itself; 0 turns that off
  /// @param commitPeriodSeconds how long a write may stay uncommitted when nobody flushes
  record SetPoolOptions(
      String pool,
      @Nullable Long lowWaterBytes,
      @Nullable String discards,
      @Nullable Boolean zeroNewBlocks,
      @Nullable Boolean readOnly,
      @Nullable Boolean errorIfNoSpace,
      @Nullable Long noSpaceTimeoutSeconds,
      @Nullable Long autoExtendStepBytes,
      @Nullable Long autoExtendMaximumBytes,
      @Nullable Long commitPeriodSeconds)
      implements Change {
    /// The same as changes that the most systems can make: two options have changes of their own.
    /// Empty if nothing is set.
    public List<Change> simplest() {
      if (hasRareOptions() || autoExtendMaximumBytes != null) {
        return List.of(this);
      }
      var changes = new ArrayList<Change>();
      if (discards != null) {
        changes.add(new SetDiscards(pool, discards));
      }
      if (errorIfNoSpace != null) {
        changes.add(new SetErrorIfNoSpace(pool, errorIfNoSpace));
      }
      return changes;
    }

    /// Whether it sets an option that no other change can.
    public boolean hasRareOptions() {
      return lowWaterBytes != null
          || zeroNewBlocks != null
          || readOnly != null
          || noSpaceTimeoutSeconds != null
          || autoExtendStepBytes != null
          || commitPeriodSeconds != null;
    }
  }

  /// Sends a pool one of the messages of the kernel's thin-pool target: `create_thin 7`.
  record SendPoolMessage(String pool, String message) implements Change {
    /// Whether it deletes the thin device with this number.
    public boolean deletes(long device) {
      var words = message.strip().split("\\s+", -1);
      try {
        return words.length == 2 && words[0].equals("delete") && Long.parseLong(words[1]) == device;
      } catch (NumberFormatException _) {
        return false; // the pool refuses the message and says why
      }
    }
  }

  record Activate(String volume, boolean active) implements Change {}

  /// Unlocks an encrypted volume.
  ///
  /// @param keyFile the key file on the host, which is remembered; null for the remembered one
  record Unlock(String volume, @Nullable String keyFile) implements Change {}

  /// Locks an encrypted volume.
  record Lock(String volume) implements Change {}

  record Rename(String volume, String newName) implements Change {}

  record SetTags(String volume, SortedSet<String> add, SortedSet<String> remove)
      implements Change {}

  /// Moves a volume to the trash, from where it can be restored. It may be purged after
  /// `timeToLive`. Needs [io.lumeo.storage.Capability#TRASH].
  record Trash(String volume, Duration timeToLive) implements Change {
    /// How long what a person deletes can come back, unless they say otherwise.
    public static final Duration USUAL_TIME = Duration.ofDays(7);
  }

  record RestoreFromTrash(String volume) implements Change {}

  /// Removes for good what is in the trash and past its time.
  record Purge(String volume) implements Change {}

  /// Removes a volume for good and at once, in the trash or not. It has the guards of [Trash].
  /// Policies use it only to make room, and for snapshots of an incomplete group.
  ///
  /// @param onlyFromTrash whether it is refused once the volume has been restored: advice may be
  ///   minutes old when it is followed
  record Delete(String volume, boolean onlyFromTrash) implements Change {
    public Delete(String volume) {
      this(volume, false);
    }

    /// Refuses a volume with this name and these tags if it is not as the caller saw it.
    public void check(String name, Collection<String> tags) throws StorageFailure.Refused {
      if (onlyFromTrash && !OwnTags.isInTrash(tags)) {
        throw new StorageFailure.Refused(
            "%s is no longer in the trash, so it is not removed".formatted(name));
      }
    }
  }

  /// Sets a pool's autoextend rule; null turns it off.
  record SetSelfExtension(String pool, Pool.@Nullable SelfExtension rule) implements Change {}

  /// Puts a volume group's metadata back as a backup has it.
  ///
  /// @param backup the name of the backup in our own store
  record RestoreGroupMetadata(String group, String backup) implements Change {}

  /// Routine maintenance of LVM, which touches no data.
  ///
  /// @param target the uuid of what the task is for
  record Maintain(String target, Maintenance task) implements Change {}

  enum Maintenance {
    /// Renews LVM's own backup of a group's metadata.
    BACKUP,
    /// Writes a group's newest metadata over copies that are old or damaged.
    METADATA,
    /// Lets a group use all of those of its devices that have grown.
    RESIZE,
    /// Has dmeventd watch a thin pool or a classic snapshot.
    MONITOR,
    /// Lets a volume be activated with the others of its group.
    AUTOACTIVATE;

    /// As it is typed.
    public String word() {
      return name().toLowerCase(Locale.ROOT);
    }
  }
}
