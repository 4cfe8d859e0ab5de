package io.lumeo.cluster.driver;

import io.lumeo.block.StorageException;
import io.lumeo.block.holder.VolumeHolders;
import io.lumeo.cluster.protocol.ClusterVolumeChange;
import io.lumeo.cluster.protocol.status.VolumeInfo;
import io.lumeo.problem.Message;
import io.lumeo.storage.naming.VolumeRef;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.Plan;
import io.lumeo.storage.plan.PlanBuilder;
import io.lumeo.storage.plan.PlanId;
import io.lumeo.storage.plan.VolumeNameAndTagUpdate;
import io.lumeo.storage.property.Property;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/// Builds plans for a cluster. The masters apply a plan as one atomic batch, so a step is only a
/// title.
final class ClusterPlanBuilder extends PlanBuilder<Message, ClusterPlanBuilder> {
  private final VolumeLookup catalog;
  private final long sequence;
  private final List<ClusterVolumeChange> batch = new ArrayList<>();
  private final SortedMap<String, Long> sizesBefore = new TreeMap<>();
  private final Map<String, VolumeInfo> known = new HashMap<>();

  /// @param sequence the masters' sequence number when the plan was made
  ClusterPlanBuilder(PlanId id, long sequence, VolumeLookup catalog) {
    super(id);
    this.sequence = sequence;
    this.catalog = catalog;
  }

  /// Reads each volume once, so that [#requireUnchangedTags] requires the tags that the rules have
  /// checked.
  VolumeLookup catalog() {
    return uuid -> {
      if (!known.containsKey(uuid)) {
        catalog.find(uuid).ifPresent(volume -> known.put(uuid, volume));
      }
      return Optional.ofNullable(known.get(uuid));
    };
  }

  @Override
  protected VolumeRef volume(String uuid) throws StorageException {
    return catalog().get(uuid).ref();
  }

  @Override
  protected List<Property<?>> supportedProperties() {
    return ClusterVolumeOptions.SUPPORTED;
  }

  @Override
  protected VolumeHolders holders(String uuid) throws StorageException {
    return catalog().get(uuid).holdersOrNone();
  }

  /// Ignores what this plan created: the masters recognize a plan that is submitted again.
  @Override
  protected Optional<VolumeRef> findByName(String storedName, @Nullable String owner)
      throws StorageException {
    return catalog
        .find(storedName)
        .filter(volume -> !volume.tags().contains(VolumeTags.planTag(id())))
        .map(VolumeInfo::ref);
  }

  /// The masters neither serve a volume in the trash nor reserve space for it.
  @Override
  protected void update(VolumeNameAndTagUpdate update) throws StorageException {
    var volume = catalog().get(update.uuid());
    Boolean trashed = (update.entersTrash() || update.leavesTrash()) ? update.entersTrash() : null;
    if (trashed != null || volume.trashed()) {
      requireUnchangedTags(volume);
    }
    requireVolume(volume)
        .step(
            update.title(),
            new ClusterVolumeChange.Update(
                volume.uuid(),
                update.renames() ? update.storedName() : null,
                List.copyOf(update.addedTags()),
                List.copyOf(update.removedTags()),
                trashed,
                null));
  }

  @Override
  protected ClusterPlanBuilder remove(String uuid) throws StorageException {
    var volume = catalog().get(uuid);
    var name = volume.ref().name();
    return requireUnchangedTags(volume)
        .require("'%s' has %s", name, VolumeTags.describe(volume.tags()))
        .step(Message.of("permanently remove '%s'", name), new ClusterVolumeChange.Delete(uuid))
        .expect("'%s' is removed", name)
        .note("this cannot be undone");
  }

  long sequence() {
    return sequence;
  }

  ClusterPlanBuilder requireVolume(VolumeInfo volume) {
    addVolume(volume.uuid());
    sizesBefore.put(volume.uuid(), volume.sizeBytes());
    return require("'%s' has UUID %s", volume.name(), volume.uuid());
  }

  /// Also requires unchanged tags, so that the masters reject the batch after a concurrent hold or
  /// restore from any client.
  ClusterPlanBuilder requireUnchangedTags(VolumeInfo volume) {
    batch.addFirst(new ClusterVolumeChange.RequireTags(volume.uuid(), volume.tags()));
    return requireVolume(volume);
  }

  /// Adds a step that runs on the client.
  ClusterPlanBuilder step(Message title) {
    return addStep(title, title, List.of(), List.of());
  }

  ClusterPlanBuilder step(Message title, ClusterVolumeChange change) {
    batch.add(change);
    return step(title);
  }

  /// Returns a deterministic UUID for a volume that this plan creates.
  String newVolumeUuid(String name) {
    var uuid =
        UUID.nameUUIDFromBytes((id() + "/" + name).getBytes(StandardCharsets.UTF_8)).toString();
    addVolume(uuid);
    require("no volume is named '%s'", name);
    return uuid;
  }

  /// Returns the change to submit to the masters, if any.
  Optional<ClusterVolumeChange> batch() {
    return batch.size() <= 1
        ? batch.stream().findFirst()
        : Optional.of(new ClusterVolumeChange.Batch(List.copyOf(batch)));
  }

  SortedMap<String, Long> sizesBefore() {
    return new TreeMap<>(sizesBefore);
  }

  /// Describes the steps for error messages: `create volume 'db' of 1 GiB`.
  Message description() {
    return Message.join(Message.of(", "), steps());
  }

  Plan plan(String system, Change change, String pool) {
    return build(system, change, pool, sequence).plan();
  }
}
