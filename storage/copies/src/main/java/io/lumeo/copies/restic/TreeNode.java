package io.lumeo.copies.restic;

import java.util.List;
import org.jspecify.annotations.Nullable;

/// An entry of a directory in a snapshot.
///
/// @param sizeBytes of a file
/// @param content the blobs of a file, in order; empty for other entries
/// @param subtree the tree of a directory; null for other entries
public record TreeNode(
    String name, long sizeBytes, List<ResticId> content, @Nullable ResticId subtree) {
  /// A regular file.
  public static TreeNode file(String name, long sizeBytes, List<ResticId> content) {
    return new TreeNode(name, sizeBytes, content, null);
  }

  /// A directory.
  public static TreeNode directory(String name, ResticId subtree) {
    return new TreeNode(name, 0, List.of(), subtree);
  }
}
