package io.lumeo.storage.plan;

import io.lumeo.block.StorageException.Refused;
import io.lumeo.problem.Message;
import io.lumeo.storage.Volume;
import io.lumeo.storage.naming.VolumeTags;
import java.util.Collection;
import java.util.List;
import java.util.stream.Stream;

/// The rule for copies between [Change.BeginCopy] and [Change.CompleteCopy]: their content is
/// undefined, so they can only be resumed or deleted. Every driver applies it before it plans a
/// change.
public final class IncompleteCopyValidator {
  private IncompleteCopyValidator() {}

  /// The uuids of the volumes that must pass [#check] before a change is planned. Resuming a copy
  /// activates and extends it, and its writes need its replica counts, so those changes are
  /// allowed.
  static List<String> usedBy(Change change) {
    return switch (change) {
      case Change.CreateSnapshot c -> List.of(c.volume());
      case Change.CreateSnapshots c ->
          c.snapshots().stream().map(Change.CreateSnapshot::volume).toList();
      case Change.CreateClone c -> List.of(c.source());
      case Change.BeginCopy c -> Stream.ofNullable(c.base()).toList();
      case Change.RollBack c -> List.of(c.volume(), c.snapshot());
      case Change.ExtendVolume c when c.fileSystem() != Change.FileSystemResize.LEAVE ->
          List.of(c.volume());
      case Change.ShrinkVolume c -> List.of(c.volume());
      case Change.GrowFileSystem c -> List.of(c.volume());
      case Change.Trim c -> List.of(c.volume());
      case Change.Unlock c -> List.of(c.volume());
      case Change.Rename c -> List.of(c.volume());
      case Change.SetGrants c -> List.of(c.volume());
      case Change.SetProperties c
          when !c.isOfPool() && !c.properties().replicaCounts().equals(c.properties()) ->
          List.of(c.target());
      case Change.SetTags c -> List.of(c.volume());
      default -> List.of();
    };
  }

  /// Returns the volume if it may be used.
  ///
  /// @throws Refused if it is an incomplete copy
  public static Volume check(Volume volume) throws Refused {
    check(volume.name(), volume.tags());
    return volume;
  }

  /// Checks that the volume with this name and these tags may be used.
  ///
  /// @throws Refused if it is an incomplete copy
  public static void check(String name, Collection<String> tags) throws Refused {
    if (VolumeTags.isIncompleteCopy(tags)) {
      throw new Refused(errorMessage(name));
    }
  }

  /// The error message for an attempt to use an incomplete copy.
  public static Message errorMessage(String name) {
    return Message.of(
        "'%s' is an incomplete copy; run the copy again to resume it, or delete it", name);
  }
}
