package io.lumeo.cli.pools;

import io.lumeo.cli.CliSession;
import io.lumeo.cli.Size;
import java.io.IOException;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/// `lumeo pool repair`: rebuilds damaged metadata.

@Command(
    name = "repair",
    description = {
      "The damaged file is kept with .damaged added to its name; while it is there, no second repair is made."
    })
final class PoolRepair implements Callable<Integer> {
  private final CliSession session;

  @Mixin private RecoveryOptions options;

  @Option(
      names = "--root",
      paramLabel = "BLOCK",
      description = "The candidate for the root to take (default: the best).")
  private long root;

  @Option(
      names = "--block-size",
      paramLabel = "SIZE",
      description = "Size of a data block, if neither superblock nor catalog tells it.")
  private @Nullable Size blockSize;

  PoolRepair(CliSession session) {
    this.session = session;
    this.options = new RecoveryOptions(session.environment().variables());
  }

  @Override
  public Integer call() throws IOException {

    return new RecoveryDialog(session, options)
        .repair(root, blockSize == null ? 0 : blockSize.bytes());
  }
}
