package io.lumeo.lvm;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.block.StorageException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.common.json.Json;
import io.lumeo.lvm.SimulatedHost.InjectedFault;
import io.lumeo.lvm.SimulatedHost.SimulatedCrash;
import io.lumeo.lvm.plan.LvmPlanStep;
import io.lumeo.storage.Pool.AutoExtendRule;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.Change.FileSystemResize;
import io.lumeo.storage.plan.Plan;
import io.lumeo.storage.plan.PlanJournal;
import io.lumeo.storage.plan.PlanJournalEntry;
import io.lumeo.storage.plan.PlanOutcome.Result;
import io.lumeo.storage.plan.PoolLockManager;
import io.lumeo.storage.plan.TrashPlanner;
import io.lumeo.storage.plan.UnfinishedPlan;
import io.lumeo.storage.property.AutoExtend;
import io.lumeo.storage.property.DiscardPolicy;
import io.lumeo.storage.property.PropertyTable;
import io.lumeo.storage.property.VolumeSettings;
import io.lumeo.testing.SeededTest;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.io.TempDir;

/// Runs plans while commands fail, hang, are killed or print garbage, or Lumeo itself dies; a new
/// process then takes over. After any fault, every change to the host was journaled first, no lock
/// is left, and the plan is reported until it is completely finished or rolled back.
class PlanFaultInjectionTest {
  private static final Instant NOW = Instant.parse("2026-03-01T12:00:00Z");
  private static final String KEY = "/etc/cryptsetup-keys.d/one.key";
  private static final String OTHER_KEY = "/etc/cryptsetup-keys.d/other.key";
  private static final String GONE = TrashPlanner.NAME_PREFIX + "gone";

  @TempDir Path directory;

  @SeededTest(seeds = 250, nightly = 1000)
  void aPlanIsFinishedOrRolledBackAfterAnyFault(Random random) throws IOException {
    var host = host();
    var unjournaled = recordUnjournaledChanges(host);
    var change = change(host, random);
    var first = system(host, random.nextLong());
    var plan = first.plan(change);
    var fault = fault(random);
    host.inject(fault, random.nextInt(12 + 4 * plan.steps().size()));
    var before = host.shape();
    boolean succeeded = apply(first, plan);
    host.heal();
    if (!succeeded && !host.shape().equals(before)) {
      assertThat(isDone(plan) || !first.recovery().unfinishedPlans().isEmpty())
          .as("half done and not reported")
          .isTrue();
    }

    var second = system(host, random.nextLong());
    if (random.nextInt(3) == 0) {
      host.inject(fault(random), random.nextInt(20));
      endAll(second, random);
    }
    host.heal();
    second = system(host, random.nextLong());
    endAll(second, random);

    assertThat(unjournaled).as("done without the journal's knowledge").isEmpty();
    assertThat(second.recovery().unfinishedPlans()).isEmpty();
    noLockIsLeft();
    everythingIsWhole(host, change);
  }

  private static InjectedFault fault(Random random) {
    var all = List.of(InjectedFault.values());
    return all.get(random.nextInt(all.size()));
  }

  private LvmStorageSystem system(SimulatedHost host, long seed) {
    return new LvmStorageSystem(
        "host",
        host,
        directory,
        LvmDriverConfig.defaults(),
        InstantSource.fixed(NOW),
        new Random(seed));
  }

  private static SimulatedHost host() {
    var host = new SimulatedHost();
    host.blankDevices.add("/dev/sdc");
    host.thick("data", 50).with("ext4", "/srv");
    host.thick("logs", 50).with("xfs", "/var/log");
    host.thick("origin", 40).with("ext4", "");
    host.classic("origin-snap", "origin", 10);
    host.thick("secret", 50).encrypted("ext4", "/secret").tagged(VolumeTags.keyFile(KEY));
    host.thick("unused", 50).encrypted("xfs", "").tagged(VolumeTags.keyFile(KEY));
    host.pool("pool", 200);
    host.thin("home", "pool", 100).with("ext4", "");
    host.thin("mail", "pool", 100).with("xfs", "/mail");
    host.thin("home-snap", "pool", 100).tagged(VolumeTags.MANAGED, "lumeo.policy=p").origin =
        "home";
    host.thin("mail-snap", "pool", 100).tagged(VolumeTags.MANAGED).origin = "mail";
    host.thin("old", "pool", 10).tagged(VolumeTags.MANAGED);
    host.thin("copy", "pool", 10).tagged(VolumeTags.MANAGED, VolumeTags.copy("monday"));
    host.thin("arriving", "pool", 10)
        .tagged(
            VolumeTags.MANAGED, VolumeTags.copy("tuesday"), VolumeTags.incompleteCopy("monday"));
    host.thin(GONE, "pool", 10)
        .tagged(VolumeTags.MANAGED, VolumeTags.trash("gone-before"), VolumeTags.trashUntil(NOW));
    return host;
  }

