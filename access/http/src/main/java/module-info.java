import org.jspecify.annotations.NullMarked;

/// What every HTTP server needs: limits on connections and transfers, and certificates.
@NullMarked
module io.lumeo.http {
  requires transitive io.helidon.common.socket;
  requires transitive io.helidon.common.tls;
  requires transitive io.lumeo.block;
  requires static transitive org.jspecify;

  exports io.lumeo.http;
}
