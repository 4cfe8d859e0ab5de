import org.jspecify.annotations.NullMarked;

/// The masters' deterministic state machine: volumes, extents, leases, placement and space
/// accounting.
@NullMarked
module io.lumeo.cluster.metadata {
  requires transitive io.lumeo.cluster.protocol;
  requires static io.soabase.recordbuilder.core;
  requires static transitive java.compiler;
  requires static transitive org.jspecify;

  exports io.lumeo.cluster.metadata;
  exports io.lumeo.cluster.metadata.kv;
}
