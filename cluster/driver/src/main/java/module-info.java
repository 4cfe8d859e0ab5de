import org.jspecify.annotations.NullMarked;

/// A cluster through the storage model.
@NullMarked
module io.lumeo.cluster.driver {
  requires transitive io.lumeo.cluster.network;
  requires transitive io.lumeo.nbd;
  requires static transitive org.jspecify;

  exports io.lumeo.cluster.driver;
}
