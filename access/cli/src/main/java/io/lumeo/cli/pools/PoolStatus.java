package io.lumeo.cli.pools;

import io.lumeo.cli.ExitCode;
import io.lumeo.pools.OpenPool;
import io.lumeo.pools.StatusView;
import io.lumeo.service.client.DirectoryPool;
import io.lumeo.service.client.ServerClient;
import io.lumeo.storage.StorageFailure;
import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/// `lumeo pool status`: prints the kernel's status line.

@Command(name = "status")
final class PoolStatus implements Callable<Integer> {
  private final PoolSession session;

  @Mixin private FileOptions options;

  PoolStatus(PoolSession session) {
    this.session = session;
    this.options = new FileOptions(session.variables());
  }

  @Override
  public Integer call() throws StorageFailure, IOException {
    options.refuseCluster();
    var status = status();
    session.printer(options).done(status.statusLine(), status);
    return ExitCode.OK.code();
  }

  private StatusView status() throws StorageFailure, IOException {
    var server =
        options.isDirectory()
            ? ServerClient.find(options.directory())
            : Optional.<ServerClient>empty();
    if (server.isPresent()) {
      return server.get().status();
    }
    try (var pool =
        options.isDirectory()
            ? DirectoryPool.files(options.directory()).connect()
            : options.exclusively(() -> OpenPool.open(options.files()))) {
      return pool.status();
    }
  }
}
