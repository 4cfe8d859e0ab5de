package io.lumeo.fuse;

/// The `stat` result for an inode.
///
/// @param settled whether the kernel may cache it; false while the file is being written
record Status(
    long node, boolean directory, long sizeBytes, Attributes attributes, boolean settled) {}
