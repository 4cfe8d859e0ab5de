import org.jspecify.annotations.NullMarked;

/// The [io.lumeo.block.BlockDevice] abstraction and its file, memory and slice implementations.
@NullMarked
@SuppressWarnings("module") // the targets of the qualified export are compiled later
module io.lumeo.block {
  requires transitive io.lumeo.problem;
  requires static io.soabase.recordbuilder.core;
  requires static transitive java.compiler;
  requires static transitive org.jspecify;

  exports io.lumeo.block;
  exports io.lumeo.block.aio;
  exports io.lumeo.block.holder;
  exports io.lumeo.block.stats;
  exports io.lumeo.block.linux to
      io.lumeo.agent,
      io.lumeo.cluster.erasure,
      io.lumeo.fuse,
      io.lumeo.host,
      io.lumeo.http,
      io.lumeo.nbd,
      io.lumeo.server,
      io.lumeo.thin;
}
