package io.lumeo.benchmarks.s3;

import static java.util.Objects.requireNonNull;

import io.lumeo.benchmarks.BenchmarkSubprocess;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/// MinIO or SeaweedFS, as `quality/benchmarks/s3/up` runs them.
final class PeerS3Cluster implements S3ClusterUnderTest {
  /// The address that `quality/benchmarks/s3/own-network` adds.
  private static final String ADDRESS = "198.51.100.1";

  private final Path script;
  private final Path directory;
  private final String name;
  private final int port;
  private @Nullable BenchmarkSubprocess program;

  /// @param port the S3 port; the peer also uses the ten ports after it
  PeerS3Cluster(Path root, Path directory, String name, int port) {
    this.script = root.resolve("quality/benchmarks/s3/up");
    this.directory = directory;
    this.name = name;
    this.port = port;
  }

  @Override
  public String name() {
    return name;
  }

  @Override
  public Endpoint start() throws IOException, InterruptedException {
    var url = URI.create("http://%s:%d".formatted(ADDRESS, port));
    var endpoint = new Endpoint(url, "benchmark", UUID.randomUUID().toString());
    var command =
        List.of(
            script.toString(),
            name.toLowerCase(Locale.ROOT),
            directory.toString(),
            ADDRESS,
            Integer.toString(port),
            endpoint.keyId(),
            endpoint.secret());
    program =
        BenchmarkSubprocess.start(directory.resolve("ready"), directory.resolve("up.log"), command);
    return endpoint;
  }

  @Override
  public List<Long> pids() {
    var shell = ProcessHandle.of(requireNonNull(program).pid()).orElseThrow();
    return shell.descendants().map(ProcessHandle::pid).toList();
  }

  @Override
  public void close() throws IOException {
    if (program != null) {
      program.close();
    }
  }
}
