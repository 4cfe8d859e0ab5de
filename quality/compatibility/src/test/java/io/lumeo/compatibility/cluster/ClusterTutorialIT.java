package io.lumeo.compatibility.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.compatibility.DocPageRunner;
import io.lumeo.compatibility.ExecutableDocPage;
import io.lumeo.compatibility.ExecutableDocPage.Step;
import io.lumeo.testing.Nightly;
import io.lumeo.testing.RepositoryPaths;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Runs the cluster tutorial: a file system that is written while a datanode, the leading master
/// and the gateway are killed. It differs from what is typed in one option: the killed stay away,
/// or a cluster that only waited for them would pass.
@Tag("protocol")
@Tag("metadata")
@Tag("master")
@Tag("store")
@Tag("datanode")
@Tag("gateway")
@Tag("network")
@Tag("consensus")
@Tag("node")
@Tag("cluster")
@Nightly
public class ClusterTutorialIT {
  public static final String PAGE = "docs/tutorials/first-cluster.md";
  private static final String UP = "lumeo cluster up cluster";

  /// On an overloaded machine lagging replicas are evicted, and the datanode might hold the only
  /// remaining one.
  private static final String BEFORE_THE_KILLS =
      """
      until [ "$(lumeo cluster status --output json | jq .healing.degraded)" -eq 0 ]; do sleep 1; done
      """;

  /// The writer syncs each line before adding the next. Operators search the logs for these
  /// messages.
  private static final String AFTER_THE_KILLS =
      """
      lines=$(wc -l <times)
      until [ "$(wc -l <times)" -ge $((lines + 2)) ]; do kill -0 $!; sleep 0.1; done
      until [ "$(grep -c 'was killed by signal 9' up.log)" -eq 3 ]; do sleep 0.1; done
      [ "$(grep -c 'restarted as process' up.log)" -eq 0 ]
      grep 收到心跳 cluster/logs/master-?.log
      """;

  @Test
  void aFileSystemLosesNothingWhileOneProcessOfEachKindIsKilled(@TempDir Path scratch)
      throws Exception {
    var tutorial = ExecutableDocPage.read(RepositoryPaths.path(Path.of(PAGE)));
    assertThat(tutorial.script()).contains(UP + " &", "read_bytes_total", "kill -9", "cmp ");

    var steps = tutorial.steps().stream().flatMap(ClusterTutorialIT::withoutRestarts).toList();
    new DocPageRunner(scratch).run(new ExecutableDocPage(tutorial.file(), steps));
  }

  private static Stream<Step> withoutRestarts(Step step) {
    if (step.commands().contains("kill -9")) {
      return Stream.of(
          new Step(step.line(), BEFORE_THE_KILLS, List.of()),
          step,
          new Step(step.line(), AFTER_THE_KILLS, List.of()));
    }
    var commands = step.commands().replace(UP, UP + " --restart-after 24h");
    return Stream.of(new Step(step.line(), commands, step.expected()));
  }
}
