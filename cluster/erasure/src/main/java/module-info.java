import org.jspecify.annotations.NullMarked;

/// Reed-Solomon coding: k fragments of data and m of parity, of which any k give all the others.
@NullMarked
module io.lumeo.cluster.erasure {
  requires io.lumeo.block;
  requires transitive io.lumeo.cluster.protocol;
  requires static transitive org.jspecify;

  exports io.lumeo.cluster.erasure;
}
