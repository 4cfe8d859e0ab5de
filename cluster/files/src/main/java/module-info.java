import org.jspecify.annotations.NullMarked;

/// The files of a cluster: writes their bytes into segments, and reads them from the datanodes.
@NullMarked
module io.lumeo.cluster.files {
  requires transitive io.lumeo.cluster.protocol;
  requires transitive io.lumeo.cluster.gateway;
  requires transitive io.lumeo.cluster.network;
  requires io.lumeo.cluster.erasure;
  requires static transitive org.jspecify;

  exports io.lumeo.cluster.files;
}
