package io.lumeo.cluster.files;

import java.util.List;

/// Something that is wrong with one copy of some bytes of a file.
///
/// @param position of the bytes in the file
/// @param node the datanode, or empty if a copy is wanted that no datanode has
/// @param damaged whether it has wrong bytes; otherwise it could not be read
/// @param silent whether the datanodes' own checksums are good, so that only a client can tell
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

  /// Adds it to flaws that ascend by position, or lengthens the one that it continues.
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
