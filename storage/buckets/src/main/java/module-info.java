import org.jspecify.annotations.NullMarked;

/// Keeps copies of snapshots in an S3 bucket, and brings them back.
@NullMarked
module io.lumeo.buckets {
  requires transitive io.lumeo.copies;
  requires java.xml;
  requires software.amazon.awssdk.auth;
  requires software.amazon.awssdk.awscore;
  requires software.amazon.awssdk.core;
  requires software.amazon.awssdk.http;
  requires software.amazon.awssdk.http.apache5;
  requires software.amazon.awssdk.regions;
  requires software.amazon.awssdk.retries;
  requires software.amazon.awssdk.retries.api;
  requires software.amazon.awssdk.services.s3;
  requires static transitive org.jspecify;

  exports io.lumeo.buckets;
}
