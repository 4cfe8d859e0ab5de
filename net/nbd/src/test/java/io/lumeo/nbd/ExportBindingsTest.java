package io.lumeo.nbd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.lumeo.block.StorageException;
import io.lumeo.block.holder.HolderLifetime;
import io.lumeo.testing.SeededTest;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ExportBindingsTest {
  private static final String SOCKET = "/pool/nbd.sock";

  private record Address(HolderLifetime process, String socket, String name) {}

  @TempDir Path directory;

  @SeededTest(seeds = 10)
  void processGetsItsVolumeOrNoneUntilItDisconnectsOnPurpose(Random random) throws IOException {
    var processes = List.of(ownProcess(), HolderLifetime.ofProcess(1), HolderLifetime.ofProcess(0));
    var bindings = new ExportBindings(directory);
    var expected = new HashMap<Address, String>();
    var open = new HashMap<Address, ExportBindings.BoundConnection>();
    for (int step = 0; step < 200; step++) {
      var address =
          new Address(
              processes.get(random.nextInt(processes.size())),
              "/pool" + random.nextInt(2),
              "v" + random.nextInt(2));
      if (random.nextInt(20) == 0) {
        bindings = new ExportBindings(directory); // the server is killed
        open.clear();
      } else if (open.containsKey(address)) {
        boolean isClean = random.nextBoolean();
        open.remove(address).end(isClean);
        expected.computeIfPresent(address, (_, uuid) -> isClean ? null : uuid);
      } else {
        var uuid = "uuid" + random.nextInt(2);
        var server = bindings;
        var refusal =
            catchThrowable(() ->
                open.put(
                    address, server.bind(address.process, address.socket, address.name, uuid)));
        if (expected.computeIfAbsent(address, _ -> uuid).equals(uuid)) {
          assertThat(refusal).isNull();
        } else {
          assertThat(refusal).isInstanceOf(StorageException.Denied.class);
        }
      }
      assertThat(directory.toFile().list()).hasSize(expected.size());
    }
  }

  @Test
  void bindingEndsWithItsProcess() throws IOException {
    var client = new ProcessBuilder("cat").start();
    var bindings = new ExportBindings(directory);
    bindings.bind(HolderLifetime.ofProcess(client.pid()), SOCKET, "v", "old").end(false);
    client.destroyForcibly().onExit().join();

    bindings.bind(ownProcess(), SOCKET, "v", "new").end(true);

    assertThat(directory).isEmptyDirectory();
  }

  @Test
  void volumeIsServedWithoutTheDirectory() {
    var bindings = new ExportBindings(directory.resolve("missing"));

    assertThatCode(() -> bindings.bind(ownProcess(), SOCKET, "v", "uuid").end(true))
        .doesNotThrowAnyException();
  }

  private static HolderLifetime ownProcess() throws IOException {
    return HolderLifetime.ofProcess(ProcessHandle.current().pid());
  }
}
