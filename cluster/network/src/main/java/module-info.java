import org.jspecify.annotations.NullMarked;

/// Requests over TLS, the cluster's certificates, and the event loop of a real process.
@NullMarked
module io.lumeo.cluster.network {
  requires transitive io.lumeo.cluster.protocol;
  requires transitive io.lumeo.certificates;
  requires io.lumeo.http;
  requires io.netty.buffer;
  requires io.netty.common;
  requires io.netty.handler;
  requires jdk.net;
  requires static transitive org.jspecify;

  exports io.lumeo.cluster.network;
}
