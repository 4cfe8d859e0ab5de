package io.lumeo.storage.health;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.StorageException;
import io.lumeo.problem.Problem;
import io.lumeo.problem.ProblemCode;
import io.lumeo.problem.Remedy;
import io.lumeo.problem.RemedyAction;
import io.lumeo.storage.FileSystemInfo;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Pool;
import io.lumeo.storage.PoolTraits;
import io.lumeo.storage.ReclaimableSnapshotSpace;
import io.lumeo.storage.SpaceUsage;
import io.lumeo.storage.StorageCapability;
import io.lumeo.storage.Volume;
import io.lumeo.storage.naming.SnapshotNamingRules;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.Plan;
import io.lumeo.storage.property.AutoExtend;
import io.lumeo.storage.property.DiscardPolicy;
import io.lumeo.storage.property.PropertyTable;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

public class RemedyAdvisorTest {
  private static final long MIB = 1 << 20;
  private static final Pool GROUP = pool("vg", traits(false), HealthStatus.State.OK, 0);
  private static final Pool THIN = pool("thin", traits(true), HealthStatus.State.READ_ONLY, 15);
  private static final Pool OWN = pool("own", ownTraits(), HealthStatus.State.OUT_OF_SPACE, 1);
  private static final Volume DATA = volume("data", Volume.Kind.THICK, HealthStatus.State.OK);
  private static final Volume PHOTOS = volume("photos", Volume.Kind.THIN, HealthStatus.State.OK);
  private static final Volume SNAPSHOT =
      volume("snap", Volume.Kind.CLASSIC_SNAPSHOT, HealthStatus.State.OK);
  private static final Volume LOST =
      volume("lost", Volume.Kind.CLASSIC_SNAPSHOT, HealthStatus.State.INVALID, VolumeTags.MANAGED);
  private static final Volume TRASHED =
      volume(
          "old",
          Volume.Kind.THICK,
          HealthStatus.State.OK,
          VolumeTags.MANAGED,
          VolumeTags.trashUntil(Instant.EPOCH));

  private final RemedyAdvisor accepting = advisor(RemedyAdvisorTest::plan);

  @Test
  void anExtensionIsTheLargestThatFitsUpToAFifth() {
    for (long mib = 1004; mib < 1300; mib++) {
      assertThat(withCapacityFor(mib).extendData(THIN))
          .extracting(ChangeRemedyConverter::toChange)
          .containsExactly(new Change.ExtendPoolData("thin", Math.min(1200, mib / 4 * 4) * MIB));
    }
  }

  @Test
  void suggestsADeviceForAFullVolumeGroup() {
    says(
        withCapacityFor(1003).extendData(THIN),
        "This cannot be fixed now: no room.",
        "add-device vg /dev/a b --sudo");
  }

  @Test
  void suggestsTrimAndSnapshotDeletionForAFullPool() {
    var volumes =
        List.of(
            thin("web", null, 0),
            thin("a", "web", 1),
            thin("b", "web", 2),
            thin("newest", "web", 3));
    var inventory =
        new Inventory("here", Instant.EPOCH, List.of(GROUP, THIN), volumes, List.of(), List.of());
    var spaces =
        Map.of(
            "a", new ReclaimableSnapshotSpace("a", 20 * MIB, 0),
            "b", new ReclaimableSnapshotSpace("b", 30 * MIB, 0),
            "newest", new ReclaimableSnapshotSpace("newest", 90 * MIB, 0));
    assertThat(
            new RemedyAdvisor(inventory, RemedyAdvisorTest::plan, List.of())
                .withSnapshotSpace(spaces)
                .freeSpace(THIN))
        .extracting(ChangeRemedyConverter::toChange)
        .containsExactly(
            new Change.ExtendPoolData("thin", 1200 * MIB),
            new Change.Trim("web"),
            new Change.Delete("b"));
  }

