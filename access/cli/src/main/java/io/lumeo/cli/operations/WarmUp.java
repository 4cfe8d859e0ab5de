package io.lumeo.cli.operations;

import io.lumeo.agent.Agent;
import io.lumeo.agent.Monitoring;
import io.lumeo.agent.TimeSource;
import io.lumeo.cli.Console;
import io.lumeo.cli.ExitCode;
import io.lumeo.cli.Lumeo;
import io.lumeo.cli.StopSignal;
import io.lumeo.commands.Command;
import io.lumeo.commands.CommandFailure;
import io.lumeo.commands.CommandResult;
import io.lumeo.commands.Commands;
import io.lumeo.commands.LocalCommands;
import io.lumeo.configuration.ConfigurationHistory;
import io.lumeo.configuration.HostSettings;
import io.lumeo.configuration.SourceText;
import io.lumeo.forecasts.Poll;
import io.lumeo.forecasts.Samples;
import io.lumeo.state.Database;
import io.lumeo.storage.StorageFailure;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// The training run for the AOT caches: a few read-only commands and some polls of the agent,
/// against a host of recorded answers.
public final class WarmUp {
  /// One with the whole inventory, and one that asks only how full things are.
  private static final int POLLS = 2;

  /// The doctor's exit code, as the recorded host is not monitored.
  private static final ExitCode BITES = ExitCode.DAMAGED;

  private static final int HISTORY_HOURS = 30 * 24;

  private final Path folder;
  private final CountDownLatch polls = new CountDownLatch(POLLS);
  private final ProcessEnvironment environment;

  private WarmUp(Path directory, Map<String, String> variables) throws IOException {
    this.folder = Files.createDirectories(directory.resolve("rehearsal"));
    var host = new Answers(recorded(), polls);
    this.environment =
        new ProcessEnvironment(
            name -> Optional.ofNullable(variables.get(name)),
            folder.resolve("none.yaml"),
            folder.resolve("state"),
            new Connections() {
              @Override
              public List<HostSettings> foundSystems() {
                HostSettings.onThisHost(); // to look is part of it; what is found is not rehearsed
                return List.of();
              }

              @Override
              public Commands local(boolean sudo) {
                return host;
              }

              @Override
              public Commands ssh(String destination, boolean sudo) throws StorageFailure.NotFound {
                throw new StorageFailure.NotFound("there is no host but the recorded one");
              }
            },
            TimeSource.system(),
            RandomGenerator.getDefault());
  }

  /// Begins one.
  ///
  /// @param directory of whom it may leave what it likes in a folder of its own; it is there
  public static WarmUp in(Path directory) throws IOException {
    return new WarmUp(directory, Map.of());
  }

  /// Begins one whose commands find the pool or cluster in `directory` beside the recorded host.
  public static WarmUp withSystemIn(Path directory) throws IOException {
    return new WarmUp(directory, Map.of("LUMEO_DIR", directory.toString()));
  }

  /// Begins one whose commands have these environment variables.
  public static WarmUp with(Map<String, String> variables, Path directory) throws IOException {
    return new WarmUp(directory, variables);
  }

  /// Gives commands about the recorded host.
  public void commands(Console console, String... commands) throws IOException {
    for (var command : commands) {
      run(console, Stream.of(command.split(" ")));
    }
  }

  private void run(Console console, Stream<String> command) throws IOException {
    var entries =
        AllCommands.entries(
            environment,
            console,
            StopSignal.NEVER,
            _ -> {
              throw new IllegalStateException("none of these commands is an agent");
            });
    var words = command.toArray(String[]::new);
    var exit = Lumeo.run(console, entries, words);
    if (exit != ExitCode.OK.code() && exit != BITES.code()) {
      throw new IOException(String.join(" ", words) + " ended with " + exit);
    }
  }

