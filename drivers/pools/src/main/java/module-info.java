import org.jspecify.annotations.NullMarked;

/// The storage model driver for Lumeo's own thin pools.
@NullMarked
module io.lumeo.pools {
  requires transitive io.lumeo.storage;
  requires transitive io.lumeo.thin;
  requires static io.soabase.recordbuilder.core;
  requires static transitive java.compiler;
  requires static transitive org.jspecify;

  exports io.lumeo.pools;

  opens io.lumeo.pools to
      io.lumeo.storage;

  uses io.lumeo.pools.PoolCommandFormatter;
}
