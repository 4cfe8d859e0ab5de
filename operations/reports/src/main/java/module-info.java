import org.jspecify.annotations.NullMarked;

/// Storage reports of all hosts, as HTML and Markdown.
@NullMarked
module io.lumeo.reports {
  requires transitive io.lumeo.storage;
  requires transitive io.lumeo.alerts;
  requires io.lumeo.policies;
  requires static io.soabase.recordbuilder.core;
  requires static transitive java.compiler;
  requires static transitive org.jspecify;

  exports io.lumeo.reports;
  exports io.lumeo.reports.doctor;
}
