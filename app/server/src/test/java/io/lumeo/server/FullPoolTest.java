package io.lumeo.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.lumeo.block.StorageException;
import io.lumeo.nbd.client.NbdClient;
import io.lumeo.service.client.DirectoryPoolStorageSystem;
import io.lumeo.storage.content.VolumeRange;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.testing.Slow;
import io.lumeo.testing.TestTimeouts;
import io.lumeo.thin.PoolMode;
import io.lumeo.thin.PoolOptions;
import io.lumeo.thin.volume.PoolFiles;
import io.lumeo.thin.volume.ThinVolumeManager;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Under the default options, a full pool stops only the clients that need its space.
@Slow
class FullPoolTest extends LumeoServerTestBase {
  private static final int BLOCK = 64 << 10;
  private static final int MIB = 1 << 20;

  @BeforeEach
  void fill() throws IOException {
    var format = new ThinVolumeManager.FormatOptions(BLOCK, 2 * MIB, 0, PoolOptions.DEFAULT);
    try (var volumes = ThinVolumeManager.create(PoolFiles.in(directory), format)) {
      volumes.createVolume("empty", 1 << 30, Set.of(), null, null);
      volumes.createVolume("copy", MIB, Set.of(VolumeTags.incompleteCopy(null)), null, null);
      for (var name : List.of("full", "spare")) {
        volumes.createVolume(name, 2 * MIB, Set.of(), null, null);
        try (var device = volumes.open(name)) {
          device.write(0, filled(MIB));
        }
      }
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"extend", "delete", "trim"})
  void writeWaitsUntilSpaceIsAddedOrFreed(String remedy) throws Exception {
    try (var server = start();
        var client = connect(server, "empty")) {
      var write = write(client, 0, BLOCK);
      awaitFull(server);
      assertThat(server.volumes().pool().noSpaceTimeoutSeconds()).isZero();
      assertThat(write).isNotDone();

      switch (remedy) {
        case "extend" -> lumeo("pool extend --data +1M");
        case "delete" -> lumeo("volume delete spare --now --yes");
        default -> {
          try (var other = connect(server, "spare")) {
            other.discard(0, MIB);
          }
        }
      }

      assertThat(write).succeedsWithin(TestTimeouts.HANG);
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void commandFailsInsteadOfWaiting(boolean isServed) throws IOException {
    try (var _ = isServed ? start() : null) {
      var system =
          new DirectoryPoolStorageSystem(
              "pool", directory, directory.resolve("state"), InstantSource.system(), new Random(1));
      var volume =
          system.inventory().volumes().stream()
              .filter(it -> it.isIncompleteCopy())
              .findFirst()
              .orElseThrow();
      try (var channel =
          system.data().open(volume.uuid(), List.of(new VolumeRange(0, BLOCK)), true)) {
        assertThatThrownBy(() -> channel.write(0, ByteBuffer.allocate(BLOCK).put(0, (byte) 1)))
            .isInstanceOf(StorageException.OutOfSpace.class);
      }
    }
  }

  /// They exceed the server's workers and its memory for payloads. A connection at its limits reads
  /// no more, so the server has to notice in another way that its client is gone.
  @Test
  void waitingWritesStopNoOtherVolumeAndEndWithTheirClients() throws Exception {
    try (var server = start()) {
      var clients = new ArrayList<NbdClient>();
      var writes = new ArrayList<Future<?>>();
      for (int i = 0; i < 8; i++) {
        clients.add(connect(server, "shared/empty"));
        for (int request = 0; request < 130; request++) {
          writes.add(write(clients.getLast(), 4L * BLOCK * writes.size(), 2 * BLOCK));
        }
      }
      await().atMost(TestTimeouts.HANG).until(() -> workers() >= 300);

      try (var other = connect(server, "full")) {
        other.write(0, filled(MIB));
        other.flush();
        other.read(0, filled(MIB));
      }
      assertThat(writes).noneMatch(Future::isDone);

      for (var client : clients) {
        client.close();
      }
      await()
          .atMost(TestTimeouts.HANG)
          .until(() -> server.volumes().export("empty").orElseThrow().connectionCount() == 0);
      lumeo("volume delete empty --now --yes");
    }
  }

  private static long workers() {
    return Thread.getAllStackTraces().keySet().stream()
        .filter(thread -> thread.getName().startsWith("nbd-worker"))
        .count();
  }

  private void lumeo(String command) {
    var outcome = LumeoInProcess.run(command + " --dir DIR", directory);
    assertThat(outcome.exitCode()).as(outcome.output()).isZero();
  }

  private static void awaitFull(LumeoServer server) {
    await()
        .atMost(TestTimeouts.HANG)
        .until(() -> server.volumes().pool().mode() == PoolMode.OUT_OF_DATA_SPACE);
  }

  private static NbdClient connect(LumeoServer server, String export) throws IOException {
    return NbdClient.connect(UnixDomainSocketAddress.of(server.nbdSocket().orElseThrow()), export);
  }

  private static Future<?> write(NbdClient client, long offset, int lengthBytes) {
    var task =
        new FutureTask<>(() -> {
          client.write(offset, filled(lengthBytes));
          return true;
        });
    Thread.startVirtualThread(task);
    return task;
  }

  private static MemorySegment filled(int lengthBytes) {
    return MemorySegment.ofArray(new byte[lengthBytes]).fill((byte) 1);
  }
}
