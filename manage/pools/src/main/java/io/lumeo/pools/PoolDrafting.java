package io.lumeo.pools;

import io.lumeo.storage.Change;
import io.lumeo.storage.Draft;
import io.lumeo.storage.OwnTags;
import io.lumeo.storage.Plan;
import io.lumeo.storage.PlanId;
import io.lumeo.storage.Words;
import io.lumeo.thin.Volume;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/// Builds the plan of one change from the state of a pool. Its texts are [String#formatted]
/// formats.
@SuppressWarnings("AnnotateFormatMethod")
final class PoolDrafting {
  private final PoolState state;
  private final PlanId id;
  private final List<String> preconditions = new ArrayList<>();
  private final List<PoolStep> steps = new ArrayList<>();
  private final List<String> expected = new ArrayList<>();
  private final List<String> notes = new ArrayList<>();
  private final SortedSet<String> volumes = new TreeSet<>();

  PoolDrafting(PoolState state, PlanId id) {
    this.state = state;
    this.id = id;
  }

  PoolDrafting touching(Volume volume) {
    volumes.add(state.uuid(volume));
    return require("'%s' is %s", volume.name(), state.uuid(volume));
  }

  PoolDrafting require(String words, Object... values) {
    preconditions.add(words.formatted(values));
    return this;
  }

  PoolDrafting expect(String words, Object... values) {
    expected.add(words.formatted(values));
    return this;
  }

  PoolDrafting note(String words, Object... values) {
    notes.add(words.formatted(values));
    return this;
  }

  /// Adds a step that nothing undoes.
  PoolDrafting step(String title, PoolAction action) {
    return step(title, action, null);
  }

  PoolDrafting step(String title, PoolAction action, @Nullable PoolAction undo) {
    steps.add(new PoolStep(title, action, undo));
    return this;
  }

  /// Adds the step that creates an empty volume.
  PoolDrafting create(
      String name,
      long sizeBytes,
      SortedSet<String> tags,
      @Nullable Long quotaBytes,
      @Nullable String externalOrigin) {
    return step(
        "make volume '%s' of %s".formatted(name, Words.bytes(sizeBytes)),
        new PoolAction.CreateVolume(name, sizeBytes, tags, quotaBytes, externalOrigin, id.text()),
        new PoolAction.RemoveMade(name, false, id.text()));
  }

  /// Adds the step that creates a clone.
  PoolDrafting cloneOf(
      Volume source, String name, SortedSet<String> tags, @Nullable Long quotaBytes) {
    return step(
        "clone '%s' as '%s'".formatted(source.name(), name),
        new PoolAction.Clone(state.uuid(source), source.name(), name, tags, quotaBytes, id.text()),
        new PoolAction.RemoveMade(name, false, id.text()));
  }

  /// Adds the step that gives a volume this name and these tags.
  PoolDrafting relabel(String title, Volume volume, String name, SortedSet<String> tags) {
    var uuid = state.uuid(volume);
    return step(
        title,
        new PoolAction.Relabel(uuid, volume.name(), volume.tags(), name, tags),
        new PoolAction.Relabel(uuid, name, tags, volume.name(), volume.tags()));
  }

  PoolDrafting retag(Volume volume, SortedSet<String> tags) {
    return relabel("change the tags of '%s'".formatted(volume.name()), volume, volume.name(), tags);
  }

  /// Adds the step that removes a volume for good.
  PoolDrafting delete(String title, Volume volume) {
    return step(
        title,
        new PoolAction.Delete(
            state.uuid(volume), volume.name(), volume.isSnapshot(), volume.tags()));
  }

  /// The tags of a new volume: the caller's, and those by which Lumeo knows its own.
  ///
  /// @param origin the uuid of what it is made from, or null
  SortedSet<String> newTags(Collection<String> tags, @Nullable String origin) {
    var all = new TreeSet<>(tags);
    all.add(OwnTags.MANAGED);
    all.add(OwnTags.run(id));
    if (origin != null) {
      all.add(OwnTags.origin(origin));
    }
    return all;
  }

  /// @param options by which the command line names the pool
  Draft<PoolStep> finished(String system, List<String> options, Change change) {
    return new Draft<>(
        new Plan(
            id.text(),
            system,
            change,
            state.pool().uuid(),
            state.pool().sequence(),
            List.copyOf(preconditions),
            steps.stream().map(step -> step.shown(options)).toList(),
            List.copyOf(expected),
            List.copyOf(notes)),
        volumes,
        steps);
  }
}
