package io.lumeo.ceph;

import static io.lumeo.ceph.CephTestClient.tags;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.StalePlan;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.storage.content.VolumeFileSystemInspector;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.Change;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests that Lumeo instances on two hosts do not lose each other's updates.
class TwoHostsTest {
  private static final String HOLD = VolumeTags.hold("audit");

  private final InMemoryCeph host = new InMemoryCeph();
  private Instant now = Instant.EPOCH;
  private Path directory;
  private CephTestClient here;
  private String db;
  private String monday;

  @BeforeEach
  void begin(@TempDir Path own) throws StorageException {
    directory = own;
    here = open("here");
    db = here.create(here.pool("rbd"), "db");
    monday = here.snapshot(db, "monday");
  }

  private CephTestClient open(String state) throws StorageException {
    return CephTestClient.of(host, Map.of(), directory.resolve(state), () -> now);
  }

  /// As another host that has the lock.
  private void holdMonday() {
    var labels = Objects.requireNonNull(host.omaps.get("rbd"));
    labels.compute(labels.lastKey(), (_, it) -> it.replace("[", "[\"" + HOLD + "\","));
  }

  @Test
  void aLabelIsReadAndWrittenUnderTheLock() throws StorageException {
    var plan = here.system().plan(new Change.SetTags(monday, tags("a"), tags()));
    var underLock = new ArrayList<Boolean>();
    host.before =
        line -> {
          if (line.contains(RbdVolumeLabel.OBJECT) && !line.contains("lock")) {
            underLock.add(host.locks.containsKey("rbd"));
          }
        };

    here.system().apply(plan, ProgressMonitor.none());

    assertThat(underLock).containsExactly(true, true, true);
    assertThat(host.locks).isEmpty();
  }

  @Test
  void aWaitingHostSeesTheOthersHold() throws StorageException {
    var plan = here.system().plan(new Change.SetTags(monday, tags("a"), tags()));
    host.locks.put("rbd", "there");
    host.before =
        line -> {
          if (line.contains("lock") && line.contains("info") && host.locks.remove("rbd", "there")) {
            holdMonday();
          }
        };

    assertThatThrownBy(() -> here.system().apply(plan, ProgressMonitor.none()))
        .isInstanceOf(StalePlan.class);

    here.apply(plan.change());
    assertThat(here.volume(monday).tags()).contains("a", HOLD);
  }

  @Test
  void remainingStepsAreRecheckedAfterLockExpires() throws StorageException {
    host.before =
        line -> {
          if (line.contains("rollback")) {
            now = now.plusSeconds(3600);
            host.locks.clear();
            holdMonday();
          }
        };

    assertThatThrownBy(() -> here.apply(new Change.RollBack(db, monday, false, null)))
        .hasMessageContaining("now has a hold");

    assertThat(here.paths("rbd")).contains("db@monday");
  }

  @Test
  void aListingThatOutlastedTheLockIsNotBelieved() throws StorageException {
    var hasListed = new AtomicBoolean();
    host.before =
        line -> {
          if (line.contains("rollback") || line.contains("listomapvals")) {
            now = now.plusSeconds(3600);
            host.locks.clear();
            hasListed.set(line.contains("listomapvals"));
          } else if (line.contains("lock") && hasListed.getAndSet(false)) {
            holdMonday(); // at the last moment at which another host can
          }
        };

    assertThatThrownBy(() -> here.apply(new Change.RollBack(db, monday, false, null)))
        .hasMessageContaining("now has a hold");

    assertThat(here.paths("rbd")).contains("db@monday");
  }

  @Test
  void theCloneOfAnotherHostsInspectionIsLeftToItForADay() throws StorageException {
    here.apply(new Change.CreateClone(monday, "lumeo-verify-1", true, tags(VolumeTags.VERIFY)));
    var there = open("there").system();

    assertThat(here.system().recovery().unfinishedPlans()).hasSize(1);
    assertThat(there.recovery().unfinishedPlans()).isEmpty();
    assertThat(cloneOfHere().system().recovery().unfinishedPlans()).isEmpty();
    now = now.plusSeconds(25 * 3600);
    assertThat(there.recovery().unfinishedPlans()).hasSize(1);
  }

  /// Another machine with the same state directory.
  private CephTestClient cloneOfHere() {
    var machine = new MachineIdentity("twin", "boot");
    return new CephTestClient(
        new CephStorageSystem(
            "ceph",
            here.other(),
            VolumeFileSystemInspector.NONE,
            directory.resolve("here"),
            machine,
            () -> now),
        here.other());
  }

  @Test
  void noCookieIsWrittenThroughALink() throws Exception {
    var precious = Files.writeString(directory.resolve("precious"), "as it was");
    Files.createSymbolicLink(
        directory.resolve("here/locks/ceph/" + here.pool("rbd") + ".cookie"), precious);

    here.apply(new Change.SetTags(db, tags("a"), tags()));

    assertThat(precious).hasContent("as it was");
  }

  @Test
  void aStateDirectoryKeepsItsCookieAndSharesItWithNoOther() throws StorageException {
    var cookies = new ArrayList<String>();
    host.before =
        line -> {
          if (line.contains("setomapval")) {
            cookies.add(host.locks.get("rbd"));
          }
        };

    here.apply(new Change.SetTags(db, tags("a"), tags()));
    open("here").apply(new Change.SetTags(db, tags("b"), tags()));
    open("there").apply(new Change.SetTags(db, tags("c"), tags()));
    cloneOfHere().apply(new Change.SetTags(db, tags("d"), tags()));

    assertThat(cookies.getFirst())
        .isEqualTo(cookies.get(1))
        .isNotIn(cookies.get(2), cookies.get(3));
    assertThat(here.volume(db).tags()).contains("a", "b", "c");
  }
}
