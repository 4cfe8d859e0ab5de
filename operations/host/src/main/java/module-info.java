import org.jspecify.annotations.NullMarked;

/// Attaches, mounts and supervises volumes on this host. See `docs/design/attachments.md`.
@NullMarked
module io.lumeo.host {
  requires transitive io.lumeo.filesystem;
  requires transitive io.lumeo.nbd;
  requires transitive io.lumeo.storage;
  requires io.lumeo.copies;
  requires io.lumeo.http;
  requires io.lumeo.thin;
  requires jdk.net;
  requires static io.soabase.recordbuilder.core;
  requires static transitive java.compiler;
  requires static transitive org.jspecify;

  exports io.lumeo.host;
  exports io.lumeo.host.image;
  exports io.lumeo.host.share;
}
