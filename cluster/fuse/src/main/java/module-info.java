import org.jspecify.annotations.NullMarked;

/// FUSE mount for the cluster's files.
@NullMarked
module io.lumeo.fuse {
  requires transitive io.lumeo.cluster.files;
  requires io.lumeo.block;
  requires io.lumeo.commands;
  requires static transitive org.jspecify;

  exports io.lumeo.fuse;
}
