package io.lumeo.pools;

import io.lumeo.storage.naming.RemoteAttachmentTags;
import io.lumeo.thin.ThinDeviceId;
import io.lumeo.thin.volume.ThinVolume;
import io.lumeo.thin.volume.ThinVolumeManager;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/// Changes the tags of a pool's volume. Plans and the NBD server both do that, and neither may undo
/// a change of the other. Thread-safe.
public record PoolTagUpdater(ThinVolumeManager volumes, ThinDeviceId id) {
  /// Adds and removes values of [RemoteAttachmentTags].
  ///
  /// @throws IOException if the catalog cannot be written
  public void updateAttachments(List<String> added, List<String> removed) throws IOException {
    synchronized (volumes) {
      var current = volumes.get(id);
      var tags = new TreeSet<>(current.tags());
      RemoteAttachmentTags.of(removed).forEach(tags::remove);
      tags.addAll(RemoteAttachmentTags.of(added));
      volumes.relabel(id, current.name(), tags);
    }
  }

  /// Sets the name and the tags, but keeps the changes to attachments since `seenTags` were read.
  ThinVolume relabel(Set<String> seenTags, String name, Set<String> newTags) throws IOException {
    synchronized (volumes) {
      var seen = RemoteAttachmentTags.of(RemoteAttachmentTags.valuesIn(seenTags));
      var current = RemoteAttachmentTags.of(RemoteAttachmentTags.valuesIn(volumes.get(id).tags()));
      var tags = new TreeSet<>(newTags);
      seen.stream().filter(tag -> !current.contains(tag)).forEach(tags::remove);
      current.stream().filter(tag -> !seen.contains(tag)).forEach(tags::add);
      return volumes.relabel(id, name, tags);
    }
  }
}
