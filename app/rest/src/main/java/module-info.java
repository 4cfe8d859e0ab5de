import org.jspecify.annotations.NullMarked;

/// The REST API server: routes, authentication, background tasks, events and metrics.
@NullMarked
module io.lumeo.rest {
  requires transitive io.lumeo.accounts;
  requires transitive io.lumeo.http;
  requires transitive io.lumeo.service;
  requires transitive io.lumeo.pools;
  requires transitive io.lumeo.state;
  requires transitive io.lumeo.storage;
  requires io.prometheus.metrics.config;
  requires io.prometheus.metrics.model;
  requires io.prometheus.writer.text;
  requires java.sql;
  requires jdk.jfr;
  requires org.slf4j;
  requires static io.soabase.recordbuilder.core;
  requires static transitive java.compiler;
  requires static transitive org.jspecify;

  exports io.lumeo.rest;
  exports io.lumeo.rest.operations;
}
