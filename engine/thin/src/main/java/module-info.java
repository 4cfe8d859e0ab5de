import org.jspecify.annotations.NullMarked;

/// Pools, thin devices and snapshots in the dm-thin format.
@NullMarked
module io.lumeo.thin {
  requires transitive io.lumeo.block;
  requires io.lumeo.persistentdata;
  requires static io.soabase.recordbuilder.core;
  requires static transitive java.compiler;
  requires static transitive org.jspecify;

  exports io.lumeo.thin;
  exports io.lumeo.thin.volume;
  exports io.lumeo.thin.checksum;
  exports io.lumeo.thin.disk;
  exports io.lumeo.thin.log;
  exports io.lumeo.thin.repair;
}
