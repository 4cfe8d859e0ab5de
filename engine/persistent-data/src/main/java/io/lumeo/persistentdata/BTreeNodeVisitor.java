package io.lumeo.persistentdata;

import java.io.IOException;

/// A pre-order visitor for the nodes of a [BTree].
public interface BTreeNodeVisitor {
  /// Visits one node; the root has depth 0. Returns whether to visit its children. A shared node is
  /// visited once per parent.
  ///
  /// @throws IOException to abort the traversal
  boolean visit(BTreeNodeView node, int depth) throws IOException;

  /// Called for a block that is unreadable or is not a valid node for its position. The traversal
  /// skips the keys in `[keyBegin, keyEnd)`.
  ///
  /// @throws IOException to abort the traversal
  void onDamage(long block, long keyBegin, long keyEnd, IOException cause) throws IOException;
}
