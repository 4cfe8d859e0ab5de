package io.lumeo.fuse;

import java.io.IOException;
import java.util.function.UnaryOperator;

/// A file or directory that the kernel refers to by inode number. Thread-safe: the monitor is held
/// during cluster requests, so that an older response never overwrites a newer one.
abstract sealed class Node permits FileNode, DirectoryNode {
  final long id;

  /// In the cluster; a directory's ends with `/`.
  volatile String path;

  Node(long id, String path) {
    this.id = id;
    this.path = path;
  }

  abstract Status status() throws Refusal;

  /// Changes permissions or time.
  abstract void change(UnaryOperator<Attributes> change) throws IOException;
}
