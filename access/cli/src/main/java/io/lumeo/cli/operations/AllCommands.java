package io.lumeo.cli.operations;

import io.lumeo.agent.Monitoring;
import io.lumeo.cli.Console;
import io.lumeo.cli.Entry;
import io.lumeo.cli.StopSignal;
import io.lumeo.cli.lvm.LvmCommands;
import io.lumeo.cli.pools.PoolVerbs;
import io.lumeo.cli.storage.StorageCommands;
import io.lumeo.cli.storage.StorageSession;
import java.util.List;
import java.util.stream.Stream;

/// Wires every command but those of the server to a process's environment.

public final class AllCommands {
  private AllCommands() {}

  /// Their entries.
  ///
  /// @param monitoring watches for the agent
  public static List<Entry> entries(
      ProcessEnvironment environment,
      Console console,
      StopSignal stop,
      Monitoring.Factory monitoring) {
    var storage = new StorageSession(new LocatedSystems(environment), console, stop);
    return Stream.of(
            StorageCommands.entries(storage),
            PoolVerbs.entries(storage, new PoolChronicle(environment, console), console),
            List.of(LvmCommands.entry(storage)),
            OperationsCommands.entries(environment, console, stop, monitoring))
        .flatMap(List::stream)
        .toList();
  }
}
