import org.jspecify.annotations.NullMarked;

/// The block devices of a Ceph cluster through the storage model.
@NullMarked
module io.lumeo.ceph {
  requires transitive io.lumeo.commands;
  requires transitive io.lumeo.storage;
  requires io.lumeo.filesystem;
  requires static io.soabase.recordbuilder.core;
  requires static transitive java.compiler;
  requires static transitive org.jspecify;

  exports io.lumeo.ceph;

  opens io.lumeo.ceph to
      io.lumeo.storage;
  opens io.lumeo.ceph.report to
      io.lumeo.storage;

  provides io.lumeo.storage.StorageDriver with
      io.lumeo.ceph.CephDriver;
}
