package io.lumeo.lvm.transfer;

import io.lumeo.block.StorageException;
import io.lumeo.commands.HostCommand;
import io.lumeo.common.ProgramRequirement;
import io.lumeo.helper.ThinDeviceTimes;
import io.lumeo.lvm.HostCommandRunner;
import io.lumeo.lvm.inventory.DmStatusReader;
import io.lumeo.lvm.plan.LvmChangeValidator;
import io.lumeo.lvm.plan.LvmPlanContext;
import io.lumeo.lvm.plan.LvmPlanStep;
import io.lumeo.lvm.report.LogicalVolumeRow;
import io.lumeo.storage.content.MappedRange;
import io.lumeo.storage.content.SnapshotDelta;
import io.lumeo.storage.content.VolumeRange;
import io.lumeo.storage.naming.VolumeTags;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Compares two thin devices of one pool with `thin_delta`; [ThinDeltaParser] parses the output.
///
/// @param metadataSnapshots keeps the metadata readable
public record ThinDeltaReader(
    HostCommandRunner host,
    MetadataSnapshotManager metadataSnapshots,
    MappingDeviceTracker mappingDevices) {
  /// Returns the ranges in which a thin snapshot differs from another in its pool.
  ///
  /// @param snapshot the snapshot's uuid
  /// @param base the other uuid, or null to compare with an empty volume
  /// @throws StorageException if they are not thin volumes of one pool, or its metadata cannot be
  ///   read
  public SnapshotDelta between(LvmPlanContext context, String snapshot, @Nullable String base)
      throws StorageException {
    var first = context.volume(snapshot);
    LvmChangeValidator.requireCopyable(context, first);
    var second = base == null ? first : context.volume(base);
    LvmChangeValidator.requireCopyable(context, second);
    if (!first.poolUuid().equals(second.poolUuid())) {
      throw new StorageException.Refused(
          "cannot compare %s and %s: they are in different pools"
              .formatted(first.fullName(), second.fullName()));
    }
    requireCorrectVersion();
    var parser = new ThinDeltaParser(base == null ? 0 : second.sizeBytes());
    var pool = context.volume(first.poolUuid());
    if (context.host().isReadOnly(pool)) {
      compareInPlace(context, pool, thinId(first), thinId(second), parser);
    } else if (base == null && MetadataSnapshotManager.isTooFull(pool)) {
      // The holes cannot be listed safely, so a first copy reads everything.
      return new SnapshotDelta(List.of(new VolumeRange(0, first.sizeBytes())), List.of());
    } else {
      metadataSnapshots.withSnapshot(
          context.host(),
          pool,
          metadata ->
              host.expectSuccess(
                  command(metadata, thinId(first), thinId(second))
                      .withTimeout(LvmPlanStep.SHORT_TIMEOUT)
                      .withSink(parser)));
    }
    var delta = parser.delta();
    return new SnapshotDelta(
        VolumeRange.normalize(delta.written(), first.sizeBytes()),
        VolumeRange.normalize(delta.emptied(), first.sizeBytes()));
  }

  /// Prints the version of `thin_delta`.
  public static HostCommand versionCommand() {
    return HostCommand.of("thin_delta", "-V").withTimeout(LvmPlanStep.SHORT_TIMEOUT);
  }

  /// A wrong delta would give a copy that passes its verification.
  private void requireCorrectVersion() throws StorageException {
    var output = host.expectSuccess(versionCommand());
    var objection =
        ProgramRequirement.versionIn(output).isEmpty()
            ? Optional.of("thin_delta prints no version; install thin-provisioning-tools again")
            : ProgramRequirement.THIN_TOOLS.objection(output);
    if (objection.isPresent()) {
      throw new StorageException.Unsupported(
          "cannot list the blocks of a snapshot on %s: %s".formatted(host.host(), objection.get()));
    }
  }

  /// The ranges that a thin snapshot still maps as it did when it was created. None if the pool
  /// cannot reserve a metadata snapshot.
  public List<VolumeRange> inherited(LvmPlanContext context, String snapshot)
      throws StorageException {
    var volume = context.volume(snapshot);
    LvmChangeValidator.requireCopyable(context, volume);
    var pool = context.volume(volume.poolUuid());
    // A device that has replaced the original in a rollback inherited its modifications too.
    boolean isReplacement = volume.tags().contains(VolumeTags.identity(snapshot));
    if (isReplacement
        || context.host().isReadOnly(pool)
        || MetadataSnapshotManager.isTooFull(pool)) {
      return List.of();
    }
    var parser = new ThinDumpParser(_ -> {});
    dump(context, volume, parser);
    return VolumeRange.normalize(parser.inherited(), volume.sizeBytes());
  }

  /// Whether a thin snapshot has a mapping that is newer than itself. A copy receives its data by
  /// writes, so there only those count that followed its use as a base.
  ///
  /// @return false if the pool is too full or unhealthy to reserve a metadata snapshot, since
  ///   deletions are what relieves it
  public boolean wasWritten(LvmPlanContext context, String snapshot) throws StorageException {
    var volume = context.volume(snapshot);
    var pool = context.volume(volume.poolUuid());
    try {
      MetadataSnapshotManager.checkFreeSpace(context.host(), pool);
    } catch (StorageException.Refused _) {
      return false; // see above
    }
    var output =
        metadataSnapshots.withSnapshot(
            context.host(),
            pool,
            metadata ->
                host.expectSuccess(
                    ThinDeviceTimes.command(thinId(volume), metadata)
                        .withTimeout(LvmPlanStep.LONG_TIMEOUT)));
    var times =
        ThinDeviceTimes.parse(output)
            .orElseThrow(() ->
                new StorageException.CommandFailed(
                    "unexpected thin_dump output for %s on %s; check that thin_dump and awk work"
                        .formatted(volume.fullName(), host.host())));
    return VolumeTags.copySourceIn(volume.tags()).isPresent()
        ? times.wasWrittenSinceLastSnapshot()
        : times.wasWrittenSinceCreation();
  }

  /// Visits the mappings of a thin volume that overlap a range.
  public void mappings(
      LvmPlanContext context, String uuid, VolumeRange range, Consumer<MappedRange> visitor)
      throws StorageException {
    var volume = context.volume(uuid);
    LvmChangeValidator.requireCopyable(context, volume);
    dump(
        context,
        volume,
        new ThinDumpParser(mapped -> {
          if (mapped.offset() < range.end() && range.offset() < mapped.end()) {
            visitor.accept(mapped);
          }
        }));
  }

  private void dump(LvmPlanContext context, LogicalVolumeRow volume, ThinDumpParser parser)
      throws StorageException {
    metadataSnapshots.withSnapshot(
        context.host(),
        context.volume(volume.poolUuid()),
        metadata ->
            host.expectSuccess(
                HostCommand.of(
                        "thin_dump",
                        "--metadata-snap",
                        "--dev-id",
                        Long.toString(thinId(volume)),
                        metadata)
                    .withTimeout(LvmPlanStep.LONG_TIMEOUT)
                    .withSink(parser)));
  }

  /// Returns the thin device id, or -1 if there is none.
  public static long thinId(LogicalVolumeRow volume) {
    return volume.segments().stream()
        .flatMapToLong(segment -> segment.thinId().stream())
        .findFirst()
        .orElse(-1);
  }

  /// @param metadata the device of a pool's frozen metadata
  static HostCommand command(String metadata, long first, long second) {
    return HostCommand.of(
        "thin_delta",
        "-m",
        "--thin1",
        Long.toString(first),
        "--thin2",
        Long.toString(second),
        metadata);
  }

  /// A read-only pool cannot reserve a metadata snapshot, and needs none while it stays read-only.
  private void compareInPlace(
      LvmPlanContext context,
      LogicalVolumeRow pool,
      long first,
      long second,
      ThinDeltaParser parser)
      throws StorageException {
    mappingDevices.throughMapping(
        context.id(),
        "/dev/mapper/" + pool.deviceName() + "_tmeta",
        Math.min(pool.metadataBytes(), LvmChangeValidator.MAX_METADATA_BYTES),
        metadata ->
            host.expectSuccess(
                HostCommand.of(
                        "thin_delta",
                        "--thin1",
                        Long.toString(first),
                        "--thin2",
                        Long.toString(second),
                        metadata)
                    .withTimeout(LvmPlanStep.SHORT_TIMEOUT)
                    .withSink(parser)));
    var after = new DmStatusReader(host).read(context.host().report()).get(pool.uuid());
    if (!Objects.equals(after, context.host().status().get(pool.uuid()))) {
      throw new StorageException.StalePlan(
          "%s changed while its metadata was being read; copy again".formatted(pool.fullName()));
    }
  }
}
