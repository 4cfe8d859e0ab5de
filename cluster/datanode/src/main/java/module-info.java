import org.jspecify.annotations.NullMarked;

/// Keeps replicas: write sessions, fencing, copying from other datanodes, the scrub.
@NullMarked
module io.lumeo.cluster.datanode {
  requires transitive io.lumeo.cluster.store;
  requires io.lumeo.cluster.erasure;
  requires static transitive org.jspecify;

  exports io.lumeo.cluster.datanode;
}
