package io.lumeo.copies;

import java.util.List;
import java.util.Optional;

/// The result of copying a snapshot.
///
/// @param volume the uuid of the copy
/// @param name the copy's name; may differ from the request if it existed or was begun before
/// @param carriedBytes bytes transferred; less than the delta if an earlier attempt was resumed
/// @param base the name of the snapshot that the delta is against; empty for a full copy
/// @param unchanged whether it was there already
/// @param warnings rejected bases, a restart, or different sector sizes
public record Copied(
    String volume,
    String name,
    long carriedBytes,
    Optional<String> base,
    boolean unchanged,
    List<String> warnings) {}
