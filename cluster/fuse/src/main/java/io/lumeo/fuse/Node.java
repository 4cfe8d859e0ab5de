package io.lumeo.fuse;

import java.io.IOException;
import java.util.function.UnaryOperator;

/// A file or directory that the kernel knows by a number. Thread-safe: its monitor is held while
/// the cluster is asked about it, so that an older answer never replaces a newer one.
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
