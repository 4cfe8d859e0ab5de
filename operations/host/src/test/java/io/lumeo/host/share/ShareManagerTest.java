package io.lumeo.host.share;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.host.share.ShareStatus.Part;
import io.lumeo.storage.property.ShareAccess;
import io.lumeo.testing.SeededTest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Instant;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ShareManagerTest {
  private static final ShareAccess ONE =
      new ShareAccess(List.of(new ShareAccess.Client("10.0.0.1", ShareAccess.Mode.READ_WRITE)));

  private final Map<Part, FakeServer> servers = new EnumMap<>(Part.class);
  private Fault fault = () -> {};

  @TempDir private Path directory;

  private interface Fault {
    void inject() throws IOException;
  }

  /// Stands for a killed process.
  private static final class Crash extends RuntimeException {
    private static final long serialVersionUID = 1;
  }

  private final class FakeServer implements ShareServer {
    final Map<String, VolumeShare> published = new HashMap<>();

    @Override
    public void publish(VolumeShare share) throws IOException {
      fault.inject();
      published.put(share.key(), share);
      fault.inject();
    }

    @Override
    public void withdraw(String key) throws IOException {
      fault.inject();
      published.remove(key);
      fault.inject();
    }
  }

  @SeededTest(seeds = 20)
  void everyShareIsRecordedAndARetryLeavesExactlyTheWantedOnes(Random random) throws IOException {
    var manager = manager();
    for (int step = 0; step < 30; step++) {
      var share = randomShare(random);
      fault =
          () -> {
            switch (random.nextInt(20)) {
              case 0 -> throw new Crash();
              case 1 -> throw new IOException("refused");
              default -> {}
            }
          };
      try {
        var _ = manager.apply(share);
      } catch (Crash | IOException _) {
        // The daemon finds what is left.
      }
      var recorded = manager.list().stream().map(it -> it.share().key()).toList();
      servers.values().forEach(it -> assertThat(recorded).containsAll(it.published.keySet()));

      fault = () -> {};
      if (!manager.isApplied(share)
          || manager.find(share.attachment()).filter(it -> !it.problems().isEmpty()).isPresent()) {
        var _ = manager.apply(share);
      }
      servers.forEach((part, server) ->
          assertThat(server.published.get(share.key()))
              .isEqualTo(part.isWantedBy(share) ? share : null));
    }
  }

  @Test
  void failedUnmountRestoresTheShare() throws IOException {
    var manager = manager();
    var share = share("/srv/a", true);
    var _ = manager.apply(share);

    assertThatThrownBy(() ->
            manager.withdrawFor(
                "a",
                false,
                () -> {
                  assertThat(published()).isEmpty();
                  throw new IOException("busy");
                }))
        .hasMessage("busy");

    assertThat(published()).containsExactly(share, share);
  }

  @Test
  void aForcedUnmountDoesNotDependOnTheServers() throws IOException {
    var manager = manager();
    var _ = manager.apply(share("/srv/a", true));
    var unmounted = new AtomicBoolean();
    fault =
        () -> {
          throw new IOException("hung");
        };

    manager.withdrawFor("a", true, () -> unmounted.set(true));

    assertThat(unmounted).isTrue();
    assertThat(manager.find("a")).isPresent();
  }

  @Test
  void unsafeMountsEndTheirShares() throws IOException {
    var manager = manager();
    var open = Files.createDirectory(directory.resolve("open"));
    Files.setPosixFilePermissions(open, PosixFilePermissions.fromString("rwxrwxrwx"));
    for (var unsafe :
        List.of(
            share("/srv/a", false),
            share(open + "/a", true),
            share("/srv/%U", true),
            share("/srv/a\"b", true),
            share("/srv/a\n[global]", true))) {
      assertThat(manager.apply(share("/srv/a", true)).problems()).isEmpty();

      assertThat(manager.apply(unsafe).problems()).hasSize(2);
      assertThat(published()).isEmpty();
    }
  }

  @Test
  void snapshotNamesCannotAddToTheMap() throws IOException {
    var entries =
        Stream.of("+other", "a -fstype=bind :/", "a\n*")
            .map(name -> new VolumeShare.Snapshot("id", name, Instant.EPOCH))
            .toList();
    var snapshots = new VolumeShare.SnapshotList("/srv/my pool", null, entries);

    assertThat(
            SnapshotAutomounter.map(
                new VolumeShare("a", "a", mount("/srv/a", true), ONE, ONE, snapshots)))
        .isEqualTo(
            "_other@GMT-1970.01.01-00.00.00 -fstype=lumeo,ro,wait=10s,fs=ext4 \":/srv/my pool:id\"\n");
  }

  private ShareManager manager() {
    Stream.of(Part.values()).forEach(part -> servers.put(part, new FakeServer()));
    return new ShareManager(directory, Map.copyOf(servers));
  }

  private List<VolumeShare> published() {
    return servers.values().stream().flatMap(it -> it.published.values().stream()).toList();
  }

  private static VolumeShare randomShare(Random random) {
    var id = "v" + random.nextInt(3);
    return new VolumeShare(
        id,
        id,
        mount("/srv/" + id, true),
        random.nextBoolean() ? ONE : ShareAccess.OFF,
        random.nextBoolean() ? ONE : ShareAccess.OFF,
        random.nextBoolean() ? new VolumeShare.SnapshotList("/pool", null, List.of()) : null);
  }

  private static VolumeShare share(String path, boolean isRestricted) {
    return new VolumeShare("a", "a", mount(path, isRestricted), ONE, ONE, null);
  }

  private static VolumeShare.Mount mount(String path, boolean isRestricted) {
    return new VolumeShare.Mount(path, "/dev/nbd0", "ext4", isRestricted);
  }
}
