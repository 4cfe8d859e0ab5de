import org.jspecify.annotations.NullMarked;

/// The daemon that executes policy decisions.
@NullMarked
module io.lumeo.agent {
  requires transitive io.lumeo.alerts;
  requires transitive io.lumeo.audit;
  requires transitive io.lumeo.changes;
  requires transitive io.lumeo.commands;
  requires transitive io.lumeo.configuration;
  requires transitive io.lumeo.copies;
  requires transitive io.lumeo.forecasts;
  requires transitive io.lumeo.policies;
  requires transitive io.lumeo.reports;
  requires transitive io.lumeo.state;
  requires transitive io.lumeo.storage;
  requires java.sql;
  requires java.xml;
  requires transitive io.lumeo.filesystem;
  requires io.lumeo.http;
  requires jdk.unsupported;
  requires static io.soabase.recordbuilder.core;
  requires static transitive java.compiler;
  requires static transitive org.jspecify;

  exports io.lumeo.agent;
  exports io.lumeo.agent.backup;
  exports io.lumeo.agent.runs;
  exports io.lumeo.agent.monitoring;
  exports io.lumeo.agent.process;
  exports io.lumeo.agent.forecast;
  exports io.lumeo.agent.libvirt;
  exports io.lumeo.agent.migration;
  exports io.lumeo.agent.validation;
}
