package io.lumeo.benchmarks.s3;

import static java.util.Objects.requireNonNull;

import io.lumeo.benchmarks.BenchmarkSubprocess;
import io.lumeo.benchmarks.BenchmarkThreads;
import io.lumeo.benchmarks.measurement.BenchmarkSample;
import io.lumeo.benchmarks.measurement.BenchmarkSample.Work;
import io.lumeo.benchmarks.measurement.ClusterBenchmarkTarget;
import io.lumeo.benchmarks.s3.S3ClusterUnderTest.Endpoint;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/// Runs the S3 measurements, identically for every cluster.
final class S3WorkloadRunner implements ClusterBenchmarkTarget<S3BenchmarkCase> {
  /// The objects that are downloaded and listed.
  private record ObjectSet(String prefix, int count, int sizeBytes) {}

  private interface Request {
    void send(S3BenchmarkClient client) throws IOException;
  }

  private static final int LARGE_MIB = 16;
  private static final ObjectSet SMALL = new ObjectSet("small/", 3000, 4096);
  private static final ObjectSet LARGE = new ObjectSet("large/", 8, LARGE_MIB << 20);
  private static final Duration ROUND = Duration.ofSeconds(2);

  private final S3ClusterUnderTest cluster;
  private final Path sources;
  private final byte[] noise = new byte[2 * LARGE.sizeBytes()];
  private final Set<ObjectSet> stored = new HashSet<>();
  private final AtomicInteger uploads = new AtomicInteger();
  private @Nullable Endpoint endpoint;

  /// @param root the repository, whose sources rclone uploads
  S3WorkloadRunner(Path root, S3ClusterUnderTest cluster) {
    this.sources = root.resolve("cluster");
    this.cluster = cluster;
    ThreadLocalRandom.current().nextBytes(noise);
  }

  @Override
  public String name() {
    return cluster.name();
  }

  @Override
  public void prepare(S3BenchmarkCase row) throws IOException, InterruptedException {
    var _ = start();
    switch (row) {
      case GET_1, GET_16, LIST -> store(SMALL, 16);
      case GET_LARGE -> store(LARGE, 2);
      case PUT_FIRST_MINUTE, PUT_1, PUT_16, PUT_LARGE, RCLONE_SYNC -> {}
    }
  }

  @Override
  public BenchmarkSample measure(S3BenchmarkCase row) throws IOException, InterruptedException {
    return switch (row) {
      case PUT_FIRST_MINUTE -> round(Duration.ofMinutes(1), 16, 1, client -> putNew(client, SMALL));
      case PUT_1 -> round(1, 1, client -> putNew(client, SMALL));
      case PUT_16 -> round(16, 1, client -> putNew(client, SMALL));
      case PUT_LARGE -> putLarge(ROUND, 2);
      case GET_1 -> round(1, 1, client -> getRandom(client, SMALL));
      case GET_16 -> round(16, 1, client -> getRandom(client, SMALL));
      case GET_LARGE -> round(2, LARGE_MIB, client -> getRandom(client, LARGE));
      case LIST -> round(1, SMALL.count(), this::list);
      case RCLONE_SYNC -> BenchmarkSample.of(cluster.pids(), this::syncSources);
    };
  }

  @Override
  public void close() throws IOException {
    cluster.close();
  }

  /// Starts the cluster and creates the bucket, unless that is done already.
  Endpoint start() throws IOException, InterruptedException {
    if (endpoint == null) {
      endpoint = cluster.start();
      try (var client = new S3BenchmarkClient(endpoint)) {
        client.createBucket();
        putNew(client, SMALL); // SeaweedFS allocates its volumes now, and fails concurrent uploads
      }
    }
    return requireNonNull(endpoint);
  }

  /// Uploads objects of 16 MiB. The uploads that begin within the duration count until they end.
  BenchmarkSample putLarge(Duration duration, int clients)
      throws IOException, InterruptedException {
    return round(duration, clients, LARGE_MIB, client -> putNew(client, LARGE));
  }

