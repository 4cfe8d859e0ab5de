package io.lumeo.persistentdata;

/// The result of a B-tree removal: the new root and the number of entries removed.
public record BTreeRemovalResult(long root, long count) {}
