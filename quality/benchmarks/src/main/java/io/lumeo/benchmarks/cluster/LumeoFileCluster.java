package io.lumeo.benchmarks.cluster;

import static java.util.Objects.requireNonNull;

import io.lumeo.benchmarks.BenchmarkProgressLog;
import io.lumeo.cluster.files.ClusterFileStore;
import io.lumeo.cluster.protocol.ClusterFileRequest;
import io.lumeo.cluster.protocol.files.ClusterFileChange;
import io.lumeo.cluster.protocol.files.FileListingQuery;
import io.lumeo.cluster.protocol.files.FilePrecondition;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/// The file storage of `lumeo cluster up`, accessed with the client that `lumeo client` and the
/// gateways use.
final class LumeoFileCluster implements FileClusterUnderTest {
  private static final ClusterFileChange.UploadContent EMPTY =
      new ClusterFileChange.UploadContent(0, 0, null, "d41d8cd98f00b204e9800998ecf8427e");

  // Long, because the fill saturates the masters, and an election must not end it.
  private static final Duration FILL_ATTEMPT_TIMEOUT = Duration.ofSeconds(20);
  private static final Duration FILL_TIMEOUT = Duration.ofMinutes(3);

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

  /// Fills all subdirectories concurrently, so that the masters commit large batches.
  @Override
  public void fill(String directory, int count) throws IOException, InterruptedException {
    long began = System.nanoTime();
    var fillers =
        IntStream.range(0, count)
            .mapToObj(number -> filler("%s/%03d".formatted(directory, number), count))
            .toList();
    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      for (var filler : threads.invokeAll(fillers)) {
        filler.get();
      }
    } catch (ExecutionException e) {
      throw new IOException("cannot create the files", e.getCause());
    }
    BenchmarkProgressLog.print(
        "%s created %,d files in %.0f s"
            .formatted(name(), count * count, (System.nanoTime() - began) / 1e9));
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

  /// Sends only the metadata change of each upload, because an empty file has no data.
  private Callable<Integer> filler(String directory, int count) {
    return () -> {
      for (int number = 0; number < count; number++) {
        var path = "%s/file-%03d".formatted(directory, number);
        var put = new ClusterFileChange.Put(path, EMPTY, new TreeMap<>(), FilePrecondition.NONE);
        long id = ThreadLocalRandom.current().nextLong(1, Long.MAX_VALUE);
        cluster
            .admin()
            .call(new ClusterFileRequest.ApplyChange(id, put), FILL_ATTEMPT_TIMEOUT, FILL_TIMEOUT);
      }
      return count;
    };
  }

  private ClusterFileStore files() {
    return requireNonNull(files);
  }
}
