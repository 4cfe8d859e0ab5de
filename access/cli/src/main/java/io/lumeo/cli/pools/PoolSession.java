package io.lumeo.cli.pools;

import io.lumeo.block.StorageException;
import io.lumeo.cli.Console;
import io.lumeo.cli.PoolLocation;
import io.lumeo.cli.Printer;
import io.lumeo.cli.ProgressBar;
import io.lumeo.service.client.RunningServer;
import io.lumeo.service.local.Variables;
import java.io.IOException;
import java.nio.file.Path;

/// What the verbs of Lumeo's own pools share: the console, and the record of what they change.

record PoolSession(PoolAudit audit, Console console, Variables variables) {
  /// Long work that reports its progress.
  @FunctionalInterface
  interface Watched<T> {
    T with(io.lumeo.thin.Progress progress) throws IOException;
  }

  Printer printer(FileOptions options) {
    return options.output.to(console);
  }

  /// Does long work under a progress bar.
  <T> T watched(FileOptions options, String label, Watched<T> work) throws IOException {
    try (var bar = new ProgressBar(console.err(), options.output.isWatched(console))) {
      return work.with(bar.labelled(label));
    }
  }

  /// Names the pool's server; the lock's error would only say that there is one. A cluster's folder
  /// is refused too.
  static void refuseServed(PoolLocation location, String verb) throws IOException {
    location.refuseCluster();
    if (!location.isDirectory()) {
      return;
    }
    Path directory = location.directory();
    var server = RunningServer.find(directory);
    if (server.isPresent()) {
      throw new StorageException.Busy(
          "%s is served by process %d; stop it to %s the pool"
              .formatted(directory, server.get().pid(), verb));
    }
  }
}
