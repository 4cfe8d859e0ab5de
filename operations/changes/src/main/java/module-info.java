import org.jspecify.annotations.NullMarked;

/// The change pipeline: plans, audits and applies a change to any storage system.
@NullMarked
module io.lumeo.changes {
  requires transitive io.lumeo.audit;
  requires transitive io.lumeo.commands;
  requires transitive io.lumeo.state;
  requires transitive io.lumeo.storage;
  requires java.sql;
  requires static io.soabase.recordbuilder.core;
  requires static transitive java.compiler;
  requires static transitive org.jspecify;

  exports io.lumeo.changes;
}
