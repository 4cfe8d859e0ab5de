package io.lumeo.testing;

import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.InvalidArgument;
import io.lumeo.block.StorageException.NotFound;
import io.lumeo.block.StorageException.Refused;
import io.lumeo.problem.Message;
import io.lumeo.storage.naming.VolumeRef;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.PlanBuilder;
import io.lumeo.storage.plan.PlanId;
import io.lumeo.storage.plan.VolumeNameAndTagUpdate;
import io.lumeo.storage.property.Property;
import io.lumeo.storage.property.PropertyTable;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import org.jspecify.annotations.Nullable;

/// The planning primitives of a [InMemoryStorageState], in the group of the first volume that is
/// looked up.
final class InMemoryPlanBuilder extends PlanBuilder<InMemoryPlanner.Effect, InMemoryPlanBuilder> {
  private final InMemoryStorageState store;
  private InMemoryStorageState.@Nullable Group group;

  InMemoryPlanBuilder(InMemoryStorageState store, Instant now) {
    super(
        PlanId.generate(
            now, new Random(store.groups.values().stream().mapToLong(one -> one.sequence).sum())));
    this.store = store;
  }

  InMemoryPlanBuilder in(InMemoryStorageState.Group wanted) {
    group = wanted;
    return this;
  }

  InMemoryPlanner.Draft draft() {
    return new InMemoryPlanner.Draft(Objects.requireNonNull(group), steps());
  }

  InMemoryStorageState.Content content(String uuid) throws NotFound {
    var volume = store.volumes.get(uuid);
    if (volume == null) {
      throw new NotFound("there is no volume %s".formatted(uuid));
    }
    group = Objects.requireNonNullElse(group, volume.group);
    return volume;
  }

  @Override
  protected List<Property<?>> supportedProperties() {
    return List.of(PropertyTable.MAX_IOPS, PropertyTable.MAX_BANDWIDTH, PropertyTable.AUTO_EXTEND);
  }

  @Override
  protected VolumeRef volume(String uuid) throws NotFound {
    return store.shown(content(uuid)).ref();
  }

  @Override
  protected Optional<VolumeRef> findByName(String storedName, @Nullable String owner) {
    return store.volumes.values().stream()
        .filter(volume -> volume.group == group && volume.name.equals(storedName))
        .findFirst()
        .map(volume -> store.shown(volume).ref());
  }

  @Override
  protected void checkName(String name, @Nullable String renamed) throws InvalidArgument {
    var traits = Objects.requireNonNull(group).standalone;
    if (traits != null && name.length() > traits.snapshotNames().maxLength()) {
      throw new InvalidArgument(
          "a name in a %s has at most %d characters; shorten %s"
              .formatted(traits.term(), traits.snapshotNames().maxLength(), name));
    }
  }

  @Override
  protected void checkRemovable(String uuid) throws StorageException {
    var volume = content(uuid);
    if (!volume.tags.contains(VolumeTags.MANAGED)) {
      throw new Refused("%s was not made by Lumeo".formatted(volume.name));
    }
    if (volume.open) {
      throw new StorageException.Busy("%s is open".formatted(volume.name));
    }
  }

  @Override
  protected void update(VolumeNameAndTagUpdate update) throws NotFound {
    var volume = content(update.uuid());
    step(
        update.title(),
        () -> {
          volume.name = update.storedName();
          volume.tags = update.tags();
        });
  }

  @Override
  protected InMemoryPlanBuilder remove(String uuid) throws NotFound {
    return step(
        Message.verbatim("remove %s permanently".formatted(content(uuid).name)),
        () -> store.volumes.remove(uuid));
  }

  InMemoryPlanBuilder step(Message title, Runnable action) {
    return addStep(new InMemoryPlanner.Effect(title.text(), action), title, List.of(), List.of());
  }
}
