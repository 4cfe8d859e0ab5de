package io.lumeo.service.snapshot;

import io.lumeo.storage.plan.Change.StoreSize;
import java.util.Collection;
import org.jspecify.annotations.Nullable;

/// A request for a snapshot.
///
/// @param origin the name or UUID of a volume or snapshot
/// @param name null for a name with the time
/// @param store the size of a classic snapshot's store; null for 20 % of an origin that is not thin
/// @param active whether it gets a device at once
public record SnapshotSpec(
    String origin,
    @Nullable String name,
    @Nullable StoreSize store,
    boolean active,
    boolean readOnly,
    Collection<String> tags) {}
