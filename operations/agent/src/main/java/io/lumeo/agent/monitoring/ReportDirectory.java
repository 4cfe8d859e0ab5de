package io.lumeo.agent.monitoring;

import io.lumeo.common.DurableFiles;
import io.lumeo.configuration.settings.ReportSettings;
import io.lumeo.policies.PolicyRunKey;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;

/// The directory of generated reports: `reports` in the state directory, readable by owner and
/// group.
record ReportDirectory(Path directory) {

  /// Stores a report, replacing any with the same name.
  ///
  /// @return the path of the file
  Path write(PolicyRunKey run, ReportSettings.Format format, String text) throws IOException {
    Files.createDirectories(directory);
    var file = directory.resolve(name(run, format));
    DurableFiles.replace(
        file, "rw-r-----", out -> out.write(text.getBytes(StandardCharsets.UTF_8)));
    return file;
  }

  private static String name(PolicyRunKey run, ReportSettings.Format format) {
    var ending =
        switch (format) {
          case HTML -> ".html";
          case MARKDOWN -> ".md";
        };
    return run.snapshotName("report") + ending;
  }
}
