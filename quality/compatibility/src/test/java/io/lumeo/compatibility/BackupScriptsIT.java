package io.lumeo.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cluster.node.InProcessCluster;
import io.lumeo.testing.Repository;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// What `backup_metadata.sh` does around its command: it copies to S3, and expires.
@Tag("backup")
@Tag("packaging")
class BackupScriptsIT {
  @TempDir Path folder;

  @Test
  void oldArchivesGoOnlyWhenANewOneIsThereAndCopied() throws IOException, InterruptedException {
    var expired = archive("metadata_backup_20200101_020000.tar.gz", 31);
    var kept = archive("metadata_backup_20200103_020000.tar.gz", 29);
    var foreign = archive("notes.tar.gz", 31);
    try (var cluster = InProcessCluster.start(folder.resolve("c"), 1, 0, 0)) {
      assertThat(backUp(cluster, "exit 7")).isEqualTo(7);
      assertThat(expired).exists();

      assertThat(backUp(cluster, "echo \"$@\"")).isZero();
    }

    var lines = Files.readAllLines(folder.resolve("out"));
    assertThat(Path.of(lines.getLast())).isNotEmptyFile();
    assertThat(lines).contains("--quiet put %s s3://bucket/lumeofs/".formatted(lines.getLast()));
    assertThat(expired).doesNotExist();
    assertThat(kept).exists();
    assertThat(foreign).exists();
  }

  private Path archive(String name, int daysOld) throws IOException {
    var file = Files.createFile(Files.createDirectories(folder.resolve("metadata")).resolve(name));
    return Files.setLastModifiedTime(
        file, FileTime.from(Instant.now().minus(Duration.ofDays(daysOld))));
  }

  /// Gives the exit code.
  ///
  /// @param s3cmd a shell command that stands in for that program
  private int backUp(InProcessCluster cluster, String s3cmd)
      throws IOException, InterruptedException {
    var program = Files.writeString(folder.resolve("s3cmd"), "#!/bin/sh\n" + s3cmd + "\n");
    Files.setPosixFilePermissions(program, PosixFilePermissions.fromString("rwx------"));
    var root = Repository.root();
    var script =
        new ProcessBuilder(root.resolve("packaging/scripts/backup_metadata.sh").toString())
            .redirectErrorStream(true)
            .redirectOutput(folder.resolve("out").toFile());
    var environment = script.environment();
    environment.put(
        "PATH", "%s:%s:%s".formatted(folder, root.resolve("bin"), System.getenv("PATH")));
    environment.put("JAVA_HOME", System.getProperty("java.home"));
    environment.put("LUMEO_DIR", cluster.folder().toString());
    environment.put("BACKUP_DIR", folder.toString());
    environment.put("S3_URL", "s3://bucket/lumeofs");
    return script.start().waitFor();
  }
}
