package io.lumeo.compatibility.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cluster.backup.ClusterBackupLocation;
import io.lumeo.cluster.backup.MasterBackupContents;
import io.lumeo.cluster.metadata.ClusterState;
import io.lumeo.cluster.node.InProcessCluster;
import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.copies.backup.BackupCatalog;
import io.lumeo.service.config.PoolConfigFiles;
import io.lumeo.testing.ExternalTool;
import io.lumeo.testing.RepositoryPaths;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Checks how `backup_metadata.sh` handles its variables.
@Tag("backup")
@Tag("packaging")
class BackupScriptsIT {
  @TempDir Path directory;

  @Test
  void oldArchivesExpireAfterANewBackupAndABucketErrorIsAFailure()
      throws IOException, InterruptedException {
    var repository = directory.resolve("metadata").toString();
    String expired;
    String kept;
    try (var cluster = InProcessCluster.start(directory.resolve("c"), 1, 0, 0)) {
      var catalog =
          new BackupCatalog(PoolConfigFiles.readOfCluster(cluster.directory()).state(), _ -> {});
      expired = archive(repository, catalog, 31);
      kept = archive(repository, catalog, 28);
      Files.writeString(cluster.directory().resolve("backup-password"), "secret\n");
      Files.writeString(
          cluster.directory().resolve("s3.env"),
          "S3_URL=s3://bucket/lumeofs AWS_ACCESS_KEY_ID=a AWS_SECRET_ACCESS_KEY=b AWS_REGION=/\n");

      assertThat(backUp(cluster)).isNotZero();
    }
    var lines = Files.readAllLines(directory.resolve("out"));
    assertThat(lines.getLast()).contains("AWS_REGION is invalid");
    var restic =
        ExternalTool.of(List.of("restic", "--no-cache", "--repo", repository))
            .with("RESTIC_PASSWORD", "secret");
    assertThat(restic.run("snapshots").expectSuccess().stdout())
        .contains(kept)
        .doesNotContain(expired);
    restic.run("restore", "latest", "--target", directory).expectSuccess();
    var archive = directory.resolve(Path.of(lines.get(lines.size() - 2)).getFileName());
    assertThat(ExternalTool.named("tar").run("-tzf", archive).expectSuccess().stdout())
        .contains("restore/backup.json");
  }

  /// Returns its name.
  private static String archive(String repository, BackupCatalog catalog, int daysOld)
      throws IOException {
    var description =
        new MasterBackupContents.BackupDescriptor(
            "cluster", Instant.now().minus(Duration.ofDays(daysOld)), List.of());
    try (var location =
        ClusterBackupLocation.of(
            repository,
            name -> Optional.of("secret").filter(_ -> name.equals("RESTIC_PASSWORD")))) {
      location.prepare(catalog, _ -> {});
      var path =
          location
              .write(
                  MasterBackupContents.ofState(
                      description, new ClusterState(ExtentGeometry.STANDARD)))
              .path();
      return path.substring(path.lastIndexOf('/') + 1);
    }
  }

  /// Returns the exit code.
  private int backUp(InProcessCluster cluster) throws IOException, InterruptedException {
    var root = RepositoryPaths.root();
    var script =
        new ProcessBuilder(root.resolve("packaging/scripts/backup_metadata.sh").toString())
            .redirectErrorStream(true)
            .redirectOutput(directory.resolve("out").toFile());
    var environment = script.environment();
    environment.put("PATH", "%s:%s".formatted(root.resolve("bin"), System.getenv("PATH")));
    environment.put("JAVA_HOME", System.getProperty("java.home"));
    environment.put("LUMEO_DIR", cluster.directory().toString());
    environment.put("BACKUP_DIR", directory.toString());
    return script.start().waitFor();
  }
}
