package io.lumeo.copies;

import java.util.List;
import java.util.Optional;

/// The result of copying a snapshot.
///
/// @param volume the UUID of the copy
/// @param name the copy's name; may differ from the request if the copy existed or was resumed
/// @param transferredBytes less than the delta if an earlier attempt was resumed
/// @param base the name of the base snapshot of the delta; empty for a full copy
/// @param unchanged whether the copy already existed
/// @param warnings rejected bases, a restart, or different sector sizes
public record SnapshotCopyResult(
    String volume,
    String name,
    long transferredBytes,
    Optional<String> base,
    boolean unchanged,
    List<String> warnings) {}
