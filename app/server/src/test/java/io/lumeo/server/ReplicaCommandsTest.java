package io.lumeo.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.lumeo.testing.Slow;
import io.lumeo.testing.TmpfsTempDirFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests the commands that change replica counts, on a cluster with too few datanodes.
class ReplicaCommandsTest {
  @TempDir(factory = TmpfsTempDirFactory.class)
  Path directory;

  @Test
  @Slow
  void theCommandsInTheStatusResumeWaitingWritesAndTheDoctorRemindsOfThem() throws Exception {
    try (var threads = Executors.newCachedThreadPool();
        var cluster = ClusterFixture.start(directory, 1, 1)) {
      cluster.lumeo("volume create db 64M");
      Files.writeString(directory.resolve("file"), "text");
      var write =
          threads.submit(() -> {
            cluster.write("db", 0, 7);
            return cluster.read("db", 0);
          });

      var volume = "volume set db --option min-replicas=";
      var files = "client rule / --min-replicas ";

      await()
          .untilAsserted(() ->
              assertThat(cluster.run("cluster status").output()).contains(volume + "1 --dir"));
      assertThat(cluster.run("client upload DIR/file file").output())
          .contains("too few datanodes", files + 1);
      assertThat(cluster.run("doctor").output()).contains(volume + 1);
      assertThat(cluster.lumeo(volume + 1)).contains("warning", "min-replicas=2 again");
      cluster.lumeo(files + 1);

      assertThat(write.get()).isEqualTo(7);
      cluster.lumeo("client upload DIR/file file");
      assertThat(cluster.run("doctor").output()).contains(volume + 2, files + 2);

      assertThat(cluster.lumeo("volume set db -O replicas=1")).contains("one disk failure");
      cluster.lumeo("client rule / --replicas 1");
      cluster.awaitHealthy();
      assertThat(cluster.lumeo("volume set db -O replicas=3"))
          .contains("replicas=3,min-replicas=2");
      assertThat(cluster.run("volume set db -O replicas=2,min-replicas=3").output())
          .contains("cannot have 2 replicas");
      assertThat(cluster.run("volume set db -O thick").output()).contains("fixed at creation");
    }
  }

  @Test
  void aPoolRefusesReplicaCounts() {
    LumeoInProcess.run("pool create --dir DIR/p --data-size 64M", directory);
    LumeoInProcess.run("volume create db 8M --dir DIR/p", directory);

    assertThat(LumeoInProcess.run("volume set db -O replicas=2 --dir DIR/p", directory).output())
        .contains("only on LumeoFS");
  }
}
