import org.jspecify.annotations.NullMarked;

/// The messages of a cluster, and the interfaces through which time, the network and consensus come
/// in.
@NullMarked
module io.lumeo.cluster.protocol {
  requires transitive io.lumeo.block;
  requires transitive io.lumeo.storage;
  requires static transitive org.jspecify;

  exports io.lumeo.cluster.protocol;
  exports io.lumeo.cluster.protocol.files;
  exports io.lumeo.cluster.protocol.status;
}
