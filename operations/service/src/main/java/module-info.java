import org.jspecify.annotations.NullMarked;

/// Application services: every use case of the CLI, the REST API and plug-ins, implemented once.
/// See `docs/design/service-layer.md`.
@NullMarked
module io.lumeo.service {
  requires transitive io.lumeo.agent;
  requires transitive io.lumeo.copies;
  requires transitive io.lumeo.cluster.driver;
  requires transitive io.lumeo.reports;
  requires transitive io.lumeo.lvm;
  requires transitive io.lumeo.pools;
  requires transitive io.lumeo.s3;
  requires transitive io.lumeo.tuning;
  requires transitive io.lumeo.filesystem;
  requires transitive io.lumeo.host;
  requires com.github.luben.zstd_jni;
  requires io.lumeo.fuse;
  requires io.lumeo.helper;
  requires transitive io.lumeo.nbd;
  requires static transitive org.jspecify;

  exports io.lumeo.service;
  exports io.lumeo.service.audit;
  exports io.lumeo.service.backup;
  exports io.lumeo.service.change;
  exports io.lumeo.service.client;
  exports io.lumeo.service.cluster;
  exports io.lumeo.service.config;
  exports io.lumeo.service.environment;
  exports io.lumeo.service.files;
  exports io.lumeo.service.inventory;
  exports io.lumeo.service.local;
  exports io.lumeo.service.monitoring;
  exports io.lumeo.service.mount;
  exports io.lumeo.service.move;
  exports io.lumeo.service.policy;
  exports io.lumeo.service.pool;
  exports io.lumeo.service.remote;
  exports io.lumeo.service.replica;
  exports io.lumeo.service.server;
  exports io.lumeo.service.share;
  exports io.lumeo.service.snapshot;
  exports io.lumeo.service.vm;
  exports io.lumeo.service.volume;
}
