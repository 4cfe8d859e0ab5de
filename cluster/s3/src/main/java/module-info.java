import org.jspecify.annotations.NullMarked;

/// The files of a cluster over the protocol of S3, and its access keys.
@NullMarked
@SuppressWarnings("module") // the digit is no version
module io.lumeo.s3 {
  requires transitive io.lumeo.cluster.files;
  requires transitive io.lumeo.http;
  requires java.xml;
  requires static transitive org.jspecify;

  exports io.lumeo.s3;
  exports io.lumeo.s3.auth;
  exports io.lumeo.s3.checksum;
}
