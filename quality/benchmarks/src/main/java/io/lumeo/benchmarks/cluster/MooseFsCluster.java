package io.lumeo.benchmarks.cluster;

import static java.util.Objects.requireNonNull;

import io.lumeo.benchmarks.BenchmarkSubprocess;
import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/// Debian's MooseFS, as `quality/benchmarks/moosefs/up` runs it, through its mount.
final class MooseFsCluster implements FileClusterUnderTest {
  private final Path script;
  private final Path directory;
  private final Path mount;
  private final Set<Path> made = ConcurrentHashMap.newKeySet();
  private @Nullable BenchmarkSubprocess program;

  MooseFsCluster(Path root, Path directory) {
    this.script = root.resolve("quality/benchmarks/moosefs/up");
    this.directory = directory;
    this.mount = directory.resolve("mount");
  }

  @Override
  public String name() {
    return "MooseFS";
  }

  @Override
  public void start() throws IOException, InterruptedException {
    var command = List.of("unshare", "--net", script.toString(), directory.toString());
    program =
        BenchmarkSubprocess.start(directory.resolve("ready"), directory.resolve("up.log"), command);
  }

  @Override
  public void upload(String path, InputStream body, long sizeBytes) throws IOException {
    var file = mount.resolve(path);
    var parent = requireNonNull(file.getParent());
    if (!made.contains(parent)) {
      made.add(Files.createDirectories(parent));
    }
    try (var channel =
        FileChannel.open(file, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
      body.transferTo(Channels.newOutputStream(channel));
      channel.force(true);
    }
  }

  /// Its `fsync` returns when the chunkservers have the bytes in their page cache.
  @Override
  public void awaitDisks() throws IOException, InterruptedException {
    BenchmarkSubprocess.run("sync", "--file-system", directory.toString());
  }

  @Override
  public InputStream download(String path) throws IOException {
    return Files.newInputStream(mount.resolve(path));
  }

  /// Creates one directory and has the master copy it.
  @Override
  public void fill(String path, int count) throws IOException, InterruptedException {
    var first = Files.createDirectories(mount.resolve(path).resolve("000"));
    for (int number = 0; number < count; number++) {
      Files.createFile(first.resolve("file-%03d".formatted(number)));
    }
    var network = "--net=/proc/%d/ns/net".formatted(requireNonNull(program).pid());
    for (int number = 1; number < count; number++) {
      var copy = first.resolveSibling("%03d".formatted(number));
      BenchmarkSubprocess.run(
          "nsenter", network, "mfsmakesnapshot", first.toString(), copy.toString());
    }
  }

  @Override
  public long list(String path) throws IOException {
    try (var files = Files.find(mount.resolve(path), 2, (_, stat) -> stat.isRegularFile())) {
      return files.count();
    }
  }

  @Override
  public void close() throws IOException {
    if (program != null) {
      program.close();
    }
  }
}
