package io.lumeo.fuse;

/// The `stat` result for an inode.
///
/// @param cacheable whether the kernel may cache it; false while the file is being written
record InodeStat(
    long node, boolean directory, long sizeBytes, InodeAttributes attributes, boolean cacheable) {}
