package io.lumeo.benchmarks.cluster;

import static java.util.Objects.requireNonNull;

import io.lumeo.benchmarks.BenchmarkProgressLog;
import io.lumeo.benchmarks.BenchmarkThreads;
import io.lumeo.cluster.files.ClusterFileStore;
import io.lumeo.cluster.protocol.files.FileListingQuery;
import io.lumeo.cluster.protocol.files.FilePrecondition;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/// The file storage of `lumeo cluster up`, accessed with the client that `lumeo client` and the
/// gateways use.
final class LumeoFileCluster implements FileClusterUnderTest {
  /// Enough concurrency for the masters to flush their logs in large batches.
  private static final int FILLERS = 256;

  private final LumeoBenchmarkCluster cluster;
  private @Nullable ClusterFileStore files;

  LumeoFileCluster(Path root, Path directory) {
    cluster = new LumeoBenchmarkCluster(root, directory);
  }

  @Override
  public String name() {
    return cluster.name();
  }

  @Override
  public void start() throws IOException, InterruptedException {
    cluster.start();
    files = ClusterFileStore.open(cluster.admin());
  }

  @Override
  public void upload(String path, InputStream body, long sizeBytes) throws IOException {
    files().put(path, body, sizeBytes, Map.of(), new FilePrecondition.None());
  }

  /// Uploads are already durable when they return.
  @Override
  public void awaitDisks() {}

  @Override
  public InputStream download(String path) throws IOException {
    var file = files().head(path).orElseThrow(() -> new NoSuchFileException(path));
    return files().read(file, 0, file.sizeBytes());
  }

  @Override
  public void fill(String directory, int count) throws IOException, InterruptedException {
    var left = new AtomicInteger(count * count);
    var next = new AtomicInteger();
    BenchmarkThreads.repeat(
        FILLERS,
        () -> left.getAndDecrement() > 0,
        () -> {
          int number = next.getAndIncrement();
          if (number % (count * count / 10) == 0) {
            BenchmarkProgressLog.print("%s has %,d files".formatted(name(), number));
          }
          var path = "%s/%03d/file-%03d".formatted(directory, number / count, number % count);
          upload(path, InputStream.nullInputStream(), 0);
        });
  }

  @Override
  public long list(String directory) throws IOException {
    long count = 0;
    for (var query = FileListingQuery.of(FileListingQuery.Scope.CURRENT, directory + "/", "");
        query != null; ) {
      var page = files().list(query);
      count += page.files().size();
      query = page.next();
    }
    return count;
  }

  @Override
  public void close() throws IOException {
    if (files != null) {
      files.close();
    }
    cluster.close();
  }

  private ClusterFileStore files() {
    return requireNonNull(files);
  }
}
