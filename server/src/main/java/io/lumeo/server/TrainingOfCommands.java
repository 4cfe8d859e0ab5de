package io.lumeo.server;

import io.lumeo.agent.watch.Watch;
import io.lumeo.cli.StopSignal;
import io.lumeo.cli.Version;
import io.lumeo.cli.operations.ProcessEnvironment;
import io.lumeo.cli.operations.WarmUp;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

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
    var entries = Main.entries(ProcessEnvironment.real(), Training.silent(), StopSignal.NEVER);
    Training.run(entries, "--help");
    for (var command :
        List.of(
            "volume create trained 1G",
            "volume list",
            "volume list --output json",
            "volume show trained",
            "snapshot create trained before",
            "snapshot list",
            "clone before copy",
            "snapshot rollback trained --to before --yes",
            "pool show",
            "pool status --output yaml",
            "snapshot delete before",
            "volume delete copy --now --yes")) {
      var words = Stream.concat(Stream.of(command.split(" ")), Stream.of("--dir", "" + directory));
      Training.run(entries, words.toArray(String[]::new));
    }
    WarmUp.in(directory)
        .commands(Training.silent(), state -> Watch.factory(Version.current()).create(state));
  }
}
