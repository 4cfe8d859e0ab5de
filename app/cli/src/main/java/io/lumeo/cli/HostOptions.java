package io.lumeo.cli;

import io.lumeo.service.local.SystemSelector;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/// The options of a command that runs programs on hosts.
public class HostOptions extends ConfigurationOptions {
  @Option(
      names = "--host",
      paramLabel = "HOST",
      description =
          "Only this host of the configuration. A command about one system also takes 'local' or"
              + " any host that your ssh reaches.")
  @Nullable String host;

  @Option(names = "--sudo", description = "Run the host's commands through 'sudo -n'.")
  boolean sudo;

  /// Made by picocli, which then fills it.
  public HostOptions() {}

  @Override
  public SystemSelector selector() {
    return super.selector().withHost(host, sudo);
  }
}
