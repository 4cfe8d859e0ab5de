package io.lumeo.cli;

import io.lumeo.problem.Remedy;
import io.lumeo.service.environment.StorageSystemSelector;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/// The options that choose a configuration and an output format. [CliHostOptions] and
/// [StorageSystemOptions] extend them, so each option is declared once and a command offers only
/// those it can use.
public class CliConfigurationOptions {
  /// The help of `--config`.
  public static final String FILE =
      "Configuration file (default: $LUMEO_CONFIG, then the pool's lumeo.yaml, then"
          + " /etc/lumeo/lumeo.yaml).";

  @Option(names = "--dir", paramLabel = "DIR", description = PoolLocationOptions.DIRECTORY)
  @Nullable Path directory;

  @Option(names = "--config", paramLabel = "FILE", description = FILE)
  @Nullable Path configuration;

  @Mixin private OutputOption output = new OutputOption();

  /// Called by picocli.
  public CliConfigurationOptions() {}

  public OutputOption output() {
    return output;
  }

  public StorageSystemSelector selector() {
    return StorageSystemSelector.of(directory, configuration);
  }

  /// Formats a suggested command that selects the same storage as these options.
  public String command(Remedy remedy) {
    return remedy.withDefaultOptions(commandOptions()).command();
  }

  /// The given options that select the storage and its configuration.
  public List<String> commandOptions() {
    return selector().arguments();
  }

  /// Whether the command only plans. Overridden by options that include `--dry-run`.
  public boolean isDryRun() {
    return false;
  }
}