  private static Change change(SimulatedHost host, Random random) {
    var none = new TreeSet<String>();
    long mib = 1 << 20;
    var changes =
        List.<Change>of(
            new Change.CreateSnapshot(
                uuid(host, "data"), "s", new Change.StoreSize.OfOrigin(20), true, true, none),
            new Change.CreateSnapshot(uuid(host, "home"), "s", null, false, true, none),
            new Change.CreateClone(uuid(host, "home-snap"), "c", true, none),
            new Change.CreateVolume(SimulatedHost.GROUP_UUID, "v", 100 * mib, none),
            new Change.CreateVolume(uuid(host, "pool"), "v", 100 * mib, none),
            new Change.CreateVolume(
                SimulatedHost.GROUP_UUID, "v", 100 * mib, none, KEY, null, VolumeSettings.NONE),
            new Change.CreateVolume(
                uuid(host, "pool"), "v", 100 * mib, none, KEY, null, VolumeSettings.NONE),
            new Change.ExtendVolume(uuid(host, "secret"), 300 * mib, FileSystemResize.GROW),
            new Change.Lock(uuid(host, "unused")),
            new Change.Unlock(uuid(host, "unused"), OTHER_KEY),
            new Change.BeginCopy(
                uuid(host, "pool"), "b", 100 * mib, null, "sunday", "far", NOW, none),
            new Change.BeginCopy(
                uuid(host, "pool"),
                "b",
                100 * mib,
                uuid(host, "copy"),
                "wednesday",
                "far",
                NOW,
                none),
            new Change.CompleteCopy(uuid(host, "arriving")),
            new Change.CreateThinPool(
                SimulatedHost.GROUP_UUID,
                "p",
                400 * mib,
                null,
                null,
                List.of("/dev/sda"),
                List.of("/dev/sdb"),
                null,
                none),
            new Change.ExtendVolume(uuid(host, "data"), 300 * mib, FileSystemResize.GROW),
            new Change.ExtendVolume(uuid(host, "logs"), 300 * mib, FileSystemResize.GROW),
            new Change.ExtendVolume(uuid(host, "home"), 500 * mib, FileSystemResize.GROW),
            new Change.ExtendVolume(uuid(host, "mail"), 500 * mib, FileSystemResize.GROW),
            new Change.ExtendSnapshotStore(uuid(host, "origin-snap"), 60 * mib),
            new Change.ExtendPoolData(uuid(host, "pool"), 1000 * mib),
            new Change.ExtendPoolMetadata(uuid(host, "pool"), 32 * mib),
            new Change.AddDevices(SimulatedHost.GROUP_UUID, List.of("/dev/sdc")),
            new Change.RollBack(uuid(host, "home"), uuid(host, "home-snap"), true, "safety"),
            new Change.RollBack(uuid(host, "mail"), uuid(host, "mail-snap"), true, "safety"),
            new Change.Trim(uuid(host, "mail")),
            Change.SetProperties.of(
                uuid(host, "pool"), PropertyTable.DISCARD, DiscardPolicy.NOPASSDOWN),
            Change.SetProperties.of(uuid(host, "pool"), PropertyTable.ERROR_IF_NO_SPACE, true),
            new Change.Activate(uuid(host, "home"), false),
            new Change.Rename(uuid(host, "home"), "house"),
            new Change.SetTags(uuid(host, "data"), new TreeSet<>(Set.of("a=b")), none),
            new Change.Trash(uuid(host, "old"), Duration.ofDays(7)),
            new Change.RestoreFromTrash(uuid(host, GONE)),
            new Change.Purge(uuid(host, GONE)),
            Change.SetProperties.of(
                uuid(host, "pool"),
                PropertyTable.AUTO_EXTEND,
                AutoExtend.of(new AutoExtendRule(70, 20, true, null))));
    return changes.get(random.nextInt(changes.size()));
  }

  private static String uuid(SimulatedHost host, String name) {
    return host.named(name).uuid;
  }

