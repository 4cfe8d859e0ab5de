package io.lumeo.cli.storage;

import io.lumeo.cli.StorageSystemOptions;
import picocli.CommandLine.Option;

/// The options of a list of volumes or snapshots.

final class VolumeListOptions extends StorageSystemOptions {
  @Option(
      names = "--exact",
      description = "Recalculate the space that deleting each item would free. Can take minutes.")
  boolean exact;
}
