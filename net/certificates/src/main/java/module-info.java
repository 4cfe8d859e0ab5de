import org.jspecify.annotations.NullMarked;

/// Keys and X.509 certificates, and the credentials of NBD servers and clients.
@NullMarked
module io.lumeo.certificates {
  requires transitive io.lumeo.block;
  requires io.lumeo.common;
  requires io.lumeo.http;
  requires org.bouncycastle.pkix;
  requires org.bouncycastle.provider;
  requires static transitive org.jspecify;

  exports io.lumeo.certificates;
}
