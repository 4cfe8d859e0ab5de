import org.jspecify.annotations.NullMarked;

/// The storage model shared by all drivers.
@NullMarked
module io.lumeo.storage {
  requires transitive io.lumeo.block;
  requires transitive io.lumeo.problem;
  requires transitive io.lumeo.common;
  requires static io.soabase.recordbuilder.core;
  requires static transitive java.compiler;
  requires static transitive org.jspecify;

  exports io.lumeo.storage;
  exports io.lumeo.storage.plan;
  exports io.lumeo.storage.property;
  exports io.lumeo.storage.naming;
  exports io.lumeo.storage.content;
  exports io.lumeo.storage.health;
  exports io.lumeo.storage.iostat;
}
