package io.lumeo.cli.pools;

import io.lumeo.cli.CliSession;
import io.lumeo.cli.DestructiveChangeOptions;
import io.lumeo.service.pool.PoolService;
import io.lumeo.storage.naming.StorageAddress;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/// `lumeo pool message`: sends one of the kernel's messages.

@Command(
    name = "message",
    description = {
      "Messages: create_thin ID, create_snap ID ORIGIN, delete ID, set_transaction_id OLD"
          + " NEW, reserve_metadata_snap, release_metadata_snap.",
      "New devices appear as volumes named thin-ID; set their size with 'volume resize'."
    })
final class PoolMessageCommand implements Callable<Integer> {
  private final CliSession session;

  @Mixin private DestructiveChangeOptions options = new DestructiveChangeOptions();

  @Parameters(
      paramLabel = "MESSAGE",
      arity = "1..*",
      description = "The message and its arguments.")
  private List<String> arguments = new ArrayList<>();

  PoolMessageCommand(CliSession session) {
    this.session = session;
  }

  @Override
  public Integer call() throws IOException {
    var pools = new PoolService(session.context(options));
    return session.print(
        options, pools.sendMessage(new StorageAddress("", ""), String.join(" ", arguments)));
  }
}
