import org.jspecify.annotations.NullMarked;

/// Schedules, retention, growth and admission as pure functions.
@NullMarked
module io.lumeo.policies {
  requires transitive io.lumeo.storage;
  requires static io.soabase.recordbuilder.core;
  requires static transitive java.compiler;
  requires static transitive org.jspecify;

  exports io.lumeo.policies;
}
