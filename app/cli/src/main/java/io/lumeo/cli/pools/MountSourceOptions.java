package io.lumeo.cli.pools;

import io.lumeo.cli.CliConfigurationOptions;
import io.lumeo.storage.naming.StorageAddress;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// The address that `volume mount` and `volume attach` take.
final class MountSourceOptions {

  @Parameters(
      index = "0",
      paramLabel = "NAME",
      description =
          "The volume or snapshot: [SYSTEM:]VOLUME[@SNAPSHOT]. SYSTEM is a directory, or a configured pool or cluster.")
  StorageAddress address = new StorageAddress("", "");

  @Option(names = "--config", paramLabel = "FILE", description = CliConfigurationOptions.FILE)
  @Nullable Path configuration;
}
