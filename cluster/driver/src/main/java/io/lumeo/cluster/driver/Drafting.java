package io.lumeo.cluster.driver;

import io.lumeo.cluster.protocol.VolumeChange;
import io.lumeo.cluster.protocol.VolumeInfo;
import io.lumeo.storage.Change;
import io.lumeo.storage.OwnTags;
import io.lumeo.storage.Plan;
import io.lumeo.storage.PlanId;
import io.lumeo.storage.StorageFailure;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/// Builds the plan of one change: its words, and the one batch that the masters apply whole or not
/// at all. Its texts are [String#formatted] formats.
@SuppressWarnings("AnnotateFormatMethod")
final class Drafting {
  private final PlanId id;
  private final long sequence;
  private final List<String> preconditions = new ArrayList<>();
  private final List<Plan.Step> steps = new ArrayList<>();
  private final List<String> expected = new ArrayList<>();
  private final List<String> notes = new ArrayList<>();
  private final List<VolumeChange> batch = new ArrayList<>();
  private final SortedSet<String> volumes = new TreeSet<>();
  private final SortedMap<String, Long> sizesBefore = new TreeMap<>();

  /// @param sequence the masters' sequence number when the plan was made
  Drafting(PlanId id, long sequence) {
    this.id = id;
    this.sequence = sequence;
  }

  long sequence() {
    return sequence;
  }

  PlanId id() {
    return id;
  }

  Drafting touching(VolumeInfo volume) {
    volumes.add(volume.uuid());
    sizesBefore.put(volume.uuid(), volume.sizeBytes());
    return require("'%s' is %s", volume.name(), volume.uuid());
  }

  /// The same for a volume that was judged by its tags: a hold or a restore that comes first, from
  /// whichever machine, makes the masters refuse the batch.
  Drafting guarding(VolumeInfo volume) {
    batch.addFirst(new VolumeChange.RequireTags(volume.uuid(), volume.tags()));
    return touching(volume);
  }

  Drafting require(String words, Object... values) {
    preconditions.add(words.formatted(values));
    return this;
  }

  Drafting expect(String words, Object... values) {
    expected.add(words.formatted(values));
    return this;
  }

  Drafting note(String words, Object... values) {
    notes.add(words.formatted(values));
    return this;
  }

  /// Adds a step that the masters have no part in.
  Drafting step(String title) {
    steps.add(new Plan.Step(title, List.of(), List.of()));
    return this;
  }

  Drafting step(String title, VolumeChange change) {
    batch.add(change);
    return step(title);
  }

  /// Adds the step that removes a volume for good.
  Drafting delete(VolumeInfo volume) {
    return guarding(volume)
        .require("'%s' has %s", volume.name(), OwnTags.inWords(volume.tags()))
        .step(
            "remove '%s' for good".formatted(volume.name()), new VolumeChange.Delete(volume.uuid()))
        .expect("'%s' is gone", volume.name());
  }

  /// The uuid of a volume that this plan makes: the same whenever it is drafted again.
  String made(String name) throws StorageFailure {
    Forms.checkName(name);
    var uuid =
        UUID.nameUUIDFromBytes((id + "/" + name).getBytes(StandardCharsets.UTF_8)).toString();
    volumes.add(uuid);
    require("no volume is called '%s'", name);
    return uuid;
  }

  /// The tags of a new volume: the caller's, and those by which Lumeo knows its own.
  ///
  /// @param origin the uuid of what it is made from, or null
  SortedSet<String> newTags(Collection<String> tags, @Nullable String origin)
      throws StorageFailure {
    Forms.checkTags(tags);
    var all = new TreeSet<>(tags);
    all.add(OwnTags.MANAGED);
    all.add(OwnTags.run(id));
    if (origin != null) {
      all.add(OwnTags.origin(origin));
    }
    return all;
  }

  /// What the masters are to do, if anything.
  Optional<VolumeChange> batch() {
    return batch.size() <= 1
        ? batch.stream().findFirst()
        : Optional.of(new VolumeChange.Batch(List.copyOf(batch)));
  }

  /// The uuids of what is made or changed.
  List<String> volumes() {
    return List.copyOf(volumes);
  }

  SortedMap<String, Long> sizesBefore() {
    return new TreeMap<>(sizesBefore);
  }

  /// Its steps, as what could not be done: `make volume 'db' of 1 GiB`.
  String what() {
    return String.join(", ", steps.stream().map(Plan.Step::title).toList());
  }

  Plan plan(String system, Change change, String pool) {
    return new Plan(
        id.text(),
        system,
        change,
        pool,
        sequence,
        List.copyOf(preconditions),
        List.copyOf(steps),
        List.copyOf(expected),
        List.copyOf(notes));
  }
}
