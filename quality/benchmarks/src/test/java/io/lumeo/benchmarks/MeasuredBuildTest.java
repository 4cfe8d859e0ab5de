package io.lumeo.benchmarks;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class MeasuredBuildTest {
  @TempDir private Path root;

  @Test
  void onlyAChangeOfCodeStartsANewBuild() throws IOException, InterruptedException {
    var first = buildAfter("git init; echo 1 >code; commit");
    assertThat(buildAfter("mkdir docs; echo 1 >docs/results; commit")).isEqualTo(first);
    assertThat(
            List.of(
                first,
                buildAfter("echo 2 >code"),
                buildAfter("echo 3 >code"),
                buildAfter("touch untracked"),
                buildAfter("commit")))
        .doesNotHaveDuplicates();
  }

  private String buildAfter(String script) throws IOException, InterruptedException {
    var commit = "commit() { git add .; git -c user.name=a -c user.email=a@b commit -m m; }; ";
    BenchmarkSubprocess.run(
        "env",
        "-i",
        "-C",
        root.toString(),
        "PATH=" + System.getenv("PATH"),
        "sh",
        "-ec",
        commit + script);
    return MeasuredBuild.of(root);
  }
}
