package io.lumeo.cli;

import io.lumeo.service.environment.StorageSystemSelector;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/// The options of a command that runs programs on hosts.
public class CliHostOptions extends CliConfigurationOptions {
  @Option(
      names = "--system",
      paramLabel = "SYSTEM",
      description =
          "Select a configured system. Commands that act on one system also accept 'local' or an SSH host, for its LVM.")
  @Nullable String host;

  @Option(names = "--sudo", description = "Run the host's commands through 'sudo -n'.")
  boolean sudo;

  /// Called by picocli.
  public CliHostOptions() {}

  @Override
  public StorageSystemSelector selector() {
    return super.selector().withHost(host, sudo);
  }
}
