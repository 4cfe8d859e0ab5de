package io.lumeo.cluster.consensus;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.cluster.protocol.ReplicatedLog;
import io.lumeo.common.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.apache.ratis.server.protocol.TermIndex;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// A copy of an idle member's directory is what `kill -9` would leave: it has no final snapshot.
class CommitIndexFileTest {
  @TempDir Path directory;
  @TempDir Path copies;

  @Test
  void aCommandIsOneEntryAndIsExportedOnceAcknowledged() throws Exception {
    try (var group = new RatisTestCluster(directory, "a")) {
      group.commit("one", 16);
      var before = group.leader().ask(ReplicatedLog::status);
      group.commit("two", 16);
      group.commit("three", 16);
      var after = group.leader().ask(ReplicatedLog::status);
      copy(group.directory("a"), copies);

      long elections = after.term() - before.term();
      assertThat(after.appliedIndex() - before.appliedIndex()).isBetween(2L, 2 + 2 * elections);
      assertThat(export(group.uuid(), false, 0)).containsSubsequence("one", "two", "three");
    }
  }

  @Test
  void entriesBeyondAStaleOrTornIndexAreReportedAndCanBeIncluded() throws Exception {
    try (var group = new RatisTestCluster(directory, "a")) {
      var uuid = group.uuid();
      int confirmed = (Integer) group.commit("one", 16);
      var stale = Files.readAllBytes(group.directory("a").resolve(uuid, CommitIndexFile.NAME));
      int all = (Integer) group.commit("two", 16);
      copy(group.directory("a"), copies);

      var file = Files.write(copies.resolve(uuid, CommitIndexFile.NAME), stale);
      assertThat(export(uuid, false, all - confirmed)).containsOnly("one");
      assertThat(export(uuid, true, all - confirmed)).endsWith("two");

      stale[15]++;
      Files.write(file, stale);
      assertThat(export(uuid, false, all)).isEmpty();

      try (var index = new CommitIndexFile(copies.resolve(uuid))) {
        index.advance(TermIndex.valueOf(1, 1000));
      }
      assertThatThrownBy(() -> export(uuid, false, 0)).hasMessageContaining("is missing entry");
    }
  }

  @Test
  void aCrashedMemberReplaysItsLogWithoutAQuorum() throws Exception {
    try (var group = new RatisTestCluster(directory, "a", "b")) {
      group.commit("one", 16);
      group.awaitConvergence("one");
      group.stop("a");
      group.stop("b");
      new RaftDirectoryManifest(group.directory("a")).clear();
      DurableFiles.deleteRecursively(group.directory("a").resolve(group.uuid(), "sm"));

      var alone = group.start("a");

      assertThat(group.awaitConvergence("one")).containsOnly("one");
      assertThat(alone.state().loads).isZero();
    }
  }

  @Test
  void aReplayDoesNotLowerTheIndex() throws IOException {
    for (long replayed : List.of(7L, 3L)) {
      try (var index = new CommitIndexFile(directory)) {
        index.advance(TermIndex.valueOf(1, replayed));
      }
    }
    assertThat(CommitIndexFile.read(directory)).hasValue(TermIndex.valueOf(1, 7));
  }

  private List<String> export(String uuid, boolean includeUnconfirmed, long unconfirmed)
      throws IOException {
    var state = new RatisTestCluster.RecordingStateMachine();
    var log = new RatisConsensus().readOffline(copies, uuid, state, includeUnconfirmed);
    assertThat(log.unconfirmedEntries()).isEqualTo(unconfirmed);
    return state.commands;
  }

  private static void copy(Path from, Path to) throws IOException, InterruptedException {
    assertThat(new ProcessBuilder("cp", "-aT", from.toString(), to.toString()).start().waitFor())
        .isZero();
  }
}
