import org.jspecify.annotations.NullMarked;

/// The root helper of an unprivileged server.
@NullMarked
module io.lumeo.helper {
  requires transitive io.lumeo.commands;
  requires io.lumeo.filesystem;
  requires jdk.net;
  requires static transitive org.jspecify;

  exports io.lumeo.helper;
}
