package io.lumeo.pools;

import io.lumeo.block.StorageException;
import io.lumeo.block.holder.VolumeHolders;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.problem.Message;
import io.lumeo.storage.naming.VolumeRef;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.PlanBuilder;
import io.lumeo.storage.plan.PlanId;
import io.lumeo.storage.plan.VolumeNameAndTagUpdate;
import io.lumeo.storage.property.Property;
import io.lumeo.storage.property.PropertyTable;
import io.lumeo.storage.property.PropertyValues;
import io.lumeo.thin.volume.ThinVolume;
import io.lumeo.thin.volume.ThinVolumeManager;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import org.jspecify.annotations.Nullable;

/// Builds plans for a Lumeo pool.
final class PoolPlanBuilder extends PlanBuilder<PoolPlanStep, PoolPlanBuilder> {
  private final PoolState state;
  private final List<String> options;

  /// @param options the command-line options that select the pool
  PoolPlanBuilder(PoolState state, PlanId id, List<String> options) {
    super(id);
    this.state = state;
    this.options = options;
  }

  @Override
  protected VolumeRef volume(String uuid) throws StorageException {
    return state.ref(PoolChangeValidator.requireVolume(state, uuid));
  }

  @Override
  protected Optional<VolumeRef> findByName(String storedName, @Nullable String owner) {
    return state.findByName(storedName).map(state::ref);
  }

  @Override
  protected List<Property<?>> supportedProperties() {
    return PoolProperties.SUPPORTED;
  }

  /// `thin-N` is reserved for the device with that id.
  @Override
  protected void checkName(String name, @Nullable String renamed) throws StorageException {
    if (renamed == null || !name.equals("thin-" + state.get(renamed).id().value())) {
      PoolChangeValidator.validate(() -> ThinVolumeManager.checkNewName(name));
    }
  }

  @Override
  protected void checkRemovable(String uuid) throws StorageException {
    // The client of an inspection may not be gone yet; the step itself waits for it.
    if (!state.get(uuid).tags().contains(VolumeTags.VERIFY)) {
      PoolChangeValidator.requireNotInUse(state, state.get(uuid));
    }
  }

  @Override
  protected VolumeHolders holders(String uuid) throws StorageException {
    return state.livingHolders(PoolChangeValidator.requireVolume(state, uuid));
  }

  @Override
  protected void update(VolumeNameAndTagUpdate update) {
    var volume = state.get(update.uuid());
    requireVolume(volume).relabel(update.title(), volume, update.storedName(), update.tags());
  }

  @Override
  protected PoolPlanBuilder remove(String uuid) {
    var volume = state.get(uuid);
    var name = state.ref(volume).name();
    return requireVolume(volume)
        .require("'%s' has %s", name, VolumeTags.describe(volume.tags()))
        .step(
            Message.of("permanently remove '%s'", name),
            new PoolAction.Delete(uuid, volume.name(), volume.isSnapshot(), volume.tags()))
        .expect(
            "'%s' is removed; of the %s that it uses, only space not shared with other"
                + " volumes is freed",
            name, HumanFormat.bytes(state.mappedBytes(volume)))
        .note("this cannot be undone");
  }

  PoolPlanBuilder requireVolume(ThinVolume volume) {
    addVolume(state.uuid(volume));
    return require("'%s' has UUID %s", volume.name(), state.uuid(volume));
  }

  /// Adds an irreversible step.
  PoolPlanBuilder step(Message title, PoolAction action) {
    return step(title, action, null);
  }

  PoolPlanBuilder step(Message title, PoolAction action, @Nullable PoolAction undo) {
    var step = new PoolPlanStep(title.text(), action, undo);
    var shown = step.toPlanStep(options);
    return addStep(step, title, shown.arguments(), shown.undo());
  }

  /// Adds the step that creates an empty volume.
  PoolPlanBuilder create(
      String name,
      long sizeBytes,
      SortedSet<String> tags,
      @Nullable Long quotaBytes,
      @Nullable String externalOrigin) {
    return step(
        Message.of("create volume '%s' of %s", name, HumanFormat.bytes(sizeBytes)),
        new PoolAction.CreateVolume(name, sizeBytes, tags, quotaBytes, externalOrigin, id().text()),
        new PoolAction.UndoCreate(name, false, id().text()));
  }

  /// Adds the step that creates a clone.
  PoolPlanBuilder cloneOf(
      ThinVolume source,
      String name,
      SortedSet<String> tags,
      @Nullable Long quotaBytes,
      @Nullable String uuid) {
    var values = PropertyValues.NONE.with(PropertyTable.QUOTA, quotaBytes);
    return step(
        values.isEmpty()
            ? Message.of("clone '%s' as '%s'", source.name(), name)
            : Message.of("clone '%s' as '%s' with %s", source.name(), name, values),
        new PoolAction.Clone(
            state.uuid(source), source.name(), name, tags, quotaBytes, id().text(), uuid),
        new PoolAction.UndoCreate(name, false, id().text()));
  }

  /// Adds the step that gives a volume this name and these tags.
  PoolPlanBuilder relabel(Message title, ThinVolume volume, String name, SortedSet<String> tags) {
    var uuid = state.uuid(volume);
    return step(
        title,
        new PoolAction.Relabel(uuid, volume.name(), volume.tags(), name, tags),
        new PoolAction.Relabel(uuid, name, tags, volume.name(), volume.tags()));
  }

  PoolPlanBuilder retag(ThinVolume volume, SortedSet<String> tags) {
    return relabel(
        Message.of("change the tags of '%s'", volume.name()), volume, volume.name(), tags);
  }
}
