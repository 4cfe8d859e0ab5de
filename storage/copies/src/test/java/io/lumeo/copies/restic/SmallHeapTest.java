package io.lumeo.copies.restic;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.block.StorageException;
import io.lumeo.copies.objects.ObjectStore;
import io.lumeo.copies.objects.ObjectStores;
import io.lumeo.copies.objects.RateLimiter;
import io.lumeo.testing.ExternalTool;
import io.lumeo.testing.Slow;
import io.lumeo.testing.TestTimeouts;
import java.io.RandomAccessFile;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Runs jobs in a process with a small heap, which exits at its first `OutOfMemoryError`. Users of
/// restic have reported concurrent jobs (issue 1723) and another host's large index (issue 1988).
@Slow
class SmallHeapTest {
  private static final int JOBS = 8;

  @TempDir Path directory;

  @Test
  void manyJobsTakeTurns() {
    assertThat(run(Collections.nCopies(JOBS, "backup"))).hasSize(JOBS).containsOnly("done");
  }

  @Test
  void hugeAndHostileRepositoriesFailOnlyTheirJobs() throws Exception {
    create("long")
        .repository()
        .save(FileKind.INDEX, Map.of("packs", Collections.nCopies(50, "x".repeat(1 << 20))));
    create("deep")
        .repository()
        .save(FileKind.INDEX, Map.of("packs", Collections.nCopies(4_000_000, Map.of())));
    var index = create("large").repository().save(FileKind.INDEX, Map.of());
    try (var file =
        new RandomAccessFile(
            directory.resolve("large").resolve(FileKind.INDEX.key(index)).toFile(), "rw")) {
      file.setLength(250 << 20);
    }
    try (var writer = SnapshotWriter.open(create("tree").repository(), BlobFixture.QUIET)) {
      var node = TreeNode.file("x".repeat(500_000), 0, List.of());
      writer.commit(
          writer.saveTree(Collections.nCopies(400, node), Instant.EPOCH),
          Instant.EPOCH,
          "host",
          "/",
          List.of());
    }

    assertThat(run(List.of("long", "deep", "large", "tree", "long", "deep")))
        .hasSize(6)
        .allMatch(line -> line.contains("does not fit in this process's heap"));
    assertThat(directory)
        .as("no shortage counts as damage")
        .isDirectoryNotContaining(repository -> repository.resolve("damaged").toFile().exists());
  }

  private BlobFixture create(String name) throws StorageException {
    return BlobFixture.create(Jobs.store(directory.resolve(name)), 1);
  }

  private List<String> run(List<String> jobs) {
    return ExternalTool.of(
            List.of(
                Path.of(System.getProperty("java.home"), "bin/java").toString(),
                "-Xmx160m",
                "-Xmn16m",
                "-XX:+UseSerialGC",
                "-XX:+ExitOnOutOfMemoryError",
                "--enable-native-access=ALL-UNNAMED",
                "-cp",
                System.getProperty("java.class.path")
                    + ":"
                    + System.getProperty("jdk.module.path", "")))
        .within(TestTimeouts.LONG_JOB)
        .run(Jobs.class.getName(), directory, String.join(",", jobs))
        .expectSuccess()
        .stdout()
        .lines()
        .filter(line -> line.startsWith("job "))
        .map(line -> line.substring(4))
        .toList();
  }

  /// Runs all jobs at once. Each is `backup`, or the name of a repository to check.
  static final class Jobs {
    private Jobs() {}

    static void main(String[] arguments) throws Exception {
      var jobs = new ArrayList<Callable<String>>();
      for (var name : arguments[1].split(",", -1)) {
        boolean isNew = name.equals("backup");
        var path = Path.of(arguments[0], isNew ? name + jobs.size() : name);
        jobs.add(() -> runJob(store(path), isNew));
      }
      try (var threads = Executors.newCachedThreadPool()) {
        for (var result : threads.invokeAll(jobs)) {
          System.out.println("job " + result.get());
        }
      }
    }

    static ObjectStore store(Path path) throws StorageException {
      return ObjectStores.open(path.toString(), _ -> Optional.empty(), RateLimiter.unlimited());
    }

    private static String runJob(ObjectStore store, boolean isNew) throws StorageException {
      try {
        if (isNew) {
          var fixture = BlobFixture.create(store, 1 << 20);
          var _ = fixture.backUp(IntStream.range(0, 20));
          fixture.assertIntact();
          var _ = fixture.prune();
        } else {
          new BlobFixture(ResticRepository.open(store, "secret", InstantSource.system()), 1)
              .assertIntact();
        }
        return "done";
      } catch (StorageException.Refused e) {
        return e.getMessage();
      }
    }
  }
}
