import org.jspecify.annotations.NullMarked;

/// Serves volumes: writes to all current replicas of an extent and reads from one.
@NullMarked
module io.lumeo.cluster.gateway {
  requires transitive io.lumeo.cluster.protocol;
  requires transitive io.lumeo.nbd;
  requires static transitive org.jspecify;

  exports io.lumeo.cluster.gateway;
}
