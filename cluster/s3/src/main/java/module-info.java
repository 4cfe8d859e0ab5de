import org.jspecify.annotations.NullMarked;

/// S3 gateway and access keys for the cluster's files.
@NullMarked
@SuppressWarnings("module") // the digit is not a version number
module io.lumeo.s3 {
  requires transitive io.lumeo.cluster.files;
  requires transitive io.lumeo.http;
  requires java.xml;
  requires static transitive org.jspecify;

  exports io.lumeo.s3;
  exports io.lumeo.s3.auth;
  exports io.lumeo.s3.checksum;
}
