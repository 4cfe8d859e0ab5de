package io.lumeo.service.volume;

import io.lumeo.storage.Volume;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.Change;
import java.util.Collection;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/// A request to change tags.
///
/// @param all replaces the tags, except Lumeo's own such as holds; null to keep them
public record TagEdit(
    @Nullable Collection<String> all, Collection<String> add, Collection<String> remove) {
  Change.SetTags applyTo(Volume volume) {
    var added = new TreeSet<>(add);
    var removed = new TreeSet<>(remove);
    if (all != null) {
      all.stream().filter(tag -> !volume.tags().contains(tag)).forEach(added::add);
      for (var tag : volume.tags()) {
        if (!VolumeTags.isInternal(tag) && !all.contains(tag) && !add.contains(tag)) {
          removed.add(tag);
        }
      }
    }
    return new Change.SetTags(volume.uuid(), added, removed);
  }
}
