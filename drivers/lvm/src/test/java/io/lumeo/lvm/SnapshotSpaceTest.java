package io.lumeo.lvm;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.StorageException;
import io.lumeo.commands.CommandResult;
import io.lumeo.commands.CommandRunner;
import io.lumeo.commands.HostCommand;
import io.lumeo.commands.HostCommandException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.storage.ReclaimableSnapshotSpace;
import io.lumeo.storage.plan.PoolLockManager;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests that snapshot space is read from a metadata snapshot that is always released.
class SnapshotSpaceTest {
  private static final String DELTA =
      """
      <superblock uuid="" time="2" transaction="3" data_block_size="128" nr_data_blocks="1000">
        <diff left="2" right="1">
          <same begin="0" length="50"/>
          <different begin="50" length="40"/>
          <left_only begin="90" length="10"/>
          <right_only begin="100" length="7"/>
        </diff>
      </superblock>
      """;

  @TempDir Path directory;

  private final SimulatedHost host = new SimulatedHost();
  private final List<String> asked = new ArrayList<>();
  private LvmStorageSystem lvm;
  private String failing = "";
  private boolean held;

  @BeforeEach
  void make() {
    host.pool("pool", 200);
    host.thin("home", "pool", 100);
    host.thin("home-snap", "pool", 100).of("home");
    lvm =
        new LvmStorageSystem(
            "here",
            new FakeThinTools(),
            directory,
            LvmDriverConfig.defaults(),
            () -> Instant.parse("2026-03-01T12:00:00Z"),
            new Random(1));
  }

  /// The simulated host, and the programs that read the metadata of thin pools.
  private final class FakeThinTools implements CommandRunner {
    @Override
    public String host() {
      return host.host();
    }

    @Override
    public CommandResult run(HostCommand command)
        throws HostCommandException, InterruptedException {
      var line = String.join(" ", command.arguments());
      if (!line.startsWith("dmsetup message") && !line.startsWith("thin_")) {
        return host.run(command);
      }
      asked.add(line);
      if (!failing.isEmpty() && line.contains(failing)) {
        return result(1, "", "no");
      }
      if (line.contains("reserve")) {
        if (held) {
          return result(1, "", "device-mapper: message ioctl failed: Device or resource busy");
        }
        held = true;
      } else if (line.contains("release")) {
        held = false;
      }
      assertThat(held || line.contains("release")).as(line).isTrue();
      return result(
          0, line.startsWith("thin_ls") ? ids() : line.startsWith("thin_delta") ? DELTA : "", "");
    }

    private String ids() {
      return "2 3276800 \n3 1310720 \n4       0 \n";
    }

    private CommandResult result(int exit, String out, String err) {
      return new CommandResult(exit, out, err, Duration.ofMillis(1), false);
    }
  }

  private String uuid(String name) throws StorageException {
    var inventory = lvm.inventory();
    return inventory
        .pool(name)
        .map(pool -> pool.uuid())
        .or(() -> inventory.volume("vg/" + name).map(volume -> volume.uuid()))
        .orElseThrow();
  }

  @Test
  void countsExclusiveAndSupersededBlocks() throws StorageException {
    assertThat(lvm.space().snapshotSpace(uuid("pool")))
        .containsExactly(new ReclaimableSnapshotSpace(uuid("home-snap"), 1310720, 50 * 65536));
    assertThat(asked.getFirst()).isEqualTo("dmsetup message vg-pool-tpool 0 reserve_metadata_snap");
    assertThat(asked.get(1)).endsWith("/dev/mapper/vg-pool_tmeta");
    assertThat(asked.getLast()).isEqualTo("dmsetup message vg-pool-tpool 0 release_metadata_snap");
    assertThat(lvm.space().snapshotSpace("no-pool")).isEmpty();
    assertThat(host.changes).isEmpty();
  }

  @Test
  void countsExclusiveBytesOfAnyVolume() throws StorageException {
    var thick = host.thick("thick", 10).uuid;
    var expected = Map.of(uuid("home"), 3276800L, uuid("home-snap"), 1310720L, thick, 40L << 20);
    assertThat(lvm.space().exclusiveBytes(expected.keySet(), ProgressMonitor.none()))
        .isEqualTo(expected);
    assertThat(held).isFalse();
  }

  @Test
  void releasesTheMetadataSnapshotOnFailure() throws StorageException {
    failing = "thin_ls";
    var pool = uuid("pool");
    assertThatThrownBy(() -> lvm.space().snapshotSpace(pool)).hasMessageContaining("thin_ls");
    assertThat(held).isFalse();
    failing = "thin_delta";
    assertThat(lvm.space().snapshotSpace(pool))
        .as("what is its alone is the least that it gives back")
        .containsExactly(new ReclaimableSnapshotSpace(uuid("home-snap"), 1310720, 1310720));
    assertThat(held).isFalse();
  }

  @Test
  void releasesOnlyItsOwnLeftoverReservation() throws Exception {
    var pool = uuid("pool");
    held = true;
    assertThatThrownBy(() -> lvm.space().snapshotSpace(pool)).hasMessageContaining("busy");
    assertThat(held).as("somebody else reads them").isTrue();
    var mark = directory.resolve("metadata-snapshots/here").resolve(pool);
    Files.writeString(mark, "");
    assertThat(lvm.space().snapshotSpace(pool)).hasSize(1);
    assertThat(held).isFalse();
    assertThat(mark).doesNotExist();
  }

  @Test
  void releasesALeftoverAtStartupWithoutSnapshots() throws Exception {
    var mark = directory.resolve("metadata-snapshots/here").resolve(uuid("pool"));
    Files.createDirectories(mark.getParent());
    Files.writeString(mark, "");
    held = true;
    host.lose(host.named("home-snap"));
    try (var _ = new PoolLockManager(directory.resolve("locks/here")).acquire(uuid("pool"), "it")) {
      lvm.recovery().unfinishedPlans();
      assertThat(held).as("another process still reads").isTrue();
    }
    lvm.recovery().unfinishedPlans();
    assertThat(held).isFalse();
    assertThat(mark).doesNotExist();
  }

  @Test
  void releasesALeftoverWhenMetadataIsTooFull() throws Exception {
    var pool = uuid("pool");
    var mark = directory.resolve("metadata-snapshots/here").resolve(pool);
    Files.createDirectories(mark.getParent());
    Files.writeString(mark, "");
    held = true;
    host.named("pool").metadata = "90.00";
    assertThatThrownBy(() -> lvm.space().snapshotSpace(pool))
        .hasMessageContaining("could fill up while it is read");
    assertThat(held).isFalse();
    assertThat(mark).doesNotExist();
  }

  @Test
  void aPoolWhoseMetadataCouldFillMeanwhileIsNotRead() throws StorageException {
    host.named("pool").metadata = "75.01";
    var pool = uuid("pool");
    assertThatThrownBy(() -> lvm.space().snapshotSpace(pool))
        .hasMessageContaining("could fill up while it is read");
    assertThat(asked).isEmpty();
  }
}