  @Test
  void suggestsPurgingTheLargestTrashItem() {
    var volumes =
        Stream.of("a", "b")
            .map(name ->
                thin(name, "web", 1).withTags(new TreeSet<>(Set.of(VolumeTags.trash(name)))))
            .toList();
    var inventory =
        new Inventory("here", Instant.EPOCH, List.of(GROUP, THIN), volumes, List.of(), List.of());
    says(
        new RemedyAdvisor(inventory, RemedyAdvisorTest::plan, List.of())
            .withSnapshotSpace(Map.of("b", new ReclaimableSnapshotSpace("b", 1, 0)))
            .freeSpace(THIN),
        "extend-pool-data vg/thin 1200M",
        "The trash still uses space: purge it, or delete with --now to free space immediately.",
        "purge-from-trash vg/b");
  }

  @Test
  void doesNotSuggestPurgingEmptyVolumes() {
    var trashed = thin("a", null, 1).withTags(new TreeSet<>(Set.of(VolumeTags.trash("a"))));
    var empty = trashed.withUsage(new SpaceUsage(500 * MIB, 0), HealthStatus.ok());
    var inventory =
        new Inventory(
            "here", Instant.EPOCH, List.of(GROUP, THIN), List.of(empty), List.of(), List.of());
    says(
        new RemedyAdvisor(inventory, RemedyAdvisorTest::plan, List.of()).freeSpace(THIN),
        "extend-pool-data vg/thin 1200M");
  }

  @Test
  void suggestsMeasuringPossiblySharedVolumes() {
    var clone = trashedClone();
    var orphan =
        thin("orphan", null, 1)
            .withTags(new TreeSet<>(Set.of(VolumeTags.trash("orphan"), VolumeTags.CLONE)));
    var snapshot = trashed("monday", "web");
    var origin = trashed("web", null);

    for (var shared : List.of(clone, orphan, snapshot, origin)) {
      assertThat(adviceOn(shared, thin("tuesday", "web", 2)))
          .as(shared.name())
          .endsWith("measure-trash --system db1 # read-only")
          .noneMatch(line -> line.contains("purge-from-trash"));
    }
    var small = trashed("small", null).withUsage(new SpaceUsage(500 * MIB, MIB), HealthStatus.ok());
    assertThat(adviceOn(clone, small)).endsWith("purge-from-trash db1:vg/small");
  }

  @Test
  void aCountDecidesWhetherACloneIsPurgedForSpace() {
    var clone = trashedClone();

    assertThat(adviceOn(holdingAlone(clone, MIB))).endsWith("purge-from-trash db1:vg/clone");
    assertThat(adviceOn(holdingAlone(clone, 0)))
        .as("it may share them with other things in the trash")
        .anyMatch(line -> line.contains("The trash still uses space"))
        .noneMatch(line -> line.contains("-trash"));
  }

  private static Volume trashed(String name, @Nullable String origin) {
    return thin(name, origin, 1).withTags(new TreeSet<>(Set.of(VolumeTags.trash(name))));
  }

  private static Volume trashedClone() {
    return thin("clone", Volume.Kind.THIN, "web", 1)
        .withTags(new TreeSet<>(Set.of(VolumeTags.trash("clone"))));
  }

  private static Volume holdingAlone(Volume volume, long bytes) {
    return volume.withAttributes(Volume.Attributes.NONE.withExclusiveBytes(bytes));
  }

  private static List<String> adviceOn(Volume... volumes) {
    var inventory =
        new Inventory(
            "here", Instant.EPOCH, List.of(GROUP, THIN), List.of(volumes), List.of(), List.of());
    return new RemedyAdvisor(inventory, RemedyAdvisorTest::plan, List.of("--system", "db1"))
        .extendData(THIN).stream().map(Remedy::line).toList();
  }

  @Test
  void theTrashIsPurgedByTheFormerNameUnlessThatIsAmbiguous() {
    var junk = new TreeSet<>(Set.of(VolumeTags.trash("junk")));
    var first = thin("trashed-1", null, 1).withTags(junk);
    var second = thin("trashed-2", null, 2).withTags(junk);
    assertThat(purgeOfFirst(List.of(first))).isEqualTo("purge-from-trash vg/junk");
    assertThat(purgeOfFirst(List.of(first, second))).isEqualTo("purge-from-trash vg/trashed-1");
  }

