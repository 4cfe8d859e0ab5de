package io.lumeo.fuse;

/// What `stat` tells of a node.
///
/// @param settled whether the kernel may keep this for a while: not of a file that is being written
record Status(
    long node, boolean directory, long sizeBytes, Attributes attributes, boolean settled) {}
