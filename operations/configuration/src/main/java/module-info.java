import org.jspecify.annotations.NullMarked;

/// The configuration: parsing, validation, editing and history.
@NullMarked
module io.lumeo.configuration {
  requires transitive io.lumeo.alerts;
  requires transitive io.lumeo.policies;
  requires transitive io.lumeo.state;
  requires org.snakeyaml.engine;
  requires java.sql;
  requires io.github.javadiffutils;
  requires static io.soabase.recordbuilder.core;
  requires static transitive java.compiler;
  requires static transitive org.jspecify;

  exports io.lumeo.configuration;
  exports io.lumeo.configuration.syntax;
  exports io.lumeo.configuration.settings;

  uses io.lumeo.storage.StorageDriver;
}
