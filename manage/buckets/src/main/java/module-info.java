import org.jspecify.annotations.NullMarked;

/// Keeps copies of snapshots in an S3 bucket, and brings them back.
@NullMarked
module io.lumeo.buckets {
  requires transitive io.lumeo.copies;
  requires java.net.http;
  requires java.xml;
  requires static transitive org.jspecify;

  exports io.lumeo.buckets;
}
