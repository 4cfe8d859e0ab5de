import org.jspecify.annotations.NullMarked;

/// The tamper-evident audit log.
@NullMarked
module io.lumeo.audit {
  requires transitive io.lumeo.state;
  requires io.lumeo.storage;
  requires java.sql;
  requires static io.soabase.recordbuilder.core;
  requires static transitive java.compiler;
  requires static transitive org.jspecify;

  exports io.lumeo.audit;

  opens io.lumeo.audit to
      io.lumeo.storage; // Records binds the private fields of a line
}
