import org.jspecify.annotations.NullMarked;

/// JSON, YAML, units and text for people.
@NullMarked
module io.lumeo.common {
  requires org.snakeyaml.engine;
  requires static transitive org.jspecify;

  exports io.lumeo.format;
}
