package io.lumeo.lvm;

import io.lumeo.commands.Command;
import io.lumeo.storage.Delta;
import io.lumeo.storage.Extent;
import io.lumeo.storage.StorageFailure;
import org.jspecify.annotations.Nullable;

/// Compares two thin devices of one pool with `thin_delta`; [ThinDeltaParser] parses the output.
///
/// @param metadataSnapshots keeps the metadata readable
record ThinDelta(HostCommands host, MetadataSnapshots metadataSnapshots) {
  /// Where a thin snapshot differs from another one of its pool.
  ///
  /// @param snapshot its uuid
  /// @param base the other one's, or null for a volume that never held anything
  Delta between(PlanContext context, String snapshot, @Nullable String base) throws StorageFailure {
    var first = context.volume(snapshot);
    Guards.canBeCopied(context, first);
    var second = base == null ? first : context.volume(base);
    Guards.canBeCopied(context, second);
    if (!first.poolUuid().equals(second.poolUuid())) {
      throw new StorageFailure.Refused(
          "%s and %s are not in one pool, so they have no block in common"
              .formatted(first.fullName(), second.fullName()));
    }
    var parser = new ThinDeltaParser(base == null ? 0 : second.sizeBytes());
    metadataSnapshots.during(
        context.host(),
        context.volume(first.poolUuid()),
        metadata ->
            host.expectSuccess(
                command(metadata, id(first), id(second)).within(Step.SHORT).to(parser)));
    var delta = parser.delta();
    return new Delta(
        Extent.tidy(delta.written(), first.sizeBytes()),
        Extent.tidy(delta.emptied(), first.sizeBytes()));
  }

  /// The number by which the pool knows a thin volume.
  static long id(VolumeRow volume) {
    return volume.segments().stream()
        .flatMapToLong(segment -> segment.thinId().stream())
        .findFirst()
        .orElse(-1);
  }

  /// @param metadata the device of a pool's frozen metadata
  static Command command(String metadata, long first, long second) {
    return Command.of(
        "thin_delta",
        "-m",
        "--thin1",
        Long.toString(first),
        "--thin2",
        Long.toString(second),
        metadata);
  }
}
