import org.jspecify.annotations.NullMarked;

/// Reed-Solomon erasure coding: k data and m parity fragments, any k of which can reconstruct the
/// others.
@NullMarked
module io.lumeo.cluster.erasure {
  requires io.lumeo.block;
  requires transitive io.lumeo.cluster.protocol;
  requires static transitive org.jspecify;

  exports io.lumeo.cluster.erasure;
}
