package io.lumeo.server;

import io.lumeo.agent.watch.Watch;
import io.lumeo.block.StorageException;
import io.lumeo.cli.Console;
import io.lumeo.cli.Entry;
import io.lumeo.cli.Lumeo;
import io.lumeo.cli.StopSignal;
import io.lumeo.cli.Version;
import io.lumeo.cli.operations.ProcessEnvironment;
import io.lumeo.cli.operations.WarmUp;
import io.lumeo.nbd.NbdClient;
import io.lumeo.rest.client.RunningServer;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.InterruptedIOException;
import java.io.PrintWriter;
import java.io.Reader;
import java.io.UncheckedIOException;
import java.io.Writer;
import java.lang.foreign.MemorySegment;
import java.net.URI;
import java.net.URLConnection;
import java.net.UnixDomainSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/// What the JVM watches when the AOT cache of servers is made: `lumeo up` and `lumeo serve` with
/// [commands][TrainingOfCommands], a browser and an NBD client as visitors, and the agent. Run once
/// after a build.
final class Training {
  /// What a browser asks for first, and Prometheus.
  private static final List<String> PAGES =
      List.of(
          "/",
          "/health/ready",
          "/metrics",
          "/api/v1/systems/_own/pools",
          "/api/v1/systems/_own/volumes",
          "/api/v1/systems",
          "/api/v1/alerts");

  private final Path directory;
  private final List<String> commands;

  private Training(Path directory, List<String> commands) {
    this.directory = directory;
    this.commands = commands;
  }

  /// Runs servers and has them visited.
  ///
  /// @param arguments an empty directory of its own, and the command lines by which other JVMs
  ///   train the commands and, after `--then`, the lists
  public static void main(String[] arguments) throws IOException, InterruptedException {
    var words = List.of(arguments);
    new Training(Path.of(words.getFirst()), words.subList(1, words.size())).run();
  }

  private void run() throws IOException, InterruptedException {
    run(this::useAll, "up", directory.toString(), "--rest", "0");
    run(this::browse, "serve", "--config", configuration().toString());
    WarmUp.in(directory).agent(Watch.factory(Version.current()));
    TrainingOfMetadata.prepare(directory);
  }

  /// What `lumeo up` wrote, with doors.
  private Path configuration() throws IOException {
    var written = Files.readString(directory.resolve(OwnConfiguration.NAME));
    return Files.writeString(
        directory.resolve("serve.yaml"),
        written + "server: {listen: '127.0.0.1:0', pool: {folder: '%s'}}\n".formatted(directory));
  }

  private void useAll() throws IOException {
    var stream = ask("/api/v1/events").getInputStream();
    try (var lines = new BufferedReader(new InputStreamReader(stream, StandardCharsets.UTF_8))) {
      int then = commands.indexOf("--then");
      inAnotherJvm(commands.subList(0, then), directory);
      TrainingOfLists.prepare(directory);
      inAnotherJvm(commands.subList(then + 1, commands.size()), directory);
      for (var line = ""; !"event: audit".equals(line); line = lines.readLine()) {
        if (line == null) {
          throw new IOException("the events ended before the new volume was recorded");
        }
      }
    }
    write();
    browse();
  }

  /// Runs a training that has a cache of its own.
  static void inAnotherJvm(List<String> command, Path directory) throws IOException {
    var line = new ArrayList<>(command);
    line.add(directory.toString());
    var process = new ProcessBuilder(line).inheritIO().start();
    try {
      if (process.waitFor() != 0) {
        throw new IOException("the training of the commands ended with " + process.exitValue());
      }
    } catch (InterruptedException e) {
      process.destroy();
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted while the commands were trained");
    }
  }

  private void write() throws IOException {
    var socket = UnixDomainSocketAddress.of(directory.resolve(RunningServer.SOCKET));
    try (var client = NbdClient.connect(socket, "trained")) {
      var bytes = MemorySegment.ofArray(new byte[4096]);
      client.write(0, bytes);
      client.flush();
      client.read(0, bytes);
    }
  }

  private void browse() throws IOException {
    for (var page : PAGES) {
      try (var body = ask(page).getInputStream()) {
        body.readAllBytes();
      }
    }
  }

  private URLConnection ask(String path) throws IOException {
    var server =
        RunningServer.find(directory)
            .orElseThrow(() -> new StorageException.NotFound("no server runs in " + directory));
    var address = "http://%s:%d%s".formatted(server.restHost(), server.restPort(), path);
    var connection = URI.create(address).toURL().openConnection();
    var token = Files.readString(directory.resolve("token")).strip();
    connection.setRequestProperty("Authorization", "Bearer " + token);
    return connection;
  }

  /// @param visit what happens while a server runs, which ends after it
  private static void run(Visit visit, String... words) throws IOException {
    run(Main.entries(ProcessEnvironment.real(), silent(), visit), words);
  }

  /// Gives commands about the pool of a folder.
  static void runOn(Path pool, String... commands) throws IOException {
    var entries = Main.entries(ProcessEnvironment.real(), silent(), StopSignal.NEVER);
    for (var command : commands) {
      var words = Stream.concat(Stream.of(command.split(" ")), Stream.of("--dir", pool.toString()));
      run(entries, words.toArray(String[]::new));
    }
  }

  /// Does what the words say, as `lumeo` does, without a word.
  static void run(List<Entry> entries, String... words) throws IOException {
    var exitCode = Lumeo.run(silent(), entries, words);
    if (exitCode != 0) {
      throw new IOException(String.join(" ", words) + " ended with " + exitCode);
    }
  }

  static Console silent() {
    return printingTo(new PrintWriter(Writer.nullWriter()));
  }

  static Console printingTo(PrintWriter out) {
    return new Console(
        new BufferedReader(Reader.nullReader()),
        out,
        new PrintWriter(System.err, true, StandardCharsets.UTF_8),
        () -> false,
        "lumeo");
  }

  /// A client that runs once the server is ready; then it stops.
  private interface Visit extends StopSignal {
    void make() throws IOException;

    @Override
    default void arm() {}

    @Override
    default boolean isAsked() {
      return false;
    }

    @Override
    default void await() {
      try {
        make();
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }
}
