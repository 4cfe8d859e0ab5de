package io.lumeo.compatibility.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.lumeo.cluster.files.ClusterFileStore;
import io.lumeo.cluster.files.DamagedFileRange;
import io.lumeo.cluster.network.ClusterAdminClient;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterFileRequest;
import io.lumeo.cluster.protocol.files.DirectoryStorageRule;
import io.lumeo.cluster.protocol.files.FileListingQuery;
import io.lumeo.cluster.protocol.files.RedundancyPolicy;
import io.lumeo.cluster.protocol.status.ErasureCodingStatus;
import io.lumeo.testing.TestTimeouts;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;

/// Runs clients that put, overwrite, delete and read [FileRegister]s on a four-machine cluster and
/// trigger garbage collection. One uses a replicated directory, the other a 2+1 erasure-coded one.
/// Old versions and the trash expire after two seconds.
final class FileLoadGenerator implements AutoCloseable {
  private static final Duration KEEP = Duration.ofSeconds(2);
  private static final Duration PACE = Duration.ofMillis(500);
  private static final int PATHS = 12;
  private static final int STEPS_PER_COLLECTION = 15;
  private static final List<DirectoryStorageRule> RULES =
      List.of(
          new DirectoryStorageRule("plain/", KEEP, KEEP, RedundancyPolicy.DEFAULT),
          new DirectoryStorageRule(
              "coded/",
              KEEP,
              KEEP,
              new RedundancyPolicy(3, new RedundancyPolicy.ErasureCoding(2, 1, Duration.ZERO, 0))));

  private final ClusterAdminClient admin;
  private final List<Client> clients = new ArrayList<>();
  private final AtomicLong values = new AtomicLong();
  private final AtomicLong answered = new AtomicLong();
  private final List<IOException> failures = new CopyOnWriteArrayList<>();
  private final List<Throwable> bugs = new CopyOnWriteArrayList<>();
  private volatile boolean stopping;

  /// Sets the directory rules and starts the clients.
  FileLoadGenerator(ClusterAdminClient admin, Random seeds) {
    this.admin = admin;
    for (var rule : RULES) {
      var random = new Random(seeds.nextLong());
      patiently(() -> clients.add(new Client(rule.prefix(), random)));
      patiently(() -> clients.getLast().files.setRule(rule));
    }
    clients.forEach(client -> client.thread.start());
  }

  /// Returns the failed calls. Corruption is not included, because it fails the test.
  List<IOException> failures() {
    return List.copyOf(failures);
  }

  long answered() {
    return answered.get();
  }

  /// Waits until each client has stored another file and some segment is erasure-coded.
  void awaitProgress() {
    var before = clients.stream().map(client -> client.stored.get()).toList();
    patiently(() -> {
      for (int at = 0; at < clients.size(); at++) {
        assertThat(clients.get(at).stored).as("files stored").hasValueGreaterThan(before.get(at));
      }
      assertThat(admin.call(new ClusterFileRequest.GetErasureCodingStatus()).codes())
          .as("coded segments")
          .extracting(ErasureCodingStatus.SchemeUsage::segments)
          .anyMatch(segments -> segments > 0);
    });
  }

  /// Stops the load and verifies that every replica and fragment is intact, replaced versions
  /// expire, and deleting all files leaves no stripe.
  void finish() {
    stop();
    var files = clients.getFirst().files;
    for (var client : clients) {
      client.registers.forEach(register -> patiently(() -> client.verify(register)));
    }
    for (var client : clients) {
      client.registers.forEach(register -> patiently(register::delete));
    }
    patiently(() -> {
      for (var client : clients) {
        client.collect();
        var versions = FileListingQuery.of(FileListingQuery.Scope.VERSIONS, client.directory, "");
        assertThat(files.list(versions).files()).as("versions that have not expired").isEmpty();
      }
      assertThat(admin.call(new ClusterFileRequest.GetErasureCodingStatus()).codes())
          .as("stripes that are not collected")
          .allMatch(code -> code.segments() == 0);
    });
  }

  @Override
  public void close() {
    try {
      stop();
    } finally {
      clients.forEach(client -> client.files.close());
    }
  }

  private void stop() {
    stopping = true;
    assertThat(clients).allSatisfy(it -> assertThat(it.thread.join(TestTimeouts.HANG)).isTrue());
    assertNoBugs();
  }

  private void assertNoBugs() {
    if (!bugs.isEmpty()) {
      throw new AssertionError("a client of the files has failed", bugs.getFirst());
    }
  }

  private interface Check {
    void run() throws IOException;
  }

  /// Retries until the check gets its responses and passes.
  private void patiently(Check check) {
    await()
        .pollInSameThread()
        .pollDelay(Duration.ZERO)
        .pollInterval(PACE)
        .failFast(this::assertNoBugs)
        .untilAsserted(() -> {
          try {
            check.run();
          } catch (ClusterException e) {
            throw new AssertionError(e.getMessage(), e);
          }
        });
  }

  private final class Client {
    final String directory;
    final ClusterFileStore files;
    final List<FileRegister> registers;
    final Thread thread;
    final AtomicLong stored = new AtomicLong();
    private final Random random;

    Client(String directory, Random random) throws IOException {
      this.random = random;
      this.directory = directory;
      files = ClusterFileStore.open(admin);
      registers =
          IntStream.range(0, PATHS)
              .mapToObj(at -> new FileRegister(files, directory + at))
              .toList();
      thread =
          Thread.ofPlatform()
              .daemon()
              .uncaughtExceptionHandler((_, bug) -> bugs.add(bug))
              .unstarted(this::run);
    }

    void collect() throws IOException {
      files.collect((_, _) -> {});
      admin.call(new ClusterFileRequest.SealForEncoding());
    }

    /// Wrong file contents fail immediately, without a retry.
    void verify(FileRegister register) throws IOException {
      try {
        var file = register.read();
        if (file.isPresent()) {
          assertThat(files.verify(file.get(), _ -> {})).noneMatch(DamagedFileRange::damaged);
        }
      } catch (AssertionError wrong) {
        bugs.add(wrong);
        throw wrong;
      }
    }

    private void run() {
      for (int count = 1; !stopping; count++) {
        try {
          step(count);
          answered.incrementAndGet();
        } catch (IOException e) {
          if (e instanceof ClusterException it && it.code() == ClusterException.Code.DAMAGED) {
            bugs.add(e);
          } else {
            failures.add(e);
          }
        }
        LockSupport.parkNanos(random.nextLong(PACE.toNanos()));
      }
    }

    /// The first paths change often; the last live long enough to be erasure-coded and compacted.
    private void step(int count) throws IOException {
      var changed = registers.get(random.nextInt(1 + random.nextInt(PATHS)));
      int dice = random.nextInt(10);
      if (count % STEPS_PER_COLLECTION == 0) {
        collect();
      } else if (dice < 4) {
        changed.put(values.incrementAndGet());
        stored.incrementAndGet();
      } else if (dice < 5) {
        changed.delete();
      } else {
        var _ = registers.get(random.nextInt(PATHS)).read();
      }
    }
  }
}
