package io.lumeo.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;
import static org.awaitility.Awaitility.await;

import io.lumeo.service.client.DirectoryPoolStorageSystem;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.Volume;
import io.lumeo.storage.content.VolumeRange;
import io.lumeo.storage.iostat.IoSource;
import java.io.IOException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/// Tests what `lumeo iostat` gets from a pool's server.
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ServedPoolIoStatTest {
  private static final int BYTES = 64 << 10;

  private Path directory;
  private ServerFixture server;
  private StorageSystem command;

  @BeforeAll
  void serve(@TempDir Path own) throws IOException {
    directory = own;
    server = new ServerFixture(own);
    command =
        new DirectoryPoolStorageSystem(
            "here", own, own.resolve("state"), InstantSource.system(), new Random(1));
  }

  @AfterAll
  void stop() throws IOException {
    server.close();
  }

  /// A poll may come between the change and the query, so this tries until none does.
  @Test
  void theLastInventoryComesFromThePoll() {
    await()
        .untilAsserted(() -> {
          var name = "new-" + UUID.randomUUID();
          server.pool().createVolume(name, BYTES, Set.of(), null, null);

          assertThat(command.lastInventory().volumes())
              .extracting(Volume::name)
              .contains("vol0")
              .doesNotContain(name);
          assertThat(command.inventory().volumes()).extracting(Volume::name).contains(name);
        });
  }

  @Test
  void theChecksumsOfACommandCountAsOneScrub() throws Exception {
    var uuid = server.pool().uuid(server.pool().get("vol0"));
    for (int i = 0; i < 2; i++) {
      assertThat(command.scrub().checksums(uuid, List.of(new VolumeRange(0, BYTES)), 4096))
          .hasSize(16);
    }

    assertThat(command.monitoring().ioCounters(command.lastInventory()).sources())
        .filteredOn(source -> source.kind() == IoSource.Kind.JOB)
        .extracting(IoSource::name, IoSource::detail, source -> source.counters().reads().bytes())
        .containsExactly(tuple("scrub", "pool (command)", 2L * BYTES));
  }

  @Test
  void theCommandListsOnlyTheSelectedVolume() throws Exception {
    server.create(
        "POST", "/api/v1/systems/local/volumes", "{\"name\": \"other\", \"sizeBytes\": 1048576}");
    await()
        .untilAsserted(() ->
            assertThat(command.lastInventory().volumes())
                .extracting(Volume::name)
                .contains("other"));
    var iostat =
        new FutureTask<>(() -> LumeoInProcess.run("iostat --volume vol0 --dir DIR", directory));

    Thread.ofPlatform().start(iostat);
    while (!iostat.isDone()) {
      server.fill("vol0", BYTES);
      server.fill("other", BYTES);
    }

    assertThat(iostat.get().output())
        .contains("pool/vol0", "disk data")
        .doesNotContain("pool/other");
  }
}
