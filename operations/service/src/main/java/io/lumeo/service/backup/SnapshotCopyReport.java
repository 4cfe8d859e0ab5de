package io.lumeo.service.backup;

import io.lumeo.copies.SnapshotCopyResult;
import io.lumeo.service.OperationResult;
import io.lumeo.service.snapshot.ResolvedSnapshot;
import io.lumeo.service.snapshot.SnapshotOperationResults;
import io.lumeo.storage.naming.StorageAddress;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The results of a copy.
///
/// @param source the snapshot that was copied
/// @param copy null in a dry run
public record SnapshotCopyReport(
    List<OperationResult> results, SnapshotOperationResults source, @Nullable CopyLocation copy) {
  /// The location of a new copy.
  ///
  /// @param sourcePool the source's pool as a target argument, for copying back
  public record CopyLocation(
      StorageAddress address, String sourcePool, SnapshotCopyResult transfer) {}

  static SnapshotCopyReport of(
      ResolvedSnapshot found, List<OperationResult> results, @Nullable CopyLocation copy) {
    return new SnapshotCopyReport(
        results, new SnapshotOperationResults(found.snapshot(), found.name(), results), copy);
  }
}