  /// Uploads objects of 16 MiB with two clients while the condition holds, and returns the MiB.
  long putLargeWhile(BooleanSupplier again) throws IOException, InterruptedException {
    return LARGE_MIB * repeat(2, again, client -> putNew(client, LARGE));
  }

  /// Uploads objects of 4 KiB with 16 clients. They replace earlier ones with the same prefix.
  void putSmall(String prefix, int count) throws IOException, InterruptedException {
    upload(new ObjectSet(prefix, count, SMALL.sizeBytes()), 16);
  }

  int countKeys(String prefix) throws IOException {
    try (var client = new S3BenchmarkClient(requireNonNull(endpoint))) {
      return client.list(prefix);
    }
  }

  /// Uploads to an empty prefix, with rclone's defaults: four transfers, each followed by a `HEAD`.
  private Work syncSources() throws IOException, InterruptedException {
    var server = requireNonNull(endpoint);
    var prefix = "sync-%d/".formatted(uploads.getAndIncrement());
    long began = System.nanoTime();
    BenchmarkSubprocess.run(
        server.rclone(
            "sync",
            "--exclude=target/**",
            sources.toString(),
            ":s3:" + S3BenchmarkClient.BUCKET + "/" + prefix));
    double seconds = (System.nanoTime() - began) / 1e9;
    return new Work(countKeys(prefix), seconds);
  }

  private void store(ObjectSet set, int clients) throws IOException, InterruptedException {
    if (stored.add(set)) {
      upload(set, clients);
    }
  }

  private void upload(ObjectSet set, int clients) throws IOException, InterruptedException {
    var left = new AtomicInteger(set.count());
    var next = new AtomicInteger();
    repeat(
        clients,
        () -> left.getAndDecrement() > 0,
        client -> {
          int number = next.getAndIncrement();
          client.put(set.prefix() + number, content(set, number));
        });
  }

  private void putNew(S3BenchmarkClient client, ObjectSet like) throws IOException {
    int number = uploads.getAndIncrement();
    client.put("new/" + number, content(like, number));
  }

  private void getRandom(S3BenchmarkClient client, ObjectSet set) throws IOException {
    int number = ThreadLocalRandom.current().nextInt(set.count());
    client.get(set.prefix() + number, content(set, number));
  }

  private void list(S3BenchmarkClient client) throws IOException {
    int count = client.list(SMALL.prefix());
    if (count != SMALL.count()) {
      throw new IOException("%s lists %d of %d keys".formatted(name(), count, SMALL.count()));
    }
  }

  /// Returns incompressible content that differs from object to object.
  private ByteBuffer content(ObjectSet set, int number) {
    return ByteBuffer.wrap(noise, number, set.sizeBytes());
  }

  /// @param units the operations, keys or MiB that one request counts for
  private BenchmarkSample round(int clients, double units, Request request)
      throws IOException, InterruptedException {
    return round(ROUND, clients, units, request);
  }

  private BenchmarkSample round(Duration duration, int clients, double units, Request request)
      throws IOException, InterruptedException {
    return BenchmarkSample.of(
        cluster.pids(),
        () -> {
          long began = System.nanoTime();
          long count =
              repeat(clients, () -> System.nanoTime() - began < duration.toNanos(), request);
          return new Work(count * units, (System.nanoTime() - began) / 1e9);
        });
  }

  /// Opens new connections, because a server may close idle ones between rounds.
  private long repeat(int clients, BooleanSupplier again, Request request)
      throws IOException, InterruptedException {
    var idle = new ConcurrentLinkedQueue<S3BenchmarkClient>();
    try {
      for (int number = 0; number < clients; number++) {
        idle.add(new S3BenchmarkClient(requireNonNull(endpoint)));
      }
      return BenchmarkThreads.repeat(
          clients,
          again,
          () -> {
            var client = idle.remove();
            request.send(client);
            idle.add(client);
          });
    } finally {
      for (var client : idle) {
        client.close();
      }
    }
  }
}
