package io.lumeo.lvm.plan;

import io.lumeo.common.text.HumanFormat;
import io.lumeo.lvm.inventory.LvmHostState;
import io.lumeo.lvm.inventory.LvmHostState.VolumeContent;
import io.lumeo.lvm.report.LogicalVolumeRow;
import io.lumeo.lvm.report.LvmReport;
import io.lumeo.lvm.report.LvmReport.VolumeGroup;
import io.lumeo.storage.naming.VolumeTags;
import java.util.Collections;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/// A predicate on host state: a precondition or postcondition of a plan step. After a restart,
/// conditions show how far a plan got. The journal stores them by record and component names.
///
/// `group`, `volume` and `pool` are uuids. Together with `group`, `name` identifies the volume;
/// otherwise it is only for messages. Except for [CommandSucceeded], conditions test state only,
/// never command output.
public sealed interface PlanStepCondition {
  /// Kinds of volume created.
  enum CreatedVolumeKind {
    /// Fully allocated.
    THICK,
    /// Thin, snapshots and clones too.
    THIN,
    CLASSIC_SNAPSHOT,
    POOL;

    boolean matches(LogicalVolumeRow volume) {
      return switch (this) {
        case THICK -> !volume.isThin() && !volume.isThinPool() && !volume.isClassicSnapshot();
        case THIN -> volume.isThin();
        case CLASSIC_SNAPSHOT -> volume.isClassicSnapshot();
        case POOL -> volume.isThinPool();
      };
    }
  }

  /// The volume group contains a volume of that name and kind, created by that plan.
  record Created(String group, String name, String run, CreatedVolumeKind kind)
      implements PlanStepCondition {
    /// The volume so far, of any kind: a classic snapshot starts as a plain volume, and stays one
    /// if LVM is killed then.
    public Optional<LogicalVolumeRow> find(LvmHostState now) {
      return now.report()
          .volume(group, name)
          .filter(volume -> VolumeTags.planIdIn(volume.tags()).filter(run::equals).isPresent());
    }
  }

  record IsPool(String group, String name) implements PlanStepCondition {}

  /// The volume group contains a volume of that name, regardless of its creator.
  record Present(String group, String name) implements PlanStepCondition {}

  /// The name is unused in the volume group.
  record NameFree(String group, String name) implements PlanStepCondition {}

  /// The volume with that uuid has that name.
  record Named(String volume, String name) implements PlanStepCondition {}

  record Absent(String volume, String name) implements PlanStepCondition {}

  /// No volume has this UUID of LVM's. Unlike [Absent], it holds although a replacement has taken
  /// over the [identity][io.lumeo.lvm.inventory.VolumeUuidResolver].
  record Removed(String lvmUuid, String name) implements PlanStepCondition {}

  record SizeAtLeast(String volume, String name, long bytes) implements PlanStepCondition {}

  record MetadataSizeAtLeast(String pool, String name, long bytes) implements PlanStepCondition {}

  /// The file system fills its volume, except for a remainder too small for another block group.
  record FileSystemFills(String volume, String name) implements PlanStepCondition {
    /// The maximum that resize2fs leaves unused: a last block group too small for its own tables.
    private static final long EXT_REMAINDER_BYTES = 8 << 20;

    /// The maximum that xfs_growfs leaves unused: an allocation group under 64 blocks.
    private static final long XFS_REMAINDER_BYTES = 1 << 20;

    private static boolean fills(VolumeContent content, long volumeBytes) {
      var fileSystemBytes = content.sizeBytes();
      long remainder = content.type().equals("xfs") ? XFS_REMAINDER_BYTES : EXT_REMAINDER_BYTES;
      return fileSystemBytes != null && volumeBytes - fileSystemBytes < remainder;
    }
  }

  /// The dm-crypt mapping of an encrypted volume reaches the volume's end.
  record MappingFillsVolume(String volume, String name) implements PlanStepCondition {}

  /// The named volume has no signature and is not mounted.
  record Blank(String group, String name) implements PlanStepCondition {}

  record Encrypted(String group, String name) implements PlanStepCondition {}

  /// The encrypted volume of that name is unlocked, or is not.
  record Unlocked(String group, String name, boolean open) implements PlanStepCondition {}

  record Tagged(String volume, String name, SortedSet<String> has, SortedSet<String> hasNot)
      implements PlanStepCondition {}

  /// The volume has exactly these tags, so no hold was added.
  record TaggedOnly(String volume, String name, SortedSet<String> tags)
      implements PlanStepCondition {}

