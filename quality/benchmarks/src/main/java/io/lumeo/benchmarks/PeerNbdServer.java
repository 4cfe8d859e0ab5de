package io.lumeo.benchmarks;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// A peer that serves one image file per process: qemu-nbd or nbdkit.
final class PeerNbdServer implements BenchmarkTarget {
  private final String name;
  private final Path directory;
  private final String format;
  private final boolean nbdkit;
  private @Nullable BenchmarkSubprocess program;
  private boolean mapped;

  private PeerNbdServer(String name, Path directory, String format, boolean nbdkit)
      throws IOException {
    this.name = name;
    this.directory = Files.createDirectories(directory);
    this.format = format;
    this.nbdkit = nbdkit;
  }

  static PeerNbdServer qemuRaw(Path directory) throws IOException {
    return new PeerNbdServer("qemu-nbd raw", directory.resolve("qemu-raw"), "raw", false);
  }

  static PeerNbdServer qemuQcow2(Path directory) throws IOException {
    return new PeerNbdServer("qemu-nbd qcow2", directory.resolve("qemu-qcow2"), "qcow2", false);
  }

  static PeerNbdServer nbdkitFile(Path directory) throws IOException {
    return new PeerNbdServer("nbdkit file", directory.resolve("nbdkit"), "raw", true);
  }

  @Override
  public String name() {
    return name;
  }

  @Override
  public String serve(NbdWorkload.InitialState ground, long sizeBytes)
      throws IOException, InterruptedException {
    if (mapped && ground == NbdWorkload.InitialState.MAPPED) {
      return uri();
    }
    close();
    create(sizeBytes);
    if (ground != NbdWorkload.InitialState.EMPTY) {
      start();
      VolumeFiller.all(uri(), sizeBytes);
    }
    if (ground == NbdWorkload.InitialState.SNAPSHOTTED) {
      close();
      BenchmarkSubprocess.run("qemu-img", "snapshot", "-c", "before", image().toString());
    }
    if (program == null) {
      start();
    }
    mapped = ground == NbdWorkload.InitialState.MAPPED;
    return uri();
  }

  private void create(long sizeBytes) throws IOException, InterruptedException {
    Files.deleteIfExists(image());
    BenchmarkSubprocess.run(
        "qemu-img", "create", "-q", "-f", format, image().toString(), Long.toString(sizeBytes));
  }

  private void start() throws IOException, InterruptedException {
    Files.deleteIfExists(socket());
    var command =
        nbdkit
            ? List.of("nbdkit", "-f", "-U", socket().toString(), "file", image().toString())
            : List.of(
                "qemu-nbd",
                "-t",
                "-e",
                "32",
                "-f",
                format,
                "-k",
                socket().toString(),
                image().toString());
    program = BenchmarkSubprocess.start(socket(), directory.resolve("log"), command);
  }

  private Path image() {
    return directory.resolve("image");
  }

  private Path socket() {
    return directory.resolve("socket");
  }

  private String uri() {
    return "nbd+unix:///?socket=" + socket();
  }

  @Override
  public void close() throws IOException {
    if (program != null) {
      program.close();
      program = null;
    }
    mapped = false;
  }
}