  private static String purgeOfFirst(List<Volume> volumes) {
    var inventory =
        new Inventory("here", Instant.EPOCH, List.of(GROUP, THIN), volumes, List.of(), List.of());
    return new ChangeRemedyConverter(inventory, "")
        .toRemedy(new Change.Delete(volumes.getFirst().uuid()))
        .text();
  }

  private static Volume thin(String name, @Nullable String origin, int second) {
    return thin(
        name, origin == null ? Volume.Kind.THIN : Volume.Kind.THIN_SNAPSHOT, origin, second);
  }

  private static Volume thin(String name, Volume.Kind kind, @Nullable String origin, int second) {
    return new Volume(
        name,
        name,
        "thin",
        kind,
        500 * MIB,
        null,
        new SpaceUsage(500 * MIB, 400 * MIB),
        origin,
        Instant.ofEpochSecond(second),
        new TreeSet<>(),
        true,
        false,
        false,
        kind == Volume.Kind.THIN
            ? new FileSystemInfo("ext4", null, "/srv", new SpaceUsage(500 * MIB, MIB))
            : null,
        HealthStatus.ok(),
        Set.of(StorageCapability.TRIM));
  }

  @Test
  void problemsNameTheirSubjectsByUuid() {
    var problems = new ProblemCollector(accepting.inventory());
    problems.add(ProblemCode.POOL_INACTIVE, THIN, "inactive", List.of(Remedy.inspect("dmesg")));
    problems.add(ProblemCode.VOLUME_FAILED, DATA, "gone", List.of());
    assertThat(problems.result().problems())
        .extracting(Problem::subjectId)
        .containsExactly("thin", "data");
    assertThat(problems.result().problems().getFirst().remedies())
        .containsExactly(Remedy.inspect("dmesg"));
  }

  @Test
  void aRejectedChangeGetsNoCommand() {
    var refusing =
        advisor(_ -> {
          throw new StorageException.Busy("in use");
        });
    says(refusing.extendVolume(DATA), "This cannot be fixed now: in use.");
    says(refusing.repair(THIN), "This cannot be fixed now: in use.");
    assertThat(refusing.addDevice(GROUP))
        .extracting(Remedy::kind)
        .containsExactly(Remedy.Kind.MANUAL);
    assertThatThrownBy(() -> Remedy.inspect("lvextend").withKind(Remedy.Kind.CHANGE))
        .isInstanceOf(IllegalArgumentException.class);
  }

  @Test
  void aSnapshotThatIsLostIsNotExtended() {
    says(accepting.extendStore(SNAPSHOT), "extend-snapshot-store vg/snap 120M --sudo");
    says(accepting.extendStore(LOST), "trash-snapshot vg/lost 0s --sudo");
  }

  @Test
  void suggestsRemovingOnlyManagedVolumes() {
    says(accepting.remove(TRASHED), "purge-from-trash vg/old --sudo");
    assertThat(accepting.remove(DATA)).extracting(Remedy::kind).containsExactly(Remedy.Kind.MANUAL);
  }

  @Test
  void anyVolumeIsRemovableInAPoolWithoutForeignVolumes() {
    assertThat(accepting.remove(PHOTOS))
        .extracting(ChangeRemedyConverter::toChange)
        .containsExactly(new Change.Trash("photos", Duration.ofDays(7)));
  }

  @Test
  void extendsTheExhaustedResource() {
    says(accepting.extendFullResource(THIN), "extend-pool-metadata vg/thin 32M --sudo");
    says(
        accepting.extendFullResource(OWN),
        "extend-pool-data own 1200M --sudo",
        "Delete with --now to bypass the trash and free space immediately.");
    says(
        accepting.extendFullResource(
            pool("own", OWN.traits(), HealthStatus.State.OUT_OF_SPACE, 16)),
        "extend-pool-metadata own 32M --sudo");
    assertThat(
            accepting.extendFullResource(
                pool("thin", THIN.traits(), HealthStatus.State.READ_ONLY, 1)))
        .isEqualTo(accepting.check(THIN));
    says(accepting.repair(THIN), "repair-lvm-pool vg/thin --sudo");
    assertThat(accepting.repair(OWN).getLast().line()).isEqualTo("check-pool --sudo # read-only");
  }