  /// Gives commands about what [#agent] has left in this directory, perhaps in another process.
  public void commandsOnState(Console console, String... commands) throws IOException {
    var file = folder.resolve("lumeo.yaml").toString();
    for (var command : commands) {
      run(console, Stream.concat(Stream.of(command.split(" ")), Stream.of("--config", file)));
    }
  }

  /// Runs an agent for two polls.
  public void agent(Monitoring.Factory monitoring) throws IOException, InterruptedException {
    var file = Files.writeString(folder.resolve("lumeo.yaml"), configuration(folder));
    try (var agent = Agent.open(file, new ConfiguredHosts(environment).agentParts(monitoring))) {
      var stopper =
          Thread.ofVirtual()
              .start(() -> {
                try {
                  polls.await();
                } catch (InterruptedException e) {
                  Thread.currentThread().interrupt();
                }
                agent.stop();
              });
      agent.run();
      stopper.join();
    }
  }

  /// Runs an agent, and gives its state a past: samples of a month, and a change of the policies.
  /// Without them no trend would be fitted.
  public void agentWithHistory(Monitoring.Factory monitoring)
      throws IOException, InterruptedException {
    agent(monitoring);
    try (var database = Database.open(folder.resolve("state/state.db"))) {
      var samples = Samples.open(database);
      var keys = samples.keys("rehearsal");
      var now = environment.time().instant();
      var polls = new ArrayList<Poll>();
      for (int hour = 0; hour < HISTORY_HOURS; hour += 3) {
        double value = 1e6 + 1e3 * (hour + hour % 7);
        polls.add(
            new Poll(
                now.minus(Duration.ofHours(HISTORY_HOURS - hour)),
                keys.stream().collect(Collectors.toMap(key -> key, _ -> value))));
      }
      samples.addAll(polls);
      samples.flush();
      samples.rollUp(now);
      var changed =
          configuration(folder)
              + "policies: [{id: all, volumes: [{name: '*'}], schedule: '@daily', retention: {last: 7}}]\n";
      Files.writeString(folder.resolve("lumeo.yaml"), changed);
      ConfigurationHistory.open(database, environment.time())
          .record(List.of(new SourceText("lumeo.yaml", changed)), "training", "to have a past");
    }
  }

  private static String configuration(Path folder) {
    return """
    state: %1$s/state
    audit:
      file: %1$s/audit.jsonl
    metrics:
      port: 0
    hosts:
      - name: rehearsal
        kind: lvm
    monitors:
      pollInterval: 1s
    growth:
      - name: pools
        pool: "*/*"
        threshold: 80%%
        step: 20%%
    """
        .formatted(folder);
  }

  private static Map<String, String> recorded() throws IOException {
    try (var stream = WarmUp.class.getResourceAsStream("rehearsal.txt")) {
      if (stream == null) {
        throw new IOException("the recorded host is missing");
      }
      var answers = new LinkedHashMap<String, String>();
      var text = new String(stream.readAllBytes(), StandardCharsets.UTF_8);
      for (var entry : text.split("(?m)^\\$ ", -1)) {
        int end = entry.indexOf('\n');
        if (end > 0) {
          answers.put(entry.substring(0, end), entry.substring(end + 1));
        }
      }
      return answers;
    }
  }

  /// A host that says what was recorded, by a real process: to start one is part of it.
  ///
  /// @param recorded by how a command begins
  /// @param polls counts down when how full things are is asked
  private record Answers(Map<String, String> recorded, CountDownLatch polls) implements Commands {
    @Override
    public String host() {
      return "this host";
    }

    @Override
    public CommandResult run(Command command) throws CommandFailure, InterruptedException {
      var line = String.join(" ", command.arguments()).replace("\t", "\\t");
      if (line.startsWith("dmsetup status")) {
        polls.countDown();
      }
      var answer =
          recorded.entrySet().stream()
              .filter(entry -> line.startsWith(entry.getKey()))
              .map(Map.Entry::getValue)
              .findFirst()
              .orElse("");
      return LocalCommands.direct().run(Command.of("cat").reading(answer));
    }
  }
}
