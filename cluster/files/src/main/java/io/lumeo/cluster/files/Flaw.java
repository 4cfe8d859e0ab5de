package io.lumeo.cluster.files;

import java.util.List;

/// A damaged or unavailable copy of a range of a file.
///
/// @param position the byte offset in the file
/// @param node the datanode, or empty if the copy is missing
/// @param damaged whether the data is corrupt rather than unreadable
/// @param silent whether the datanodes' checksums are valid, so that only a client can detect the
///     damage
public record Flaw(
    long position,
    long lengthBytes,
    long segment,
    String node,
    boolean damaged,
    boolean silent,
    String problem) {
  static Flaw of(Chunk chunk, String node, boolean damaged, String problem) {
    return new Flaw(
        chunk.position(), chunk.lengthBytes(), chunk.segment().id(), node, damaged, false, problem);
  }

  static Flaw ofSilentDamage(Chunk chunk, String node, String problem) {
    return new Flaw(
        chunk.position(), chunk.lengthBytes(), chunk.segment().id(), node, true, true, problem);
  }

  /// Adds this defect to a list sorted by position, merging it with an adjacent one.
  void addTo(List<Flaw> flaws) {
    for (int index = flaws.size() - 1; index >= 0; index--) {
      var other = flaws.get(index);
      if (isLike(other)) {
        if (other.position + other.lengthBytes != position) {
          break;
        }
        long both = other.lengthBytes + lengthBytes;
        flaws.set(
            index, new Flaw(other.position, both, segment, node, damaged, silent, other.problem));
        return;
      }
    }
    flaws.add(this);
  }

  /// Several fragments may be missing at once, and differ only in their problems.
  private boolean isLike(Flaw other) {
    return other.segment == segment
        && other.node.equals(node)
        && other.damaged == damaged
        && other.silent == silent
        && (!node.isEmpty() || other.problem.equals(problem));
  }
}
