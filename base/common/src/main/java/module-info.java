import org.jspecify.annotations.NullMarked;

/// JSON, YAML, units and human-readable formatting.
@NullMarked
module io.lumeo.common {
  requires org.snakeyaml.engine;
  requires transitive io.lumeo.problem;
  requires tools.jackson.core;
  requires tools.jackson.databind;
  requires static transitive org.jspecify;

  exports io.lumeo.common.text;
  exports io.lumeo.common.binary;
  exports io.lumeo.common.json;
  exports io.lumeo.common.process;
  exports io.lumeo.common.supervisor;
  exports io.lumeo.common;
}
