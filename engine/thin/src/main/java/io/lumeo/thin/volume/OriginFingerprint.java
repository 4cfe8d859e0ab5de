package io.lumeo.thin.volume;

import org.jspecify.annotations.Nullable;

/// Identifies the content that an external origin had when a volume was created from it.
///
/// @param digest the SHA-256 of its size and its chunks that are not all zeroes, in hexadecimal
/// @param stamp the [change stamp][io.lumeo.block.FileDevice#changeStamp] of a file that is known
///   to have this content, which saves reading it again; null for a block device
public record OriginFingerprint(String digest, @Nullable String stamp) {}
