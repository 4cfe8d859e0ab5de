package io.lumeo.copies;

import java.util.SortedSet;

/// A request to copy a snapshot.
///
/// @param snapshot its uuid on the source
/// @param pool the uuid of the pool that is to hold its copy
/// @param name what the copy is to be called
/// @param tags tags for the copy, besides those that name its source
/// @param holder the name of the hold that keeps the source snapshot as the next base: letters,
///   digits and `_+.-`
public record CopyRequest(
    String snapshot, String pool, String name, SortedSet<String> tags, String holder) {}
