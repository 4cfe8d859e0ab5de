import org.jspecify.annotations.NullMarked;

/// Copies snapshots from one storage system to another, and backs them up to restic repositories.
@NullMarked
module io.lumeo.copies {
  requires transitive io.lumeo.storage;
  requires com.github.luben.zstd_jni;
  requires com.hierynomus.sshj;
  requires java.sql;
  requires java.xml;
  requires org.bouncycastle.provider;
  requires org.xerial.sqlitejdbc;
  requires tools.jackson.core;
  requires software.amazon.awssdk.auth;
  requires software.amazon.awssdk.awscore;
  requires software.amazon.awssdk.core;
  requires software.amazon.awssdk.endpoints;
  requires software.amazon.awssdk.http;
  requires software.amazon.awssdk.http.apache5;
  requires software.amazon.awssdk.regions;
  requires software.amazon.awssdk.retries;
  requires software.amazon.awssdk.retries.api;
  requires software.amazon.awssdk.services.s3;
  requires static io.soabase.recordbuilder.core;
  requires static transitive java.compiler;
  requires static transitive org.jspecify;

  exports io.lumeo.copies;
  exports io.lumeo.copies.backup;
  exports io.lumeo.copies.objects;
  exports io.lumeo.copies.restic;
}
