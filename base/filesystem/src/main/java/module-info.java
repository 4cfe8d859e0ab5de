import org.jspecify.annotations.NullMarked;

/// File systems on block devices, for all drivers and front ends.
@NullMarked
module io.lumeo.filesystem {
  requires transitive io.lumeo.block;
  requires transitive io.lumeo.commands;
  requires transitive io.lumeo.common;
  requires static transitive org.jspecify;

  exports io.lumeo.filesystem;
}
