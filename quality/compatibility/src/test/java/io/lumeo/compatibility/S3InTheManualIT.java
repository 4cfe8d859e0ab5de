package io.lumeo.compatibility;

import io.lumeo.testing.Nightly;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Runs the manual's S3 pages: keys, restic, rclone mounts and backups.
@Nightly
@Tag("docs")
@Tag("s3")
@Tag("copies")
class S3InTheManualIT {
  static final String PAGE = "cluster-s3.md";
  static final String BACKUPS = "backups-s3.md";

  @Test
  void documentedExamplesWork(@TempDir Path scratch) throws IOException, InterruptedException {
    run(PAGE, scratch);
  }

  @Test
  void soDoThoseOfBackups(@TempDir Path scratch) throws IOException, InterruptedException {
    run(BACKUPS, scratch);
  }

  private static void run(String name, Path scratch) throws IOException, InterruptedException {
    var page = Path.of(System.getProperty("lumeo.root"), "docs/how-to", name).toAbsolutePath();
    new DocPageRunner(scratch).run(ExecutableDocPage.read(page));
  }
}