  @Test
  void theSystemIsPartOfTheAddress() {
    var inventory = accepting.inventory();
    says(
        new RemedyAdvisor(inventory, RemedyAdvisorTest::plan, List.of("--system", "db1", "--sudo"))
            .extendVolume(DATA),
        "resize-volume db1:vg/data 6G --sudo");
    says(
        new RemedyAdvisor(inventory, RemedyAdvisorTest::plan, List.of("--dir", "my pool"))
            .extendMetadata(OWN),
        "extend-pool-metadata ./my pool:own 32M");
  }

  @Test
  void remoteHostToolsRunOnThatHost() {
    var far = accepting.withShell(new HostShell("me@db1", true)).withSnapshotSpace(Map.of());
    says(
        List.of(
            far.inspect("dmesg | grep -i error"),
            far.targeted(RemedyAction.LIST_PLANS.of().readOnly())),
        "ssh me@db1 'sudo dmesg | grep -i error' # read-only",
        "list-plans --sudo # read-only");
  }

  @Test
  void aRefusalNamesNoCommandThatWouldReachAnotherSystem() {
    says(
        refusingWith(
                "it is locked",
                RemedyAction.UNLOCK_VOLUME.of("vg/data").withInstruction("name its key: {command}"))
            .repair(THIN),
        "This cannot be fixed now: it is locked; name its key: unlock-volume vg/data --sudo");
    says(
        refusingWith(
                "it has failed",
                RemedyAction.CHECK_POOL.of().withInstruction("check it with '{command}'"),
                Remedy.manual("be quick"))
            .repair(THIN),
        "This cannot be fixed now: it has failed; be quick.");
  }

  private static RemedyAdvisor refusingWith(String why, Remedy... remedies) {
    return advisor(_ -> {
      throw new StorageException.Refused(why, remedies);
    });
  }

  @Test
  void neitherTheNewestSnapshotNorAPolicysNorOneThatIsRefusedIsOfferedForDeletion() {
    var web = thin("web", null, 0);
    var volumes =
        List.of(
            web,
            thin("held", "web", 1),
            thin("hourly", "web", 2).withTags(new TreeSet<>(Set.of("lumeo.policy=hourly"))),
            thin("large", "web", 4),
            thin("old", "web", 3),
            thin("newest", "web", 5));
    var spaces = new HashMap<String, ReclaimableSnapshotSpace>();
    for (var name : List.of("held", "hourly", "newest")) {
      spaces.put(name, new ReclaimableSnapshotSpace(name, 90 * MIB, 0));
    }
    spaces.put("large", new ReclaimableSnapshotSpace("large", 30 * MIB, 0));
    spaces.put("old", new ReclaimableSnapshotSpace("old", 20 * MIB, 0));
    var advisor =
        new RemedyAdvisor(
                new Inventory(
                    "here", Instant.EPOCH, List.of(GROUP, THIN), volumes, List.of(), List.of()),
                change -> {
                  if (change.equals(new Change.Delete("held"))) {
                    throw new StorageException.Refused("it is held");
                  }
                  return plan(change);
                },
                List.of())
            .withSnapshotSpace(spaces);

    assertThat(advisor.deleteLargestSnapshot(THIN))
        .extracting(ChangeRemedyConverter::toChange)
        .containsExactly(new Change.Delete("large"));
    assertThat(advisor.deleteOldestSnapshot(web))
        .extracting(ChangeRemedyConverter::toChange)
        .containsExactly(new Change.Delete("old"));
  }

  @Test
  void commandIsDerivedFromChange() {
    says(accepting.extendVolume(DATA), "resize-volume vg/data 6G --sudo");
    says(accepting.propose(new Change.GrowFileSystem("data")), "resize-volume vg/data --sudo");
    says(
        accepting.propose(new Change.Maintain("vg", Change.MaintenanceTask.RESIZE)),
        "maintain-lvm resize vg --sudo");
    assertThatThrownBy(() -> accepting.propose(new Change.Activate("data", false)))
        .hasMessageContaining("no remedy action");
  }

