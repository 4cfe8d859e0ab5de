package io.lumeo.policies;

import io.lumeo.common.Sha256;
import io.lumeo.storage.Volume;
import io.lumeo.storage.content.VolumeDamage;
import io.lumeo.storage.health.HealthStatus;
import io.lumeo.storage.naming.VolumeTags;
import java.time.Instant;
import java.util.Collection;
import java.util.EnumSet;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The tags that record a snapshot's policy, run and volume. They survive renames, moves to another
/// machine and the loss of Lumeo's state: the catalog can be rebuilt from them.
///
/// Tags hold what LVM allows in one: letters, digits and `_+.-/=!:#&`.
public final class SnapshotTags {

  private static final String POLICY = "lumeo.policy=";
  private static final String SOURCE_VOLUME = "lumeo.of=";
  private static final String SCHEDULED = "lumeo.scheduled=";
  private static final String HOLD = "lumeo.hold=";
  private static final String CLASS = "lumeo.class=";
  private static final String GROUP = "lumeo.group=";
  private static final String NAME = "lumeo.name=";
  private static final String SELECTED = "lumeo.selected=";
  private static final String WRITABLE = "lumeo.writable";

  private static final Pattern EPOCH_SECONDS = Pattern.compile("-?\\d{1,11}");

  private SnapshotTags() {}

  /// Returns the tags of a snapshot created by a run.
  ///
  /// @param volume the uuid of the source volume
  /// @param classes display labels
  public static SortedSet<String> of(PolicyRunKey run, String volume, SortedSet<String> classes) {
    var tags = new TreeSet<String>();
    tags.add(VolumeTags.MANAGED);
    tags.add(POLICY + run.policy());
    tags.add(SCHEDULED + run.scheduledAt().getEpochSecond());
    tags.add(SOURCE_VOLUME + volume);
    classes.forEach(name -> tags.add(CLASS + name));
    return tags;
  }

  /// Returns the tags of a replicated snapshot.
  ///
  /// @param id the derived policy id that owns it at the destination
  public static SortedSet<String> ofCopy(RetentionCandidate snapshot, PolicyRunKey run, String id) {
    var tags = of(new PolicyRunKey(id, run.scheduledAt()), snapshot.volume(), snapshot.classes());
    tags.remove(VolumeTags.MANAGED); // added by the driver that creates it
    return tags;
  }

  /// The tag of a replicated snapshot whose volume was selected while its policy had these rules.
  public static String selectedUnder(RetentionPolicy rules) {
    return SELECTED + Sha256.hex(rules.toString()).substring(0, 16);
  }

  /// Those of `tags` that are from [#selectedUnder].
  public static SortedSet<String> selections(SortedSet<String> tags) {
    var own = new TreeSet<>(tags);
    own.removeIf(tag -> !tag.startsWith(SELECTED));
    return own;
  }

  /// Adds the name and permission with which a policy's snapshot is created, for [#isModified]. The
  /// tags of other snapshots are returned unchanged.
  public static SortedSet<String> withCreationTags(
      SortedSet<String> tags, String name, boolean readOnly) {
    var all = new TreeSet<>(tags);
    if (VolumeTags.hasPolicy(tags)) {
      all.removeIf(tag -> tag.startsWith(NAME));
      all.add(NAME + name);
      if (!readOnly) {
        all.add(WRITABLE);
      }
    }
    return all;
  }

  /// Whether a policy's snapshot was renamed or made writable. Its policy must not delete it then.
  public static boolean isModified(Volume snapshot) {
    var tags = snapshot.tags();
    var name = value(tags, NAME);
    if (name == null || VolumeTags.isIncompleteCopy(tags)) {
      return false;
    }
    return !name.equals(VolumeTags.trashedNameIn(tags).orElse(snapshot.name()))
        || VolumeTags.isRenamedInTrash(snapshot.name(), tags)
        || !(snapshot.readOnly() || tags.contains(WRITABLE));
  }

  /// Whether a policy has created a snapshot or copy read-only, and it is complete.
  public static boolean isCreatedReadOnly(SortedSet<String> tags) {
    return value(tags, NAME) != null
        && !tags.contains(WRITABLE)
        && !VolumeTags.isIncompleteCopy(tags);
  }

