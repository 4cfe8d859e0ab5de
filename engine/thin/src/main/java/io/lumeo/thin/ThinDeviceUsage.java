package io.lumeo.thin;

/// The pool space that a thin device uses, in bytes.
///
/// @param mappedBytes all mapped space
/// @param exclusiveBytes the space that no other device references, which deleting the device frees
/// @param sharedBytes the space that other devices also reference
public record ThinDeviceUsage(long mappedBytes, long exclusiveBytes, long sharedBytes) {}
