package io.lumeo.copies.restic;

import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.Damaged;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/// Visits each blob of some snapshots at least once. Not thread-safe.
///
/// Most blobs of an image are holes, or are in the same place as in its previous backup. Those are
/// skipped, because each visit costs a query.
final class SnapshotWalker {
  private final BlobReader reader;
  private List<ResticId> previous = List.of();

  /// Receives the blobs of a snapshot.
  interface BlobVisitor {
    /// Returns whether to visit the children of a tree.
    boolean visit(BlobType type, ResticId id) throws StorageException;

    void onUnreadableTree(ResticId id, Damaged error) throws StorageException;
  }

  SnapshotWalker(BlobReader reader) {
    this.reader = reader;
  }

  /// Orders snapshots so that those of the same source are adjacent.
  static List<ResticSnapshot> bySource(List<ResticSnapshot> snapshots) {
    return snapshots.stream()
        .sorted(
            Comparator.comparing(ResticSnapshot::host)
                .thenComparing(snapshot -> snapshot.tags().toString()))
        .toList();
  }

  void walk(ResticSnapshot snapshot, BlobVisitor visitor) throws StorageException {
    List<ResticId> longest = List.of();
    var trees = new ArrayDeque<>(List.of(snapshot.tree()));
    while (!trees.isEmpty()) {
      for (var node : children(trees.pop(), visitor)) {
        Optional.ofNullable(node.subtree()).ifPresent(trees::push);
        visitContent(node.content(), visitor);
        longest = node.content().size() > longest.size() ? node.content() : longest;
      }
    }
    previous = longest;
  }

  private List<TreeNode> children(ResticId tree, BlobVisitor visitor) throws StorageException {
    if (visitor.visit(BlobType.TREE, tree)) {
      try {
        return reader.readTree(tree);
      } catch (Damaged e) {
        visitor.onUnreadableTree(tree, e);
      }
    }
    return List.of();
  }

  private void visitContent(List<ResticId> content, BlobVisitor visitor) throws StorageException {
    for (int at = 0; at < content.size(); at++) {
      var blob = content.get(at);
      boolean isRepeat =
          (at > 0 && blob.equals(content.get(at - 1)))
              || (at < previous.size() && blob.equals(previous.get(at)));
      if (!isRepeat) {
        visitor.visit(BlobType.DATA, blob);
      }
    }
  }
}
