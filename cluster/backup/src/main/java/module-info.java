import org.jspecify.annotations.NullMarked;

/// Creates and reads backups of a running cluster.
@NullMarked
module io.lumeo.cluster.backup {
  requires transitive io.lumeo.cluster.metadata;
  requires transitive io.lumeo.cluster.network;
  requires transitive io.lumeo.copies;
  requires static transitive org.jspecify;

  exports io.lumeo.cluster.backup;
}
