import org.jspecify.annotations.NullMarked;

/// Copies snapshots from one storage system to another.
@NullMarked
module io.lumeo.copies {
  requires transitive io.lumeo.storage;
  requires static transitive org.jspecify;

  exports io.lumeo.copies;
}
