package io.lumeo.cluster.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.cluster.files.ClusterFileStore;
import io.lumeo.cluster.network.ClusterAdminClient;
import io.lumeo.cluster.protocol.ClusterAdminRequest;
import io.lumeo.cluster.protocol.ClusterFileRequest;
import io.lumeo.cluster.protocol.files.ClusterFileChange;
import io.lumeo.cluster.protocol.files.FilePrecondition;
import io.lumeo.cluster.protocol.files.ObjectLockConfig;
import io.lumeo.cluster.protocol.files.ObjectRetention;
import io.lumeo.cluster.protocol.files.S3ObjectMetadata;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The files of a cluster that starts with a wrong date.
class WrongDateTest {
  @TempDir Path directory;

  @Test
  void nothingExpiresUntilTheDateIsAccepted() throws IOException {
    try (var cluster = InProcessCluster.start(directory.resolve("cluster"), 1, 3, 0);
        var admin = openOffline(cluster);
        var files = ClusterFileStore.open(admin)) {
      var trashed = files.put("trashed", InputStream.nullInputStream());
      files.delete("trashed", FilePrecondition.NONE);
      var upload = files.beginUpload("upload", Map.of());
      files.enableVersioning("bucket");
      admin.call(
          new ClusterFileRequest.ApplyChange(
              0,
              new ClusterFileChange.ConfigureObjectLock(
                  "bucket", ObjectLockConfig.NO_DEFAULT_RETENTION)));
      var retention =
          new ObjectRetention(
              ObjectRetention.Mode.COMPLIANCE, Instant.now().plus(Duration.ofDays(30)));

      cluster.stop("master-1");
      cluster.setWallClock(InstantSource.offset(InstantSource.system(), Duration.ofDays(60)));
      cluster.start("master-1");
      cluster.awaitReady();
      var locked =
          files.put(
              "bucket/locked",
              InputStream.nullInputStream(),
              0,
              S3ObjectMetadata.withRetention(new TreeMap<>(), retention),
              FilePrecondition.NONE);
      admin.call(new ClusterFileRequest.Collect());

      assertThat(files.version(trashed.id())).isPresent();
      assertThat(files.upload(upload.id())).isPresent();
      assertThatThrownBy(() -> files.purge(locked.id())).hasMessageContaining("Object Lock");
      admin.call(
          new ClusterFileRequest.ApplyChange(
              0,
              new ClusterFileChange.ConfigureObjectLock(
                  "bucket", new ObjectLockConfig(ObjectRetention.Mode.COMPLIANCE, 1, 0))));
      assertThatThrownBy(() -> files.put("bucket/new", InputStream.nullInputStream()))
          .hasMessageContaining("clock has jumped");

      admin.call(
          new ClusterAdminRequest.AcceptClock(
              admin.call(new ClusterAdminRequest.GetTime()).wall()));
      admin.call(new ClusterFileRequest.Collect());

      assertThat(files.version(trashed.id())).isEmpty();
      assertThat(files.upload(upload.id())).isEmpty();
      files.purge(locked.id());
    }
  }

  private ClusterAdminClient openOffline(InProcessCluster cluster) throws IOException {
    var admin = new ClusterAdminDirectory(directory.resolve("admin"));
    admin.issueCredentials(cluster.layout().node("master-1"));
    return ClusterAdminClient.open(admin.credentials());
  }
}
