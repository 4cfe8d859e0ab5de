package io.lumeo.benchmarks;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// `lumeo up`, as a user starts it, with its defaults.
final class LumeoUpTarget implements BenchmarkTarget {
  private final Path command;
  private final Path directory;
  private final BenchmarkSubprocess program;
  private @Nullable String mapped;
  private @Nullable String spent;
  private int made;

  private LumeoUpTarget(Path command, Path directory, BenchmarkSubprocess program) {
    this.command = command;
    this.directory = directory;
    this.program = program;
  }

  /// Serves the pool in `directory`, creating it if necessary.
  static LumeoUpTarget start(Path command, Path directory, String... options)
      throws IOException, InterruptedException {
    Files.createDirectories(directory);
    var program =
        BenchmarkSubprocess.start(
            directory.resolve("server.json"),
            directory.resolveSibling(directory.getFileName() + ".log"),
            Stream.concat(
                    Stream.of(command.toString(), "up", directory.toString(), "--rest", "0"),
                    Stream.of(options))
                .toList());
    return new LumeoUpTarget(command, directory, program);
  }

  @Override
  public String name() {
    return "lumeo";
  }

  @Override
  public String serve(NbdWorkload.InitialState ground, long sizeBytes)
      throws IOException, InterruptedException {
    if (ground == NbdWorkload.InitialState.MAPPED && mapped != null) {
      return uri(mapped);
    }
    retire();
    var volume = "volume-" + made++;
    lumeo("volume", "create", volume, Long.toString(sizeBytes));
    if (ground != NbdWorkload.InitialState.EMPTY) {
      VolumeFiller.all(uri(volume), sizeBytes);
    }
    switch (ground) {
      case MAPPED -> mapped = volume;
      case EMPTY -> spent = volume;
      case SNAPSHOTTED -> {
        spent = volume;
        lumeo("snapshot", "create", volume, before(volume));
      }
    }
    return uri(volume);
  }

  /// Frees the space of the volume written in the last round.
  private void retire() throws IOException, InterruptedException {
    if (spent == null) {
      return;
    }
    var snapshots = lumeo("snapshot", "list", spent, "--output=json");
    if (snapshots.contains(before(spent))) {
      lumeo("snapshot", "delete", before(spent), "--now", "--yes");
    }
    lumeo("volume", "delete", spent, "--now", "--yes");
    spent = null;
  }

  private static String before(String volume) {
    return volume + "-before";
  }

  String lumeo(String... arguments) throws IOException, InterruptedException {
    var commandLine = new String[arguments.length + 2];
    commandLine[0] = command.toString();
    System.arraycopy(arguments, 0, commandLine, 1, arguments.length);
    commandLine[commandLine.length - 1] = "--dir=" + directory;
    return BenchmarkSubprocess.run(commandLine);
  }

  String uri(String volume) {
    return "nbd+unix:///%s?socket=%s".formatted(volume, directory.resolve("nbd.sock"));
  }

  long pid() {
    return program.pid();
  }

  /// Returns a client for the REST API.
  BenchmarkRestClient api() throws IOException {
    return BenchmarkRestClient.of(directory);
  }

  /// Lets the server run for the given time.
  void runFor(Duration span) throws IOException, InterruptedException {
    program.runFor(span);
  }

  @Override
  public void close() throws IOException {
    program.close();
  }
}
