import org.jspecify.annotations.NullMarked;

/// The REST API that the nodes of a cluster serve on their ports.
@NullMarked
module io.lumeo.cluster.api {
  requires transitive io.lumeo.cluster.files;
  requires transitive io.lumeo.cluster.network;
  requires jdk.jfr;
  requires transitive io.lumeo.http;
  requires static transitive org.jspecify;

  exports io.lumeo.cluster.api;
}
