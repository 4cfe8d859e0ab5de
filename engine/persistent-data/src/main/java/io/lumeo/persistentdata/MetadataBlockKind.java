package io.lumeo.persistentdata;

/// The type of a checksummed metadata block. Each kind has its own checksum salt, so blocks of
/// different kinds cannot be confused.
public enum MetadataBlockKind {
  SUPERBLOCK(160774, "a superblock"),
  BTREE_NODE(121107, "a B-tree node"),
  INDEX(160478, "a space-map index"),
  BITMAP(240779, "a space-map bitmap");

  private final int salt;
  private final String description;

  MetadataBlockKind(int salt, String description) {
    this.salt = salt;
    this.description = description;
  }

  /// The number that is XORed into the checksum of such a block.
  int salt() {
    return salt;
  }

  @Override
  public String toString() {
    return description;
  }
}
