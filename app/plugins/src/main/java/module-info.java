import org.jspecify.annotations.NullMarked;

/// The plug-ins through which Kubernetes, Docker and containerd use volumes. See
/// `docs/design/plugins.md`.
@NullMarked
module io.lumeo.plugins {
  requires transitive io.lumeo.cli;
  requires io.lumeo.grpc;
  requires io.lumeo.http;
  requires static transitive org.jspecify;

  exports io.lumeo.plugins;

  opens io.lumeo.plugins to
      info.picocli;
  opens io.lumeo.plugins.containerd;
  opens io.lumeo.plugins.docker;
}
