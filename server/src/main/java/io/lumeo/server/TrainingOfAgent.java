package io.lumeo.server;

import io.lumeo.agent.watch.Watch;
import io.lumeo.cli.StopSignal;
import io.lumeo.cli.Version;
import io.lumeo.cli.operations.ProcessEnvironment;
import io.lumeo.cli.operations.WarmUp;
import java.io.IOException;
import java.nio.file.Path;

/// The training run for the agent's AOT cache. An agent runs for weeks beside the host's real work,
/// and the server's unused classes would take a quarter of its memory.
final class TrainingOfAgent {
  private TrainingOfAgent() {}

  /// Runs an agent.
  ///
  /// @param arguments a directory in which it may leave what it likes
  public static void main(String[] arguments) throws IOException, InterruptedException {
    Training.run(
        Main.entries(ProcessEnvironment.real(), Training.silent(), StopSignal.NEVER),
        "agent",
        "--help");
    WarmUp.in(Path.of(arguments[0])).agent(Watch.factory(Version.current()));
  }
}
