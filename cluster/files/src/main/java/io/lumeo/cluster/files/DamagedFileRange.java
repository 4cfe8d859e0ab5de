package io.lumeo.cluster.files;

import java.util.List;

/// A damaged or unavailable copy of a range of a file.
///
/// @param position the byte offset in the file
/// @param node the datanode, or empty if the copy is missing
/// @param damaged whether the data is corrupt rather than unreadable
/// @param silent whether the datanodes' checksums are valid, so that only a client can detect the
///   damage
public record DamagedFileRange(
    long position,
    long lengthBytes,
    long segment,
    String node,
    boolean damaged,
    boolean silent,
    String problem) {
  static DamagedFileRange of(
      ChecksummedFileChunk chunk, String node, boolean damaged, String problem) {
    return new DamagedFileRange(
        chunk.position(), chunk.lengthBytes(), chunk.segment().id(), node, damaged, false, problem);
  }

  static DamagedFileRange ofSilentDamage(ChecksummedFileChunk chunk, String node, String problem) {
    return new DamagedFileRange(
        chunk.position(), chunk.lengthBytes(), chunk.segment().id(), node, true, true, problem);
  }

  /// Adds this defect to a list sorted by position, merging it with an adjacent one.
  void addTo(List<DamagedFileRange> defects) {
    for (int index = defects.size() - 1; index >= 0; index--) {
      var other = defects.get(index);
      if (isSameKind(other)) {
        if (other.position + other.lengthBytes != position) {
          break;
        }
        long both = other.lengthBytes + lengthBytes;
        defects.set(
            index,
            new DamagedFileRange(
                other.position, both, segment, node, damaged, silent, other.problem));
        return;
      }
    }
    defects.add(this);
  }

  /// Several fragments may be missing at once, and differ only in their problems.
  private boolean isSameKind(DamagedFileRange other) {
    return other.segment == segment
        && other.node.equals(node)
        && other.damaged == damaged
        && other.silent == silent
        && (!node.isEmpty() || other.problem.equals(problem));
  }
}
