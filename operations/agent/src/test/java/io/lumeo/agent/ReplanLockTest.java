package io.lumeo.agent;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.block.StorageException;
import io.lumeo.changes.AuditIntent;
import io.lumeo.changes.ChangeAuthor;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.lvm.LvmDriverConfig;
import io.lumeo.lvm.LvmStorageSystem;
import io.lumeo.lvm.SimulatedHost;
import io.lumeo.storage.ForwardingStorageSystem;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.Plan;
import io.lumeo.storage.plan.PlanOutcome;
import io.lumeo.storage.plan.PoolLockManager;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests changes on a volume group that another writer modifies whenever it can get the lock.
class ReplanLockTest {
  private final SimulatedHost host = new SimulatedHost();
  private final Change rename = new Change.Rename(host.thick("old", 10).uuid, "new");

  /// For each applied plan, whether the other writer came first.
  private final List<Boolean> overtaken = new ArrayList<>();

  @TempDir Path directory;
  private AgentFixture fixture;
  private StorageSystem contended;

  @BeforeEach
  void open() throws IOException {
    fixture = new AgentFixture(directory);
    var lvm =
        new LvmStorageSystem(
            "host", host, directory, LvmDriverConfig.defaults(), fixture.time, new Random(1));
    contended =
        new ForwardingStorageSystem(lvm) {
          @Override
          public PlanOutcome apply(Plan plan, ProgressMonitor progress) throws StorageException {
            overtaken.add(tryOtherChange());
            return super.apply(plan, progress);
          }
        };
  }

  @AfterEach
  void close() throws IOException {
    fixture.close();
  }

  @Test
  void scheduledChangeIsOvertakenOnlyOnce() throws Exception {
    var intent = AuditIntent.scheduled("test", "volume.rename", "host", rename.subject());

    var result =
        fixture.changes().attempt(contended, intent, rename, "due", ProgressMonitor.none());

    assertThat(result.isSuccess()).as(result.message()).isTrue();
    assertRenamedAndUnlocked();
  }

  @Test
  void manualChangeIsOvertakenOnlyOnce() throws Exception {
    fixture.changes().change(contended, ChangeAuthor.manual("uid:0", "anna", "local"), rename);

    assertRenamedAndUnlocked();
  }

  private void assertRenamedAndUnlocked() throws StorageException {
    assertThat(host.find("new")).isPresent();
    assertThat(overtaken).containsExactly(true, false);
    assertThat(tryOtherChange()).as("the lock is released").isTrue();
  }

  private boolean tryOtherChange() throws StorageException {
    var locks = new PoolLockManager(directory.resolve("locks/host"));
    try (var held = locks.tryAcquire(SimulatedHost.GROUP_UUID, "vg").orElse(null)) {
      if (held != null) {
        host.sequence++;
      }
      return held != null;
    }
  }
}
