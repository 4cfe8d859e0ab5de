/// Block devices in files and in memory, views of them, and symlink-safe access to directories.
///
/// Start with [BlockDevice], the contract of all volume I/O, and [FileDevice].
package io.lumeo.block;
