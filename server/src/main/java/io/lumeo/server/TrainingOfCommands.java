package io.lumeo.server;

import io.lumeo.cli.StopSignal;
import io.lumeo.cli.operations.ProcessEnvironment;
import java.io.IOException;
import java.nio.file.Path;

/// The training run for the commands' AOT cache: those that talk to a server, and a few on a
/// recorded host. Every `lumeo` process starts with all classes used here, so rare ones are left
/// out.
final class TrainingOfCommands {
  private TrainingOfCommands() {}

  /// Gives the commands.
  ///
  /// @param arguments the directory of a pool that is served
  public static void main(String[] arguments) throws IOException {
    var directory = Path.of(arguments[0]);
    Training.run(
        Main.entries(ProcessEnvironment.real(), Training.silent(), StopSignal.NEVER), "--help");
    Training.runOn(
        directory,
        "volume create trained 1G",
        "snapshot create trained before",
        "clone before copy",
        "snapshot rollback trained --to before --yes",
        "pool status --output yaml",
        "snapshot delete before",
        "volume delete copy --now --yes");
  }
}
