import org.jspecify.annotations.NullMarked;

/// The replicas on one disk: a log in front of a thin pool, with a checksum for every block.
@NullMarked
module io.lumeo.cluster.store {
  requires transitive io.lumeo.cluster.protocol;
  requires transitive io.lumeo.thin;
  requires static transitive org.jspecify;

  exports io.lumeo.cluster.store;
}
