import org.jspecify.annotations.NullMarked;

/// The cluster's messages, and its interfaces to time, networking and consensus.
@NullMarked
module io.lumeo.cluster.protocol {
  requires transitive io.lumeo.block;
  requires transitive io.lumeo.storage;
  requires static io.soabase.recordbuilder.core;
  requires static transitive java.compiler;
  requires static transitive org.jspecify;

  exports io.lumeo.cluster.protocol;
  exports io.lumeo.cluster.protocol.files;
  exports io.lumeo.cluster.protocol.flow;
  exports io.lumeo.cluster.protocol.status;
}
