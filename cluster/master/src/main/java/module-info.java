import org.jspecify.annotations.NullMarked;

/// The master service: leases, generations, failure detection, repair and garbage collection.
@NullMarked
module io.lumeo.cluster.master {
  requires transitive io.lumeo.cluster.metadata;
  requires static transitive org.jspecify;

  exports io.lumeo.cluster.master;
  exports io.lumeo.cluster.master.server;
}
