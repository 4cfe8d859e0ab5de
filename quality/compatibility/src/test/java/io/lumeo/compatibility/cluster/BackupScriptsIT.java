package io.lumeo.compatibility.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cluster.node.InProcessCluster;
import io.lumeo.testing.RepositoryPaths;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.LocalDate;
import java.time.ZoneOffset;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Checks how `backup_metadata.sh` handles its variables.
@Tag("backup")
@Tag("packaging")
class BackupScriptsIT {
  @TempDir Path directory;

  @Test
  void oldArchivesArePrunedAfterNewBackupAndBucketErrorIsFailure()
      throws IOException, InterruptedException {
    var expired = archive(31);
    var kept = archive(28);
    var foreign = Files.createFile(expired.resolveSibling("metadata_backup_2020.tar.gz"));
    try (var cluster = InProcessCluster.start(directory.resolve("c"), 1, 0, 0)) {
      Files.writeString(
          cluster.directory().resolve("s3.env"),
          "S3_URL=s3://bucket/lumeofs AWS_ACCESS_KEY_ID=a AWS_SECRET_ACCESS_KEY=b AWS_REGION=/\n");
      assertThat(backUp(cluster)).isNotZero();
    }

    var lines = Files.readAllLines(directory.resolve("out"));
    assertThat(Path.of(lines.get(lines.size() - 2))).isNotEmptyFile();
    assertThat(lines.getLast()).contains("AWS_REGION is invalid");
    assertThat(expired).doesNotExist();
    assertThat(kept).exists();
    assertThat(foreign).exists();
  }

  private Path archive(int daysOld) throws IOException {
    var day = LocalDate.now(ZoneOffset.UTC).minusDays(daysOld);
    var name = "metadata_backup_%s_020000.tar.gz".formatted(day.toString().replace("-", ""));
    return Files.createFile(Files.createDirectories(directory.resolve("metadata")).resolve(name));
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
