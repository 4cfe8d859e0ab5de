package io.lumeo.cli.storage;

import io.lumeo.cli.SystemOptions;
import picocli.CommandLine.Option;

/// The options of a list of volumes or snapshots.

final class ListOptions extends SystemOptions {
  @Option(
      names = "--exact",
      description =
          "Count now what deleting each would free, and keep that for later lists. Can take minutes.")
  boolean exact;
}
