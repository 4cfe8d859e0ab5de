package io.lumeo.cli.pools;

import io.lumeo.cli.ByteSize;
import io.lumeo.service.environment.EnvironmentVariables;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/// The options of the commands that give a pool new metadata.
final class PoolRecoveryOptions extends PoolCommandOptions.WithConfirmation {
  @Option(
      names = "--into",
      paramLabel = "FILE",
      description = "Write the new metadata to this new file or blank device, instead of in place.")
  @Nullable Path into;

  @Option(
      names = "--meta-size",
      paramLabel = "SIZE",
      description = "New metadata size (default: the size of the device or of the old metadata).")
  @Nullable ByteSize metadataSize;

  PoolRecoveryOptions(EnvironmentVariables variables) {
    super(variables);
  }
}
