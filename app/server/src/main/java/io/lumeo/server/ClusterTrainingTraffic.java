package io.lumeo.server;

import io.lumeo.cluster.node.ClusterAdminDirectory;
import io.lumeo.cluster.node.InProcessCluster;
import io.lumeo.cluster.node.LocalCluster;
import io.lumeo.nbd.client.NbdClient;
import io.lumeo.service.StopSignal;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.net.URI;
import java.net.UnixDomainSocketAddress;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.stream.IntStream;

/// The NBD and S3 requests of the [AotTrainingRun], from which the cache gets the classes and the
/// method profiles of the data path.
final class ClusterTrainingTraffic {
  private static final String VOLUME = "traffic";
  private static final int DEPTH = 4;
  private static final int SMALL_BYTES = 4096;
  private static final int STREAM_ROUNDS = 4;
  private static final int SMALL_REQUESTS = 250;
  private static final int REQUESTS_PER_FLUSH = 10;
  private static final int SMALL_OBJECTS = 10;

  private final InProcessCluster cluster;
  private final int largeBytes;

  /// The part of the volume that each of the concurrent requesters owns.
  private final long regionBytes;

  /// @param largeBytes the size of a stream's requests, a multiple of 4 KiB; the cluster stores
  ///   about 125 times as much
  ClusterTrainingTraffic(InProcessCluster cluster, int largeBytes) {
    this.cluster = cluster;
    this.largeBytes = largeBytes;
    regionBytes = 4L * largeBytes;
  }

  /// Starts a new cluster with S3, and with three masters, because a single one never uses Raft's
  /// transport.
  static InProcessCluster startCluster(Path directory) throws IOException {
    var topology = new LocalCluster.ClusterTopology(3, 3, 1, LocalCluster.randomLoopback());
    return InProcessCluster.start(
        LocalCluster.create(new ClusterAdminDirectory(directory), topology).withS3());
  }

  /// Sends the requests.
  ///
  /// @throws IOException if one fails, or returns other data than was written
  void run() throws IOException {
    useVolume();
    useBucket();
  }

  private void useVolume() throws IOException {
    command("volume", "create", VOLUME, "1G");
    try (var volume = NbdClient.connect(UnixDomainSocketAddress.of(cluster.nbdSocket(1)), VOLUME)) {
      concurrently(number -> stream(volume, number));
      command("snapshot", "create", VOLUME, "streamed");
      concurrently(number -> accessRandomly(volume, number));
    }
  }

  private void stream(NbdClient volume, int number) throws IOException {
    var written = randomBytes(largeBytes);
    var read = new byte[largeBytes];
    long start = number * regionBytes;
    for (int round = 0; round < STREAM_ROUNDS; round++) {
      for (long offset = start; offset < start + regionBytes; offset += largeBytes) {
        volume.write(offset, MemorySegment.ofArray(written));
      }
      volume.flush();
      for (long offset = start; offset < start + regionBytes; offset += largeBytes) {
        volume.read(offset, MemorySegment.ofArray(read));
        requireEqual(written, read);
      }
    }
  }

  private void accessRandomly(NbdClient volume, int number) throws IOException {
    var random = new SplittableRandom(number);
    var written = randomBytes(SMALL_BYTES);
    var read = new byte[SMALL_BYTES];
    for (int request = 1; request <= SMALL_REQUESTS; request++) {
      long offset = number * regionBytes + random.nextLong(regionBytes / SMALL_BYTES) * SMALL_BYTES;
      volume.write(offset, MemorySegment.ofArray(written));
      if (request % REQUESTS_PER_FLUSH == 0) {
        volume.flush();
      }
      volume.read(offset, MemorySegment.ofArray(read));
      requireEqual(written, read);
    }
  }

  private void useBucket() throws IOException {
    var key =
        CommandTrainingRun.output("access-key", "create", "training", directoryOption())
            .lines()
            .map(line -> line.substring(line.indexOf('=') + 1))
            .toList();
    var s3 =
        new TrainingS3Client(
            URI.create(cluster.layout().s3Urls().getFirst()), key.getFirst(), key.getLast());
    s3.put("/training", new byte[0]);
    putAndGet(s3, "/training/large", 9 * largeBytes);
    concurrently(number -> {
      for (int object = 0; object < SMALL_OBJECTS; object++) {
        putAndGet(s3, "/training/" + number + "/" + object, SMALL_BYTES);
      }
    });
  }

  private static void putAndGet(TrainingS3Client s3, String path, int sizeBytes)
      throws IOException {
    var written = randomBytes(sizeBytes);
    s3.put(path, written);
    requireEqual(written, s3.get(path));
  }

  private void command(String... arguments) {
    var all = Arrays.copyOf(arguments, arguments.length + 1);
    all[arguments.length] = directoryOption();
    CommandTrainingRun.run(StopSignal.NEVER, all);
  }

  private String directoryOption() {
    return "--dir=" + cluster.directory();
  }

  private interface Requester {
    void run(int number) throws IOException;
  }

  private static void concurrently(Requester requester) throws IOException {
    var tasks =
        IntStream.range(0, DEPTH)
            .<Callable<Integer>>mapToObj(number ->
                () -> {
                  requester.run(number);
                  return number;
                })
            .toList();
    try (var threads = Executors.newFixedThreadPool(DEPTH)) {
      for (var result : threads.invokeAll(tasks)) {
        result.get();
      }
    } catch (ExecutionException e) {
      throw new IOException("a training request failed", e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("the training was interrupted", e);
    }
  }

  private static byte[] randomBytes(int length) {
    var bytes = new byte[length];
    new SplittableRandom().nextBytes(bytes);
    return bytes;
  }

  private static void requireEqual(byte[] written, byte[] read) throws IOException {
    if (!Arrays.equals(written, read)) {
      throw new IOException("a read returned other data than was written");
    }
  }
}
