package io.lumeo.compatibility;

import io.lumeo.testing.Nightly;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Runs the manual's page on S3: `cluster up`, keys, restic, and a bucket that rclone mounts.
@Nightly
@Tag("docs")
@Tag("s3")
class S3InTheManualIT {
  static final String PAGE = "cluster-s3.md";

  @Test
  void thePageDoesWhatItSays(@TempDir Path scratch) throws IOException, InterruptedException {
    var page = Path.of(System.getProperty("lumeo.root"), "docs/manual", PAGE).toAbsolutePath();
    new PageRunner(scratch).run(Document.read(page));
  }
}
