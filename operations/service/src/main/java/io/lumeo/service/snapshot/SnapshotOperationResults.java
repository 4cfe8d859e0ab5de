package io.lumeo.service.snapshot;

import io.lumeo.service.OperationResult;
import io.lumeo.storage.Volume;
import java.util.List;

/// The results of an operation on one snapshot.
///
/// @param snapshot the resolved snapshot
/// @param name its address
public record SnapshotOperationResults(
    Volume snapshot, String name, List<OperationResult> results) {}
