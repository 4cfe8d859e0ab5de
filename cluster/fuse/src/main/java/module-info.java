import org.jspecify.annotations.NullMarked;

/// The files of a cluster as a directory, by FUSE.
@NullMarked
module io.lumeo.fuse {
  requires transitive io.lumeo.cluster.files;
  requires io.lumeo.block;
  requires io.lumeo.commands;
  requires static transitive org.jspecify;

  exports io.lumeo.fuse;
}
