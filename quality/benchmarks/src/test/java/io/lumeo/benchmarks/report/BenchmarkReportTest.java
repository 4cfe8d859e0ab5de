package io.lumeo.benchmarks.report;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.benchmarks.BenchmarkResult;
import io.lumeo.benchmarks.BenchmarkResult.Target;
import io.lumeo.testing.RepositoryPaths;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.LocalDate;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class BenchmarkReportTest {
  @TempDir private Path docs;

  @Test
  void rerunOfOnePartKeepsTheOtherChartsWithTheirBuilds() throws IOException {
    add("peers", "old", "read : qemu-nbd qcow2");
    add("cluster-s3", "old", "PUT : MinIO");
    add("cluster-s3", "new", "PUT : MinIO");
    add("erasure", "newest", "encode");

    assertThat(docs.resolve("images/benchmark-peers.svg")).exists();
    assertThat(read("benchmarks.md"))
        .containsSubsequence(
            "benchmark-peers.svg",
            "Measured with build old ",
            "benchmark-cluster-s3.svg",
            "Measured with build new ",
            "| `peers` | old | 2026-12-30 | 0 of 1 |",
            "| `cluster-s3` | new |",
            "| `erasure` | newest |")
        .doesNotContain("| `cluster-s3` | old |");
  }

  @Test
  void chartHasOnlyTheRatesAgainstItsPeer() throws IOException {
    add("cluster-s3", "new", "PUT <1 KiB : MinIO", "PUT, CPU time : MinIO", "GET : SeaweedFS");
    assertThat(read("images/benchmark-cluster-s3.svg"))
        .contains("PUT &lt;1 KiB", "M585 12H535", "0.50×")
        .doesNotContain("CPU", "GET");
  }

  @Test
  void publishedPageMatchesTheRawResults() throws IOException {
    var published = RepositoryPaths.root().resolve("docs");
    new BenchmarkResultFile(docs.resolve("benchmarks.tsv"))
        .write(new BenchmarkResultFile(published.resolve("benchmarks.tsv")).read());
    new BenchmarkReport(docs).render();
    try (var files = Files.walk(docs)) {
      assertThat(files.filter(Files::isRegularFile))
          .as("./dev bench page renders these files")
          .allSatisfy(file ->
              assertThat(published.resolve(docs.relativize(file))).hasSameBinaryContentAs(file));
    }
  }

  @Test
  void readmesSummarizeTheRawResults(@TempDir Path copy) throws IOException {
    var readmes = List.of("README.md", "README.zh-CN.md");
    Files.createDirectory(copy.resolve("docs"));
    Files.copy(
        RepositoryPaths.root().resolve("docs/benchmarks.tsv"), copy.resolve("docs/benchmarks.tsv"));
    for (var name : readmes) {
      var text = Files.readString(RepositoryPaths.root().resolve(name));
      Files.writeString(copy.resolve(name), text.replaceAll("(?m)^\\|.* \\d+\\.\\d\\d \\|\n", ""));
    }

    new ReadmeSummary(copy).render();

    for (var name : readmes) {
      assertThat(Files.readString(RepositoryPaths.root().resolve(name)))
          .as("./dev bench page renders the table of %s", name)
          .contains("MinIO | ")
          .isEqualTo(Files.readString(copy.resolve(name)));
    }
  }

  private void add(String part, String build, String... names) throws IOException {
    var results =
        Stream.of(names)
            .map(name ->
                new BenchmarkResult(name, "1/s beside 2/s", 0.5, "×", new Target.AtLeast(1)))
            .toList();
    new BenchmarkReport(docs)
        .add(new BenchmarkRun(part, build, LocalDate.of(2026, 12, 30), "two cores", results));
  }

  private String read(String file) throws IOException {
    return Files.readString(docs.resolve(file));
  }
}
