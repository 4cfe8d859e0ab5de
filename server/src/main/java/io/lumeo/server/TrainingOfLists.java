package io.lumeo.server;

import io.lumeo.agent.watch.Watch;
import io.lumeo.cli.Version;
import io.lumeo.cli.operations.WarmUp;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.Path;

/// The training run for the AOT cache of commands that only list. A process starts with all classes
/// of its cache, so those of changes would cost a list a fifth of its time.
final class TrainingOfLists {
  private static final String UNSERVED = "unserved";

  private static final String[] LISTS = {
    "volume list",
    "volume list --output json",
    "volume list -ocsv", // a form that is left to picocli
    "volume show trained",
    "snapshot list",
    "pool list",
    "pool show",
    "pool status",
    "trash list",
    "plan list",
    "policy list",
    "policy next",
    "audit list",
    "audit list --target trained",
    "snapshot changes trained@latest",
    "config history",
    "config check",
    "config diff",
    "grow explain",
    "forecast"
  };

  private TrainingOfLists() {}

  /// Makes a pool with a policy that no server has open, and the state of an agent. Another JVM
  /// does, so that the classes for that stay out of the cache.
  static void prepare(Path directory) throws IOException {
    try {
      WarmUp.in(directory).agentWithHistory(Watch.factory(Version.current()));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted while an agent was trained");
    }
    Training.runOn(
        directory.resolve(UNSERVED),
        "pool create --data-size 64M",
        "volume create trained 8M",
        "policy add trained --hourly",
        "policy run trained");
  }

  /// Gives the commands.
  ///
  /// @param arguments the directory of a pool that is served, and was prepared
  public static void main(String[] arguments) throws IOException {
    var served = Path.of(arguments[0]);
    Training.runOn(served, LISTS);
    Training.runOn(served, "alerts list");
    Training.runOn(served.resolve(UNSERVED), LISTS);
    Training.runOn(served.resolve(UNSERVED), "retention explain");
    WarmUp.in(served)
        .commands(
            Training.silent(), "host show", "host usage", "volume list", "forecast", "doctor");
    WarmUp.withSystemIn(served)
        .commands(Training.silent(), "volume list", "forecast", "doctor --output json");
    WarmUp.withSystemIn(served.resolve(UNSERVED)).commands(Training.silent(), "doctor");
    WarmUp.in(served)
        .commandsOnState(
            Training.silent(),
            "forecast",
            "grow explain",
            "report",
            "report --html",
            "retention explain");
    // Once by the real entry: a class that the cache lacks is searched for in the archives.
    Main.main(new String[] {"ls", "--dir", served.toString()});
  }
}
