package io.lumeo.service.remote;

import io.lumeo.storage.InventoryScope;
import io.lumeo.storage.content.SnapshotInspectionRequest;
import io.lumeo.storage.content.VolumeRange;
import io.lumeo.storage.plan.Change;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// The requests to a pool on another machine. Each but [Ping] gets one reply, in any order. The
/// names of the records and their components are a wire format between releases.
public sealed interface PoolRequest {

  /// The first request. Replies with a [PoolStatus].
  record Hello(Path directory) implements PoolRequest {}

  /// Shows that the client is alive.
  record Ping() implements PoolRequest {}

  /// Creates the pool. Replies with a [PoolStatus].
  record CreatePool() implements PoolRequest {}

  /// Replies with an [io.lumeo.service.client.InventoryPage] that has the whole scope.
  record ReadInventory(InventoryScope scope) implements PoolRequest {}

  /// Replies with the [SetSizes] of [io.lumeo.storage.SpaceAccounting#freedBytes].
  record MeasureSets(Map<String, Set<String>> sets) implements PoolRequest {}

  /// Replies with a page of a [io.lumeo.storage.content.SnapshotDelta].
  record ReadDelta(String snapshot, @Nullable String base, long begin, int limit)
      implements PoolRequest {}

  /// Replies with [io.lumeo.service.client.RemoteDriverMessages.UnmodifiedExtents].
  record ReadUnmodified(String snapshot) implements PoolRequest {}

  /// Replies with a [io.lumeo.service.client.RemoteDriverMessages.RecordedDigest].
  record ReadRecordedDigest(String volume, List<VolumeRange> ranges) implements PoolRequest {}

  /// Replies with a [io.lumeo.storage.plan.Plan].
  record PlanChange(Change change) implements PoolRequest {}

  /// Applies a plan of this session, and replies with its [io.lumeo.storage.plan.PlanOutcome].
  ///
  /// @param reason for the audit log of the pool
  record ApplyPlan(String plan, String reason) implements PoolRequest {}

  /// Replies with a [io.lumeo.storage.content.SnapshotInspectionReport].
  record Inspect(SnapshotInspectionRequest request) implements PoolRequest {}

  /// A request about a [io.lumeo.storage.content.VolumeRangeChannel]. Those of one channel run in
  /// order, so a client need not wait for one before it sends the next.
  sealed interface OnChannel extends PoolRequest {
    /// The number that the client has chosen for it.
    int channel();
  }

  /// Opens ranges of a volume.
  record OpenRanges(int channel, String volume, List<VolumeRange> ranges, boolean writable)
      implements OnChannel {}

  /// Replies with the data.
  record ReadData(int channel, long position, int lengthBytes) implements OnChannel {}

  /// Writes the data of its frame.
  record WriteData(int channel, long position) implements OnChannel {}

  /// Zeroes all ranges.
  record ZeroRanges(int channel) implements OnChannel {}

  /// Replies with the digest as its data.
  record DigestRanges(int channel) implements OnChannel {}

  /// Makes the writes durable, and closes the channel.
  record CloseRanges(int channel) implements OnChannel {}

  /// Whether the directory has a pool.
  record PoolStatus(boolean exists) {}

  /// The space that each set would free, by its key.
  record SetSizes(Map<String, Long> freedBytes) {}
}