  /// Those of `tags` that assign a snapshot to its policy.
  public static SortedSet<String> ownership(SortedSet<String> tags) {
    var own = new TreeSet<>(tags);
    own.removeIf(tag ->
        Stream.of(POLICY, SCHEDULED, CLASS, GROUP, NAME, SELECTED, WRITABLE)
            .noneMatch(tag::startsWith));
    return own;
  }

  /// Returns whether the snapshot was replicated from this host.
  public static boolean isFrom(String host, SortedSet<String> tags) {
    return VolumeTags.copiedFromIn(tags).filter(from -> from.startsWith(host + ":")).isPresent();
  }

  /// The tag of each member of a consistency group of this size.
  public static String ofGroup(int size) {
    return GROUP + size;
  }

  /// The size in the tag of [#ofGroup].
  public static Optional<Integer> groupSize(SortedSet<String> tags) {
    return Optional.ofNullable(value(tags, GROUP))
        .filter(size -> size.matches("\\d{1,9}"))
        .map(Integer::valueOf);
  }

  /// Returns whether all snapshots of a consistency group exist. The size comes from their tags,
  /// since the policy's selection may have changed.
  ///
  /// @param tags the tags of each existing snapshot
  public static boolean isCompleteGroup(Collection<SortedSet<String>> tags) {
    return !tags.isEmpty() && tags.stream().allMatch(of -> of.contains(ofGroup(tags.size())));
  }

  /// The run that made a snapshot, or null when none did.
  public static @Nullable PolicyRunKey run(SortedSet<String> tags) {
    var policy = value(tags, POLICY);
    var scheduled = value(tags, SCHEDULED);
    if (policy == null || scheduled == null) {
      return null;
    }
    // Tags are untrusted input.
    return PolicyIdValidator.isValid(policy) && EPOCH_SECONDS.matcher(scheduled).matches()
        ? new PolicyRunKey(policy, Instant.ofEpochSecond(Long.parseLong(scheduled)))
        : null;
  }

  /// Reads a snapshot's retention attributes.
  ///
  /// @param merging whether it is being merged into its origin
  /// @param underInspection whether it is being verified
  public static RetentionCandidate read(Volume snapshot, boolean merging, boolean underInspection) {
    var tags = snapshot.tags();
    var states = EnumSet.noneOf(RetentionCandidate.State.class);
    if (snapshot.open()) {
      states.add(RetentionCandidate.State.OPEN);
    }
    if (merging) {
      states.add(RetentionCandidate.State.MERGING);
    }
    if (isModified(snapshot)) {
      states.add(RetentionCandidate.State.MODIFIED);
    }
    if (underInspection) {
      states.add(RetentionCandidate.State.UNDER_INSPECTION);
    }
    if (snapshot.health().state() == HealthStatus.State.INVALID) {
      states.add(RetentionCandidate.State.INVALID);
    }
    if (!VolumeDamage.rangesOf(snapshot).isEmpty()) {
      states.add(RetentionCandidate.State.DAMAGED);
    }
    if (tags.contains(VolumeTags.SALVAGED)) {
      states.add(RetentionCandidate.State.SALVAGED);
    }
    var tagged = value(tags, SOURCE_VOLUME);
    var origin = snapshot.origin() == null ? "" : snapshot.origin();
    return new RetentionCandidate(
        snapshot.uuid(),
        snapshot.name(),
        tagged == null ? origin : tagged,
        snapshot.createdAt(),
        tags.contains(VolumeTags.MANAGED) ? value(tags, POLICY) : null,
        values(tags, HOLD),
        states,
        values(tags, CLASS));
  }

  private static @Nullable String value(SortedSet<String> tags, String prefix) {
    for (var tag : tags) {
      if (tag.startsWith(prefix)) {
        return tag.substring(prefix.length());
      }
    }
    return null;
  }

  private static SortedSet<String> values(SortedSet<String> tags, String prefix) {
    var values = new TreeSet<String>();
    for (var tag : tags) {
      if (tag.startsWith(prefix)) {
        values.add(tag.substring(prefix.length()));
      }
    }
    return values;
  }
}
