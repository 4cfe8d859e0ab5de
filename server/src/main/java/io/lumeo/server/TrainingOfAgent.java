package io.lumeo.server;

import io.lumeo.agent.watch.Watch;
import io.lumeo.cli.StopSignal;
import io.lumeo.cli.Version;
import io.lumeo.cli.operations.ProcessEnvironment;
import io.lumeo.cli.operations.WarmUp;
import java.io.IOException;
import java.nio.file.Path;

/// What the JVM watches when the AOT cache of agents is made. An agent runs beside what the host is
/// there for, and for weeks: the classes of a server that are no use to it would take a quarter of
/// its memory.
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
