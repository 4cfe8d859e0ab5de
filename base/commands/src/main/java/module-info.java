import org.jspecify.annotations.NullMarked;

/// Runs programs, on this host or another.
@NullMarked
module io.lumeo.commands {
  requires jdk.net;
  requires static transitive org.jspecify;

  exports io.lumeo.commands;
  exports io.lumeo.commands.helper;
}
