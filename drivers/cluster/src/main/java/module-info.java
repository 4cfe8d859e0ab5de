import org.jspecify.annotations.NullMarked;

/// The storage model driver for a cluster.
@NullMarked
module io.lumeo.cluster.driver {
  requires transitive io.lumeo.cluster.files;
  requires transitive io.lumeo.cluster.network;
  requires io.lumeo.cluster.gateway;
  requires io.lumeo.nbd;
  requires transitive io.lumeo.cluster.backup;
  requires transitive io.lumeo.storage;
  requires static transitive org.jspecify;

  exports io.lumeo.cluster.driver;

  provides io.lumeo.storage.StorageDriver with
      io.lumeo.cluster.driver.ClusterDriver;
}
