package io.lumeo.cli;

import io.lumeo.service.environment.StorageSystemSelector;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/// The options that choose a storage system when an address names none.
public class StorageSystemOptions extends CliHostOptions {
  /// The help of `--state`.
  public static final String STATE =
      "Directory for plans and locks (default: $LUMEO_STATE, then the configured state"
          + " directory, then the pool directory or /var/lib/lumeo).";

  @Mixin private PoolFileOptions fileOptions = new PoolFileOptions();

  @Option(names = "--state", paramLabel = "DIR", description = STATE)
  private @Nullable Path state;

  /// Called by picocli.
  public StorageSystemOptions() {}

  @Override
  public StorageSystemSelector selector() {
    return super.selector().withFiles(state, fileOptions.paths());
  }
}
