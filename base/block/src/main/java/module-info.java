import org.jspecify.annotations.NullMarked;

/// Everything that holds bytes is a [io.lumeo.block.BlockDevice]: files, memory, slices of others.
@NullMarked
@SuppressWarnings("module") // those that it exports to are compiled later
module io.lumeo.block {
  requires transitive io.lumeo.problem;
  requires static transitive org.jspecify;

  exports io.lumeo.block;
  exports io.lumeo.block.linux to
      io.lumeo.cluster.erasure,
      io.lumeo.fuse;
}
