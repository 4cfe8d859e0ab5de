package io.lumeo.lvm;

import io.lumeo.storage.Advisor;
import io.lumeo.storage.CheckResult;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Symptoms;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/// Detailed LVM state of a host for the doctor: the inventory, plus LVM-specific data from LVM and
/// the kernel. Sizes are bytes.
///
/// @param version of lvm2, such as `2.03.16`
/// @param groups by the uuid of the volume group
/// @param thinPools by the uuid of the thin pool
/// @param volumes by the uuid of the volume; those that LVM hides are not among them, but for
///   snapshots that are being merged
/// @param devices physical volumes, free ones too
/// @param faults what is wrong with them or below them
/// @param warnings warnings of the host's tools
/// @param ambiguousAtBoot by volume uuid, the boot-time UUID or label reference and its file, if a
///   snapshot or clone that also matches is active at boot
public record Checkup(
    Inventory inventory,
    String version,
    Watching watching,
    Backups backups,
    Map<String, Group> groups,
    Map<String, ThinPool> thinPools,
    Map<String, LogicalVolume> volumes,
    List<PhysicalVolume> devices,
    List<DeviceFault> faults,
    List<LvmWarning> warnings,
    Map<String, String> ambiguousAtBoot) {

  public Checkup {
    groups = Map.copyOf(groups);
    thinPools = Map.copyOf(thinPools);
    volumes = Map.copyOf(volumes);
    devices = List.copyOf(devices);
    faults = List.copyOf(faults);
    warnings = List.copyOf(warnings);
    ambiguousAtBoot = Map.copyOf(ambiguousAtBoot);
  }

  /// What is wrong by what only LVM knows.
  ///
  /// @param advisor of this inventory
  public CheckResult diagnose(Advisor advisor) {
    var host = CheckedHost.of(advisor, this);
    var symptoms = new Symptoms(inventory);
    new ThinPoolChecks(host, symptoms).run();
    new SnapshotChecks(host, symptoms).run();
    new VolumeChecks(host, symptoms).run();
    new GroupChecks(host, symptoms).run();
    new HostChecks(host, this, symptoms).run();
    new DeviceChecks(host, this, symptoms).run();
    return new CheckResult(inventory, symptoms.all());
  }

  public Optional<Group> group(String uuid) {
    return Optional.ofNullable(groups.get(uuid));
  }

  public Optional<ThinPool> thinPool(String uuid) {
    return Optional.ofNullable(thinPools.get(uuid));
  }

  public Optional<LogicalVolume> volume(String uuid) {
    return Optional.ofNullable(volumes.get(uuid));
  }

  /// The host's dmeventd monitoring settings.
  ///
  /// @param monitoring whether what is activated is registered with dmeventd
  /// @param daemonRuns whether dmeventd runs: without it LVM extends nothing
  /// @param snapshotThresholdPercent the fill at which it extends classic snapshots; 100 for never
  public record Watching(boolean monitoring, boolean daemonRuns, int snapshotThresholdPercent) {
    public boolean extendsSnapshots() {
      return snapshotThresholdPercent < 100;
    }
  }

  /// LVM's own metadata backup files.
  ///
  /// @param enabled whether it writes one after each change
  /// @param folder where it keeps the newest of each group
  /// @param sequences the sequence number in the newest, by the name of the group
  /// @param archiveFolder where it keeps older ones
  /// @param archivedFiles how many those are
  public record Backups(
      boolean enabled,
      String folder,
      Map<String, Long> sequences,
      String archiveFolder,
      int archivedFiles) {

    public Backups {
      sequences = Map.copyOf(sequences);
    }

    /// The sequence number of the newest backup of the group of that name.
    public OptionalLong sequence(String group) {
      var sequence = sequences.get(group);
      return sequence == null ? OptionalLong.empty() : OptionalLong.of(sequence);
    }
  }

  /// Properties of a volume group other than usage.
  ///
  /// @param spareBytes the size of the spare that LVM repairs pool metadata into; 0 when none
  /// @param usable whether LVM may change it here: not exported, foreign, shared or partial
  /// @param moves the names of volumes in the middle of a `pvmove`
  public record Group(long spareBytes, boolean usable, List<String> moves) {
    public Group {
      moves = List.copyOf(moves);
    }
  }

  /// Properties of a thin pool other than usage.
  ///
  /// @param discards `ignore`, `nopassdown` or `passdown`; empty when LVM did not say
  /// @param monitored whether dmeventd was told to watch it
  /// @param profile the metadata profile it follows, empty for none
  /// @param reportedTransaction the transaction id in LVM's metadata; empty where LVM keeps none,
  ///   as another program makes the pool's thin devices
  /// @param kernelTransaction the one in the pool's own metadata, known while it is active
  /// @param metadataSnapshotHeld whether a metadata snapshot is reserved
  /// @param needsCheck whether its metadata must be checked before they are written again
  /// @param active whether the kernel has it
  public record ThinPool(
      String discards,
      boolean monitored,
      String profile,
      OptionalLong reportedTransaction,
      OptionalLong kernelTransaction,
      boolean metadataSnapshotHeld,
      boolean needsCheck,
      boolean active) {}

  /// Properties of a volume other than usage.
  ///
  /// @param monitored whether dmeventd was told to watch it
  /// @param merging whether it is a snapshot whose merge is running or deferred
  /// @param mergeFailed whether that went wrong
  /// @param skipsActivation whether `lvchange -ay` silently skips it
  /// @param suspended whether its I/O is suspended
  /// @param largestStoreBytes with a store of this size a classic snapshot cannot overflow; 0 for
  ///   other volumes
  /// @param fileSystemBytes what the file system on it spans, or null when that is not known
  /// @param mountedReadOnly whether it is mounted, and not for writing
  /// @param ambivalent whether the probe saw signatures of several types on it
  /// @param trashedUntil when it may leave the trash, or null when it is not there
  public record LogicalVolume(
      boolean monitored,
      boolean merging,
      boolean mergeFailed,
      boolean skipsActivation,
      boolean suspended,
      long largestStoreBytes,
      @Nullable Long fileSystemBytes,
      boolean mountedReadOnly,
      boolean ambivalent,
      @Nullable Instant trashedUntil) {}

  /// A physical volume.
  ///
  /// @param path of its device, or LVM's word for one that is missing
  /// @param group the name of its group, empty when it belongs to none
  /// @param sizeBytes what LVM uses of the device
  /// @param deviceBytes what the device has; more than `sizeBytes` after it has grown
  /// @param allocatable whether LVM may put new extents there
  public record PhysicalVolume(
      String path,
      String group,
      long sizeBytes,
      long freeBytes,
      long deviceBytes,
      boolean allocatable,
      boolean missing) {}

  /// A fault of a physical volume's device, or of one below it.
  ///
  /// @param device the path of the one that has the fault
  /// @param physicalVolume the path of the one that LVM uses; may be the same
  public record DeviceFault(Kind kind, String device, String physicalVolume) {
    public enum Kind {
      READ_ONLY,
      /// The kernel sends it no I/O: it is offline, blocked or suspended.
      OFFLINE,
      /// An MD array lacks a member.
      ARRAY_DEGRADED,
      /// A multipath device has lost a path.
      PATH_FAILED,
      /// The file of a loop device was deleted.
      FILE_DELETED
    }
  }
}