  record Active(String volume, String name, boolean active) implements PlanStepCondition {}

  record ReadOnly(String volume, String name) implements PlanStepCondition {}

  record NotInUse(String volume, String name) implements PlanStepCondition {}

  /// The snapshot of that name has been merged, or will be when its origin is next free.
  record Merging(String group, String name) implements PlanStepCondition {}

  /// A volume can be rolled back to the snapshot: its store is intact, or its pool is writable.
  record Restorable(String volume, String name) implements PlanStepCondition {
    private static boolean test(LvmReport report, LogicalVolumeRow snapshot) {
      return snapshot.isClassicSnapshot()
          ? snapshot.hasIntactStore()
          : is(
              report.volume(snapshot.poolUuid()),
              pool -> !Set.of("metadata_read_only", "failed").contains(pool.healthStatus()));
    }
  }

  record HasDevice(String group, String path) implements PlanStepCondition {}

  /// A physical volume is larger than the given size.
  record DeviceLarger(String group, String path, long thanBytes) implements PlanStepCondition {}

  record Discards(String pool, String name, String mode) implements PlanStepCondition {}

  record ErrorsWhenFull(String pool, String name, boolean enabled) implements PlanStepCondition {}

  record HasProfile(String pool, String name, String profile) implements PlanStepCondition {}

  record Monitored(String pool, String name) implements PlanStepCondition {}

  /// The group holds exactly these volumes, by uuid.
  record HasVolumes(String group, SortedSet<String> volumes) implements PlanStepCondition {}

  /// No observable state: the step is done when its command succeeds, and is idempotent.
  record CommandSucceeded() implements PlanStepCondition {}

  /// Evaluates the condition.
  default boolean holds(LvmHostState now) {
    var lvm = now.report();
    var content = volumeToProbe(lvm).flatMap(now::content);
    return switch (this) {
      case Created c -> is(c.find(now), c.kind()::matches);
      case IsPool c -> is(lvm.volume(c.group(), c.name()), LogicalVolumeRow::isThinPool);
      case Present c -> lvm.volume(c.group(), c.name()).isPresent();
      case NameFree c -> is(lvm.group(c.group()), g -> g.volume(c.name()).isEmpty());
      case Named c -> is(lvm.volume(c.volume()), v -> v.name().equals(c.name()));
      case Removed c -> lvm.volumes().noneMatch(v -> v.lvmUuid().equals(c.lvmUuid()));
      case Absent c -> lvm.volume(c.volume()).isEmpty();
      case SizeAtLeast c -> is(lvm.volume(c.volume()), v -> v.sizeBytes() >= c.bytes());
      case MetadataSizeAtLeast c -> is(lvm.volume(c.pool()), v -> v.metadataBytes() >= c.bytes());
      case FileSystemFills c ->
          is(
              lvm.volume(c.volume()),
              v -> is(content, seen -> FileSystemFills.fills(seen, v.sizeBytes())));
      case MappingFillsVolume c ->
          is(
              lvm.volume(c.volume()),
              v ->
                  is(
                      content.map(VolumeContent::unlocked),
                      crypt -> crypt.endBytes() >= v.sizeBytes()));
      case Blank _ ->
          is(content, seen -> seen.type().isEmpty() && !seen.ambivalent() && !seen.mounted());
      case Encrypted _ -> is(content, VolumeContent::isEncrypted);
      case Unlocked c -> is(content, seen -> (seen.unlocked() != null) == c.open());
      case Tagged c ->
          is(
              lvm.volume(c.volume()),
              v -> v.tags().containsAll(c.has()) && Collections.disjoint(v.tags(), c.hasNot()));
      case TaggedOnly c -> is(lvm.volume(c.volume()), v -> v.tags().equals(c.tags()));
      case Active c -> is(lvm.volume(c.volume()), v -> v.active() == c.active());
      case ReadOnly c -> is(lvm.volume(c.volume()), LogicalVolumeRow::readOnly);
      case NotInUse c -> is(lvm.volume(c.volume()), v -> !v.open().isYes());
      case Merging c ->
          is(
              lvm.group(c.group()),
              g -> g.volume(c.name()).map(LogicalVolumeRow::hidden).orElse(true));
      case Restorable c -> is(lvm.volume(c.volume()), v -> Restorable.test(lvm, v));
      case HasDevice c ->
          is(lvm.group(c.group()), g -> is(g.device(c.path()), device -> !device.missing()));
      case DeviceLarger c ->
          is(lvm.group(c.group()), g -> is(g.device(c.path()), d -> d.sizeBytes() > c.thanBytes()));
      case Discards c -> is(lvm.volume(c.pool()), v -> v.discards().equals(c.mode()));
      case ErrorsWhenFull c -> is(lvm.volume(c.pool()), v -> v.errorsWhenFull() == c.enabled());
      case HasProfile c -> is(lvm.volume(c.pool()), v -> v.profile().equals(c.profile()));
      case Monitored c -> is(lvm.volume(c.pool()), LogicalVolumeRow::monitored);
      case HasVolumes c -> is(lvm.group(c.group()), g -> uuids(g).equals(c.volumes()));
      case CommandSucceeded _ -> true;
    };
  }

