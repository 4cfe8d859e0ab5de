package io.lumeo.cli.pools;

import io.lumeo.cli.ByteSize;
import io.lumeo.cli.CliSession;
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
      "The damaged file is kept with the suffix .damaged. Move it away before you repair again."
    })
final class PoolRepairCommand implements Callable<Integer> {
  private final CliSession session;

  @Mixin private PoolRecoveryOptions options;

  @Option(
      names = "--root",
      paramLabel = "BLOCK",
      description =
          "Block number of the metadata root to rebuild from (default: the best candidate).")
  private long root;

  @Option(
      names = "--block-size",
      paramLabel = "SIZE",
      description =
          "Data block size; needed only if the superblock and the catalog file are both lost.")
  private @Nullable ByteSize blockSize;

  PoolRepairCommand(CliSession session) {
    this.session = session;
    this.options = new PoolRecoveryOptions(session.environment().variables());
  }

  @Override
  public Integer call() throws IOException {

    return new PoolRecoveryRunner(session, options)
        .repair(root, blockSize == null ? 0 : blockSize.bytes());
  }
}
