import org.jspecify.annotations.NullMarked;

/// The datanode: replica storage, write sessions, fencing, resync and scrubbing.
@NullMarked
module io.lumeo.cluster.datanode {
  requires transitive io.lumeo.cluster.store;
  requires io.lumeo.cluster.erasure;
  requires static io.soabase.recordbuilder.core;
  requires static transitive java.compiler;
  requires static transitive org.jspecify;

  exports io.lumeo.cluster.datanode;
}
