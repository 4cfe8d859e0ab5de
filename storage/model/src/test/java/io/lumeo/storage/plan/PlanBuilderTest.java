package io.lumeo.storage.plan;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.AlreadyExists;
import io.lumeo.block.StorageException.InvalidArgument;
import io.lumeo.block.StorageException.Refused;
import io.lumeo.block.holder.VolumeHolders;
import io.lumeo.problem.Message;
import io.lumeo.storage.naming.NbdExportNameResolver;
import io.lumeo.storage.naming.SnapshotAliasMapper;
import io.lumeo.storage.naming.VolumeRef;
import io.lumeo.storage.naming.VolumeTags;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/// Tests the shared rules with a driver that applies each change immediately.
class PlanBuilderTest {
  private static final PlanId ID = PlanId.generate(Instant.EPOCH, new Random(1));
  private final Map<String, VolumeRef> stored = new TreeMap<>();
  private VolumeHolders holders = VolumeHolders.NONE;

  PlanBuilderTest() {
    for (var name : List.of("a", "b")) {
      stored.put(name, new VolumeRef(name, name, false, null, Set.of(VolumeTags.sectorSize(4096))));
    }
  }

  @Test
  void aSecondSnapshotOfOneNameGetsAnAlias() throws StorageException {
    var name = "x".repeat(127);
    assertThat(snapshot("a", name).storedName()).isEqualTo(name);
    var second = snapshot("b", name);
    assertThat(second.name()).isEqualTo(name);
    assertThat(second.storedName()).hasSize(29);
    assertThat(SnapshotAliasMapper.nameOf("renamed+outside", second.tags()))
        .isEqualTo("renamed+outside");
    stored.remove("id-a" + name);
    assertThatThrownBy(() -> snapshot("b", name)).isInstanceOf(AlreadyExists.class);
  }

  @Test
  void namesWithinOnePlanAreDistinct() throws StorageException {
    var plan = new Builder();
    plan.newSnapshot("a", "s", Set.of());
    assertThat(plan.newSnapshot("b", "s", Set.of()).storedName()).startsWith("s+");
    assertThatThrownBy(() -> plan.newSnapshot("a", "s", Set.of()))
        .isInstanceOf(AlreadyExists.class);
  }

  @Test
  void invalidNamesTagsAndSizesAreRefused() {
    var plan = new Builder();
    assertThatThrownBy(() -> plan.newVolume("a", Set.of())).isInstanceOf(AlreadyExists.class);
    assertThatThrownBy(() -> plan.newVolume("-v", Set.of())).isInstanceOf(InvalidArgument.class);
    assertThatThrownBy(() -> plan.newVolume("v", Set.of("a b")))
        .isInstanceOf(InvalidArgument.class);
    assertThatThrownBy(() -> plan.newVolume("v", Set.of("lumeo.alias=v/w")))
        .isInstanceOf(Refused.class);
    assertThatThrownBy(() -> PlanBuilder.checkSize(513)).isInstanceOf(InvalidArgument.class);
  }

  @Test
  void aCloneInheritsTheSectorSize() throws StorageException {
    assertThat(new Builder().newClone(new Change.CreateClone("a", "c", true, tags())).tags())
        .contains(
            VolumeTags.CLONE,
            VolumeTags.MANAGED,
            VolumeTags.origin("a"),
            VolumeTags.sectorSize(4096));
  }

  @Test
  void anIncompleteCopyCanOnlyBePurged() throws StorageException {
    var copy =
        new Builder()
            .newCopy(
                new Change.BeginCopy(
                    "p", "c", 512, snapshot("a", "s").uuid(), "far", "v", Instant.EPOCH, tags()));
    stored.put("c", new VolumeRef("c", "c", false, "v", copy.tags()));
    assertThatThrownBy(() -> new Builder().checkContent(new Change.Trim("c")))
        .hasMessageContaining("incomplete copy");
    trash().purge(new Change.Purge("c"));
    assertThat(stored).doesNotContainKey("c");
  }

  @Test
  void aRenameDropsTheAlias() throws StorageException {
    snapshot("a", "s");
    var rename = new Change.Rename(snapshot("b", "s").uuid(), "t");
    assertThat(new Builder().rename(rename).build("test", rename, "p", 1).plan().expected())
        .containsExactly("'s' is renamed to 't'");
    assertThat(stored.get(rename.volume()).tags())
        .noneMatch(tag -> tag.startsWith(SnapshotAliasMapper.TAG));
    assertThat(new Builder().rename(rename).steps()).isEmpty();
  }

  @Test
  void aHoldPreventsDeletion() throws StorageException {
    new Builder().setTags(new Change.SetTags("a", tags(VolumeTags.hold("ann")), tags()));
    assertThatThrownBy(() -> trash().delete(new Change.Delete("a")))
        .hasMessageContaining("held by ann");
    new Builder().setTags(new Change.SetTags("a", tags(), tags(VolumeTags.hold("ann"))));
    trash().delete(new Change.Delete("a"));
    assertThat(stored).doesNotContainKey("a");
  }

