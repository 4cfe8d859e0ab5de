package io.lumeo.cluster.files;

import java.util.List;

/// Something that is wrong with one copy of some bytes of a file.
///
/// @param position of the bytes in the file
/// @param node the datanode, or empty if a copy is wanted that no datanode has
/// @param damaged whether it has wrong bytes; otherwise it could not be read
public record Flaw(
    long position, long lengthBytes, long segment, String node, boolean damaged, String problem) {
  /// Adds it to flaws that ascend by position, or lengthens the one that it continues.
  void addTo(List<Flaw> flaws) {
    for (int index = flaws.size() - 1; index >= 0; index--) {
      var other = flaws.get(index);
      if (other.segment == segment && other.node.equals(node)) {
        if (other.damaged != damaged || other.position + other.lengthBytes != position) {
          break;
        }
        long both = other.lengthBytes + lengthBytes;
        flaws.set(index, new Flaw(other.position, both, segment, node, damaged, other.problem));
        return;
      }
    }
    flaws.add(this);
  }
}