  /// Returns a clause for messages, such as `vg/data is at least 1 GiB`.
  default String description() {
    return switch (this) {
      case Created c -> "%s was created by this plan".formatted(c.name());
      case IsPool c -> "%s is a thin pool".formatted(c.name());
      case Present c -> "%s exists".formatted(c.name());
      case NameFree c -> "no volume is named %s".formatted(c.name());
      case Named c -> "%s has UUID %s".formatted(c.name(), c.volume());
      case Removed c -> "%s is removed".formatted(c.name());
      case Absent c -> "%s is removed".formatted(c.name());
      case SizeAtLeast c -> "%s is at least %s".formatted(c.name(), HumanFormat.bytes(c.bytes()));
      case MetadataSizeAtLeast c ->
          "the metadata of %s is at least %s".formatted(c.name(), HumanFormat.bytes(c.bytes()));
      case FileSystemFills c -> "the file system fills %s".formatted(c.name());
      case MappingFillsVolume c -> "the dm-crypt mapping fills %s".formatted(c.name());
      case Blank c -> "%s is blank".formatted(c.name());
      case Encrypted c -> "%s is encrypted".formatted(c.name());
      case Unlocked c -> "%s is %s".formatted(c.name(), c.open() ? "unlocked" : "locked");
      case Tagged c ->
          "%s has the tags %s%s"
              .formatted(c.name(), c.has(), c.hasNot().isEmpty() ? "" : " and not " + c.hasNot());
      case TaggedOnly c -> "%s has the tags %s and no others".formatted(c.name(), c.tags());
      case Active c -> "%s is %s".formatted(c.name(), c.active() ? "active" : "inactive");
      case ReadOnly c -> "%s is read-only".formatted(c.name());
      case NotInUse c -> "%s is not in use".formatted(c.name());
      case Merging c -> "%s is merged or waiting to merge".formatted(c.name());
      case Restorable c -> "the storage of %s is healthy".formatted(c.name());
      case HasDevice c -> "%s is in the volume group".formatted(c.path());
      case DeviceLarger c -> "physical volume %s has grown".formatted(c.path());
      case Discards c -> "the discard mode of %s is %s".formatted(c.name(), c.mode());
      case ErrorsWhenFull c ->
          "when %s is full, writes %s"
              .formatted(c.name(), c.enabled() ? "fail immediately" : "wait for space");
      case HasProfile c -> "%s uses profile %s".formatted(c.name(), c.profile());
      case Monitored c -> "dmeventd monitors %s".formatted(c.name());
      case HasVolumes c ->
          "the volume group contains the %d volumes of the backup".formatted(c.volumes().size());
      case CommandSucceeded _ -> "the step's command has succeeded";
    };
  }

  /// The uuid of the volume to probe before [#holds] can tell; empty if LVM's report suffices.
  default Optional<String> volumeToProbe(LvmReport report) {
    return switch (this) {
      case FileSystemFills c -> Optional.of(c.volume());
      case MappingFillsVolume c -> Optional.of(c.volume());
      case Blank c -> report.volume(c.group(), c.name()).map(LogicalVolumeRow::uuid);
      case Encrypted c -> report.volume(c.group(), c.name()).map(LogicalVolumeRow::uuid);
      case Unlocked c -> report.volume(c.group(), c.name()).map(LogicalVolumeRow::uuid);
      default -> Optional.empty();
    };
  }

  /// Whether it exists and passes the test.
  private static <T> boolean is(Optional<T> found, Predicate<T> test) {
    return found.filter(test).isPresent();
  }

  private static Set<String> uuids(VolumeGroup group) {
    return group.volumes().stream().map(LogicalVolumeRow::uuid).collect(Collectors.toSet());
  }
}
