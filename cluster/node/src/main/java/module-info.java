import org.jspecify.annotations.NullMarked;

/// The processes of a cluster: their configuration, their wiring, start and stop.
@NullMarked
module io.lumeo.cluster.node {
  requires transitive io.lumeo.cluster.network;
  requires io.lumeo.cluster.api;
  requires io.lumeo.cluster.datanode;
  requires io.lumeo.cluster.files;
  requires io.lumeo.cluster.gateway;
  requires io.lumeo.cluster.master;
  requires transitive io.lumeo.http;
  requires io.lumeo.s3;
  requires org.snakeyaml.engine;
  requires rocksdbjni;
  requires transitive io.lumeo.cluster.backup;
  requires io.prometheus.metrics.model;
  requires io.prometheus.metrics.config;
  requires io.prometheus.writer.text;
  requires static io.soabase.recordbuilder.core;
  requires static transitive java.compiler;
  requires static transitive org.jspecify;

  exports io.lumeo.cluster.node;

  uses io.lumeo.cluster.network.ConsensusProvider;
}
