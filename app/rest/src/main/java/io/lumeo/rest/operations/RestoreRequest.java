package io.lumeo.rest.operations;

import org.jspecify.annotations.Nullable;

/// The body of a restore from a snapshot.
///
/// @param keepSnapshot whether it is still wanted afterwards; if it is not said, it is kept where
///   that is possible, which is not with a classic one
/// @param keepContent whether what the volume holds now is kept in another snapshot first; true if
///   it is not said
public record RestoreRequest(
    String snapshot, @Nullable Boolean keepSnapshot, @Nullable Boolean keepContent) {}
