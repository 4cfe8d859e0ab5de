package io.lumeo.cli.pools;

import io.lumeo.cli.Size;
import io.lumeo.service.local.Variables;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/// The options of the commands that give a pool new metadata.
final class RecoveryOptions extends FileOptions.Asking {
  @Option(
      names = "--into",
      paramLabel = "FILE",
      description =
          "Leave the old metadata in its place, and write the new to this new file or blank block device.")
  @Nullable Path into;

  @Option(
      names = "--meta-size",
      paramLabel = "SIZE",
      description = "Size of the new metadata (default: that of the device, or of the old).")
  @Nullable Size metadataSize;

  RecoveryOptions(Variables variables) {
    super(variables);
  }
}