  @Test
  void remedyContainsCompleteChange() {
    for (var change :
        List.of(
            new Change.ExtendPoolMetadata("thin", MIB + 512),
            new Change.ExtendSnapshotStore("snap", MIB),
            new Change.ExtendVolume("data", MIB, Change.FileSystemResize.GROW),
            new Change.GrowFileSystem("data"),
            Change.SetProperties.of("thin", PropertyTable.DISCARD, DiscardPolicy.PASSDOWN),
            Change.SetProperties.of(
                "thin",
                PropertyTable.AUTO_EXTEND,
                AutoExtend.of(new Pool.AutoExtendRule(70, 20, true, null))),
            new Change.Purge("old"),
            new Change.AddDevices("vg", List.of("/dev/a b")),
            new Change.RepairPoolMetadata("thin"),
            new Change.Activate("data", true),
            new Change.Maintain("vg", Change.MaintenanceTask.BACKUP))) {
      assertThat(accepting.propose(change))
          .map(ChangeRemedyConverter::toChange)
          .containsExactly(change);
    }
  }

  private static void says(List<Remedy> advice, String... lines) {
    assertThat(advice).extracting(Remedy::line).containsExactly(lines);
  }

  private static RemedyAdvisor withCapacityFor(long mib) {
    return advisor(change -> {
      if (change instanceof Change.ExtendPoolData data && data.sizeBytes() > mib * MIB) {
        throw new StorageException.OutOfSpace("no room", 1);
      }
      return plan(change);
    });
  }

  private static Plan plan(Change change) {
    var steps = List.of(new Plan.Step("do it", List.of(), List.of()));
    return new Plan("", "", change, "", 0, List.of(), steps, List.of(), List.of());
  }

  private static RemedyAdvisor advisor(RemedyAdvisor.PlanFunction planning) {
    var free = new Inventory.Device("d", "/dev/a b", "", new SpaceUsage(MIB, 0), false);
    return new RemedyAdvisor(
        new Inventory(
            "here",
            Instant.EPOCH,
            List.of(GROUP, THIN, OWN),
            List.of(DATA, SNAPSHOT, LOST, TRASHED, PHOTOS),
            List.of(free),
            List.of()),
        planning,
        List.of("--sudo"));
  }

  public static PoolTraits traits(boolean thin) {
    var remedies =
        new PoolRemedies(
            Map.of(
                "add-devices", RemedyAction.ADD_DEVICE,
                "extend-snapshot-store", RemedyAction.EXTEND_SNAPSHOT_STORE,
                "repair-pool-metadata", RemedyAction.REPAIR_LVM_POOL,
                "activate", RemedyAction.ACTIVATE_VOLUME,
                "maintain", RemedyAction.MAINTAIN_LVM),
            "Check {name}.",
            null,
            Remedy.manual("Add a disk to {name}."));
    return new PoolTraits(
        "pool", thin, true, null, thin, null, SnapshotNamingRules.DEFAULT, remedies);
  }

  private static PoolTraits ownTraits() {
    return new PoolTraits(
        "Lumeo pool",
        true,
        false,
        null,
        false,
        null,
        SnapshotNamingRules.DEFAULT,
        new PoolRemedies(
            Map.of(),
            "Stop the process that has the pool open, then check the pool.",
            RemedyAction.CHECK_POOL.of().readOnly(),
            Remedy.manual("Free some space on the file system that holds the files of {name}.")));
  }

  private static Pool pool(
      String name, PoolTraits traits, HealthStatus.State state, long metadataMib) {
    return new Pool(
        name,
        name,
        traits,
        name.equals("thin") ? "vg" : null,
        new SpaceUsage(1000 * MIB, 900 * MIB),
        new SpaceUsage(16 * MIB, metadataMib * MIB),
        4 * MIB,
        1,
        null,
        new TreeSet<>(),
        new HealthStatus(state, ""),
        Set.of());
  }

  private static Volume volume(
      String name, Volume.Kind kind, HealthStatus.State state, String... tags) {
    return new Volume(
        name,
        name,
        kind == Volume.Kind.THIN ? "own" : "vg",
        kind,
        5L << 30,
        null,
        new SpaceUsage(100 * MIB, 0),
        null,
        null,
        new TreeSet<>(List.of(tags)),
        true,
        false,
        false,
        null,
        new HealthStatus(state, ""),
        Set.of());
  }
}