  @Test
  void anExpiryIsOnlyBroughtForward() throws StorageException {
    var purge = new Change.Purge("a");
    assertThatThrownBy(() -> trash().purge(purge)).hasMessageContaining("not in the trash");
    assertThat(trash().trash(new Change.Trash("a", Duration.ofDays(1))).steps())
        .singleElement()
        .matches(step -> step.entersTrash() && step.renames());
    assertThat(trash().trash(new Change.Trash("a", Duration.ofDays(2))).steps()).isEmpty();
    assertThatThrownBy(() -> trash().purge(purge)).hasMessageContaining("stays in the trash");
    trash().trash(new Change.Trash("a", Duration.ZERO));
    trash().purge(purge);
    assertThat(stored).doesNotContainKey("a");
  }

  @Test
  void aSnapshotIsRestoredAlthoughAnotherVolumeUsesItsName() throws StorageException {
    var uuid = snapshot("a", "s").uuid();
    trash().trash(new Change.Trash(uuid, Duration.ZERO));
    snapshot("b", "s");
    assertThat(trash().restore(new Change.RestoreFromTrash(uuid)).steps())
        .singleElement()
        .matches(VolumeNameAndTagUpdate::leavesTrash);
    assertThat(stored.get(uuid).name()).isEqualTo("s");
  }

  @Test
  void exportsAreFoundByAnyUnambiguousName() throws Exception {
    var first = snapshot("a", "s");
    var second = snapshot("b", "s");
    var only = snapshot("b", "t");
    snapshot("a", "b");
    var names = new NbdExportNameResolver(List.copyOf(stored.values()));
    assertThat(names.find("a@s")).contains(first);
    assertThat(names.find("t")).contains(only);
    assertThat(names.find("b")).contains(stored.get("b"));
    assertThat(names.find("a@t")).isEmpty();
    assertThat(names.findSibling(only.uuid(), "s")).contains(second);
    assertThat(names.uriPath(second)).isEqualTo("b@s");
    assertThatThrownBy(() -> names.find("s")).hasMessageContaining("a@s, b@s");
  }

  @Test
  void anExtensionNeverShrinks() throws StorageException {
    var change = new Change.ExtendVolume("a", 1024, Change.FileSystemResize.LEAVE);
    assertThat(new Builder().describeExtension(change, 512).map(Message::text))
        .contains("extend 'a' to 1 KiB");
    assertThat(new Builder().describeExtension(change, 1024)).isEmpty();
    assertThatThrownBy(() -> new Builder().describeExtension(change, 2048))
        .isInstanceOf(InvalidArgument.class);
  }

  @Test
  void aRollbackWithoutSafetySnapshotWarns() throws StorageException {
    var change = new Change.RollBack("a", snapshot("a", "s").uuid(), true, null);
    var builder = new Builder();
    builder.checkWritable(change.subject());
    assertThat(builder.describeRollback(change, 512, 512)).hasToString("roll 'a' back to 's'");
    assertThat(builder.build("test", change, "p", 1).plan().notes())
        .singleElement()
        .asString()
        .contains("will be lost");
    assertThatThrownBy(() -> builder.checkWritable(change.snapshot()))
        .hasMessageContaining("is a snapshot");
  }

  @Test
  void aHolderProtectsItsVolumeUntilItIsDetached() throws StorageException {
    var rename = new Change.Rename("a", "c");
    updateHolders(Change.HolderAction.PUBLISH);

    for (var change : List.<Change>of(rename, new Change.Activate("a", false))) {
      assertThatThrownBy(() -> new Builder().checkNotAttached(change))
          .isInstanceOf(StorageException.Busy.class)
          .hasMessageContaining("'a' is attached by node@one");
    }
    assertThatThrownBy(() ->
            new Builder()
                .setTags(new Change.SetTags("a", tags(), tags("lumeo.attached-by=1:m:rw:web@one"))))
        .hasMessageContaining("reserved");
    updateHolders(Change.HolderAction.DETACH);
    new Builder().checkNotAttached(rename);
  }

  private void updateHolders(Change.HolderAction action) throws StorageException {
    holders =
        new Builder()
            .updateHolders(new Change.UpdateHolders("a", action, List.of("one")))
            .orElseThrow()
            .next();
  }

  private VolumeRef snapshot(String volume, String name) throws StorageException {
    var naming = new Builder().newSnapshot(volume, name, Set.of());
    var snapshot =
        new VolumeRef("id-" + volume + name, naming.storedName(), true, volume, naming.tags());
    stored.put(snapshot.uuid(), snapshot);
    return snapshot;
  }

  private TrashPlanner<Builder> trash() {
    return new TrashPlanner<>(new Builder());
  }

  private static SortedSet<String> tags(String... tags) {
    return new TreeSet<>(List.of(tags));
  }

  private final class Builder extends PlanBuilder<VolumeNameAndTagUpdate, Builder> {
    Builder() {
      super(ID);
    }

    @Override
    protected VolumeHolders holders(String uuid) {
      return holders;
    }

    @Override
    protected VolumeRef volume(String uuid) {
      return Objects.requireNonNull(stored.get(uuid));
    }

    @Override
    protected Optional<VolumeRef> findByName(String name, @Nullable String owner) {
      return stored.values().stream().filter(one -> one.storedName().equals(name)).findFirst();
    }

    @Override
    protected void update(VolumeNameAndTagUpdate update) {
      var old = update.volume();
      stored.put(
          old.uuid(),
          new VolumeRef(
              old.uuid(), update.storedName(), old.isSnapshot(), old.origin(), update.tags()));
      addStep(update, update.title(), List.of(), List.of());
    }

    @Override
    protected Builder remove(String uuid) {
      stored.remove(uuid);
      return this;
    }
  }
}
