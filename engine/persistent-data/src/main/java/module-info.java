import org.jspecify.annotations.NullMarked;

/// A Java counterpart of the kernel's persistent-data library: checksummed metadata blocks,
/// transactions with shadowing, space maps and B+trees.
@NullMarked
module io.lumeo.persistentdata {
  requires transitive io.lumeo.block;
  requires static transitive org.jspecify;

  exports io.lumeo.persistentdata;
}
