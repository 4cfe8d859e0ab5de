package io.lumeo.fuse;

import java.io.IOException;
import java.util.function.UnaryOperator;

/// A file or directory that the kernel refers to by inode number. Thread-safe: the monitor is held
/// during cluster requests, so that an older response never overwrites a newer one.
abstract sealed class Inode permits FileInode, DirectoryInode {
  final long id;

  /// In the cluster; a directory's ends with `/`.
  volatile String path;

  Inode(long id, String path) {
    this.id = id;
    this.path = path;
  }

  abstract InodeStat status() throws FuseException;

  /// Changes the permissions, owner or times.
  abstract void updateAttributes(UnaryOperator<InodeAttributes> change) throws IOException;
}
