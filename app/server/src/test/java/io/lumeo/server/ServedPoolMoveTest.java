package io.lumeo.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.lumeo.block.StorageException;
import io.lumeo.nbd.client.NbdClient;
import io.lumeo.service.CloseableProgressMonitor;
import io.lumeo.service.ProgressActivity;
import io.lumeo.service.UserInteraction;
import io.lumeo.service.environment.ProcessEnvironment;
import io.lumeo.service.environment.StorageSystemSelector;
import io.lumeo.service.local.LocalServiceContext;
import io.lumeo.service.move.PoolMoveService;
import io.lumeo.testing.ExternalTool;
import io.lumeo.testing.Slow;
import io.lumeo.testing.rig.PosixLocks;
import io.lumeo.thin.volume.PoolFiles;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.net.UnixDomainSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// `lumeo pool move` with a server.
@Slow
class ServedPoolMoveTest {
  @TempDir Path directory;
  private Path source;
  private Path target;
  private LumeoServer server;

  @BeforeEach
  void serve() throws IOException {
    source = directory.resolve("old");
    target = directory.resolve("new");
    server =
        LumeoServer.start(
            ServerOptions.onFreePorts(source),
            pool -> {
              var own = new PoolDirectoryConfig(pool.orElseThrow().directory());
              return Optional.of(
                  ServerAgentRuntime.open(own.file(), own.read(), ProcessEnvironment.real(), pool));
            });
    server.startManagement();
  }

  @AfterEach
  void stop() throws IOException {
    server.close();
  }

  @Test
  void clientsStayConnectedAndTheServerLetsGoOfTheOldDirectory() throws Exception {
    var address = server.restAddress();
    try (var client = connect(source)) {
      client.write(0, MemorySegment.ofArray(new byte[] {1}));
      move(null, new UserInteraction() {});
      client.write(1, MemorySegment.ofArray(new byte[] {2}));
    }

    for (var path : List.of(source, target)) {
      try (var client = connect(path)) {
        var bytes = new byte[2];
        client.read(0, MemorySegment.ofArray(bytes));
        assertThat(bytes).containsExactly(1, 2);
      }
    }
    assertThat(server.restAddress()).isEqualTo(address);
    assertThat(Files.readString(target.resolve("lumeo.yaml"))).doesNotContain(source.toString());
    await()
        .until(() -> Files.readString(target.resolve("state/audit.jsonl")).contains("pool.move"));
    assertThat(
            ExternalTool.named("ls")
                .run("-l", "/proc/%d/fd".formatted(ProcessHandle.current().pid()))
                .stdout())
        .contains(target + "/pool.data")
        .doesNotContain(source.toString());
  }

  @Test
  void aCanceledMoveLeavesNothingAndCanBeRepeated() throws Exception {
    try (var client = connect(source)) {
      client.write(0, MemorySegment.ofArray(new byte[32 << 20]).fill((byte) 1));
    }
    var canceling =
        new UserInteraction() {
          @Override
          public CloseableProgressMonitor progress(ProgressActivity activity) {
            return new CloseableProgressMonitor() {
              @Override
              public void report(String description, long done, long total) {}

              @Override
              public boolean isCancelled() {
                return Files.exists(target.resolve("pool.data"));
              }
            };
          }
        };

    assertThatThrownBy(() -> move(2L << 20, canceling))
        .isInstanceOf(StorageException.Cancelled.class);

    await().untilAsserted(() -> assertThat(target).isEmptyDirectory());
    assertThat(server.files()).isEqualTo(PoolFiles.in(source));
    for (var name : List.of("state.db", "state.db-shm", "state.db.lock")) {
      assertThat(PosixLocks.areHeldOn(source.resolve("state").resolve(name))).as(name).isTrue();
    }
    move(null, new UserInteraction() {});
    assertThat(server.files()).isEqualTo(PoolFiles.in(target));
  }

  @Test
  void aDirectoryWithOtherFilesIsRefused() throws IOException {
    var file = Files.writeString(Files.createDirectory(target).resolve("token"), "mine");

    assertThatThrownBy(() -> move(null, new UserInteraction() {}))
        .hasMessageContaining("is not empty");

    assertThat(file).hasContent("mine");
  }

  private void move(@Nullable Long bytesPerSecond, UserInteraction user) throws Exception {
    var selector = StorageSystemSelector.of(source, null);
    new PoolMoveService(new LocalServiceContext(ProcessEnvironment.real(), selector, user))
        .move(target, bytesPerSecond);
  }

  private static NbdClient connect(Path pool) throws IOException {
    return NbdClient.connect(UnixDomainSocketAddress.of(pool.resolve("nbd.sock")), "vol0");
  }
}
