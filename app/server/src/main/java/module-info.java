import org.jspecify.annotations.NullMarked;

/// The process: configuration, wiring, start, stop.
@NullMarked
module io.lumeo.server {
  requires transitive io.lumeo.cli;
  requires transitive io.lumeo.nbd;
  requires transitive io.lumeo.pools;
  requires transitive io.lumeo.rest;
  requires transitive io.lumeo.thin;
  requires transitive ch.qos.logback.classic;
  requires transitive ch.qos.logback.core;
  requires io.lumeo.copies;
  requires io.lumeo.plugins;
  requires io.lumeo.cluster.node;
  requires transitive org.slf4j;
  requires static io.soabase.recordbuilder.core;
  requires static transitive java.compiler;
  requires static transitive org.jspecify;

  exports io.lumeo.server;

  opens io.lumeo.server to
      info.picocli;
  opens io.lumeo.server.cluster to
      info.picocli;
}