  /// Records each host change that has no started step or rollback in the journal.
  private List<List<String>> recordUnjournaledChanges(SimulatedHost host) {
    var unjournaled = new ArrayList<List<String>>();
    host.beforeEachChange(arguments -> {
      try {
        boolean known = false;
        for (var half : journal().unfinished()) {
          known |= speaksOf(journal().loadForResume(half.plan().id()).orElseThrow(), arguments);
        }
        if (!known) {
          unjournaled.add(arguments);
        }
      } catch (StorageException e) {
        throw new AssertionError(e);
      }
    });
    return unjournaled;
  }

  private PlanJournal<LvmPlanStep> journal() {
    return new PlanJournal<>(directory.resolve("plans/host"), LvmPlanStep.class);
  }

  private static boolean speaksOf(PlanJournalEntry<LvmPlanStep> entry, List<String> arguments) {
    for (int i = 0; i < entry.states().size(); i++) {
      var step = entry.draft().steps().get(i);
      boolean running =
          entry.states().get(i) == PlanJournalEntry.StepState.BEGUN
              && ends(step.arguments(), arguments);
      if (running || ends(step.undo(), arguments)) {
        return true;
      }
    }
    return false;
  }

  /// The host sees an LVM command without its leading arguments.
  private static boolean ends(List<String> whole, List<String> seen) {
    return whole.size() >= seen.size()
        && whole.subList(whole.size() - seen.size(), whole.size()).equals(seen);
  }

  /// Whether the plan succeeded before the fault occurred.
  private boolean isDone(Plan plan) throws IOException {
    var entry = directory.resolve("plans/host/ended").resolve(plan.id() + ".json");
    return Files.exists(entry)
        && Json.read(Files.readAllBytes(entry)) instanceof Map<?, ?> fields
        && String.valueOf(fields.get("ending")).matches("(DONE|DELAYED): .*");
  }

  private static boolean apply(LvmStorageSystem system, Plan plan) {
    try {
      return system.apply(plan, ProgressMonitor.none()).result() != Result.UNDONE;
    } catch (StorageException | SimulatedCrash e) {
      assertThat(e).isNotNull();
      return false;
    }
  }

  private static void endAll(LvmStorageSystem system, Random random) {
    try {
      for (var unfinished : system.recovery().unfinishedPlans()) {
        end(system, unfinished, random.nextBoolean());
      }
    } catch (StorageException | SimulatedCrash e) {
      assertThat(e).isNotNull(); // retried when the host has recovered
    }
  }

  /// Rolls the plan back if requested and possible; otherwise finishes it.
  private static void end(LvmStorageSystem system, UnfinishedPlan unfinished, boolean back)
      throws StorageException {
    if (back) {
      try {
        assertThat(system.recovery().undo(unfinished, ProgressMonitor.none()).result())
            .isEqualTo(Result.UNDONE);
        return;
      } catch (StorageException.Refused irreversible) {
        assertThat(irreversible).hasMessageContaining("finish the plan");
      }
    }
    system.recovery().resume(unfinished, ProgressMonitor.none());
  }

  private void noLockIsLeft() throws StorageException {
    new PoolLockManager(directory.resolve("locks/host"))
        .acquire(SimulatedHost.GROUP_UUID, "vg")
        .close();
  }

  private void everythingIsWhole(SimulatedHost host, Change change) {
    for (var lv : host.volumes.values()) {
      if (lv.hasFileSystem() && !lv.kind.equals("snapshot") && lv.origin.isEmpty()) {
        assertThat(lv.contentBytes)
            .as("%s is larger than its file system after %s", lv.name, change)
            .isEqualTo(lv.capacity());
      }
      assertThat(lv.name.startsWith("lumeo-meta-") || lv.name.startsWith("lumeo-verify-"))
          .as("a part is left: " + lv.name)
          .isFalse();
      boolean trashed = VolumeTags.trashedNameIn(lv.tags).isPresent();
      assertThat(lv.name.startsWith(TrashPlanner.NAME_PREFIX) && !trashed)
          .as("in the trash without its tags: " + lv.name)
          .isFalse();
    }
    if (change instanceof Change.RollBack rollBack && !rollBack.volume().isEmpty()) {
      assertThat(host.find("home-snap").isPresent() && host.find("mail-snap").isPresent())
          .as("the snapshots are kept")
          .isTrue();
      assertThat(host.find("home")).isPresent();
      assertThat(host.shape()).doesNotContain("lumeo-rollback-");
    }
    assertThat(leftNew()).isEmpty();
  }

  private List<Path> leftNew() {
    try (var files = Files.walk(directory)) {
      return files.filter(file -> file.toString().endsWith(".json")).filter(this::open).toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private boolean open(Path file) {
    return file.getParent().equals(directory.resolve("plans/host"));
  }
}
