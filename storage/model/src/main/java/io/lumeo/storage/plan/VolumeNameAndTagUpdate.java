package io.lumeo.storage.plan;

import io.lumeo.problem.Message;
import io.lumeo.storage.naming.VolumeRef;
import io.lumeo.storage.naming.VolumeTags;
import java.util.SortedSet;
import java.util.TreeSet;

/// A new name and new tags for a volume, which a driver turns into steps.
///
/// @param title the step title, for a driver that needs only one step
/// @param volume the volume's current state
/// @param tags the complete set of new tags
public record VolumeNameAndTagUpdate(
    Message title, VolumeRef volume, String storedName, SortedSet<String> tags) {
  public String uuid() {
    return volume.uuid();
  }

  public boolean renames() {
    return !storedName.equals(volume.storedName());
  }

  public boolean entersTrash() {
    return VolumeTags.isInTrash(addedTags());
  }

  public boolean leavesTrash() {
    return VolumeTags.isInTrash(removedTags());
  }

  public SortedSet<String> addedTags() {
    var added = new TreeSet<>(tags);
    added.removeAll(volume.tags());
    return added;
  }

  public SortedSet<String> removedTags() {
    var removed = new TreeSet<>(volume.tags());
    removed.removeAll(tags);
    return removed;
  }
}
