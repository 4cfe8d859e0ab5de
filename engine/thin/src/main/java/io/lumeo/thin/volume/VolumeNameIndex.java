package io.lumeo.thin.volume;

import io.lumeo.block.StorageException;
import io.lumeo.problem.RemedyAction;
import io.lumeo.thin.ThinDeviceId;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// A two-way index of volume names and thin ids that also allocates ids. Every device has a name,
/// except those being deleted. Not thread-safe: callers hold the lock of [VolumeRegistry].
final class VolumeNameIndex {
  private final Map<String, ThinDeviceId> ids = new HashMap<>();
  private final Map<ThinDeviceId, String> names = new HashMap<>();
  private final Set<ThinDeviceId> unlinked = new HashSet<>();
  private final VolumeChangeLog changes;
  private int nextId;

  VolumeNameIndex(VolumeChangeLog changes) {
    this.changes = changes;
  }

  void bind(String name, ThinDeviceId id) {
    ids.put(name, id);
    names.put(id, name);
    changes.add(id);
  }

  /// Removes the name but keeps the id in use.
  void unlink(ThinDeviceId id) {
    unbind(id);
    unlinked.add(id);
  }

  /// Returns whether the id is in use without a name.
  boolean isUnlinked(ThinDeviceId id) {
    return unlinked.contains(id);
  }

  void unbind(ThinDeviceId id) {
    unlinked.remove(id);
    var name = names.remove(id);
    if (name != null) {
      ids.remove(name);
      changes.add(id);
    }
  }

  boolean contains(String name) {
    return ids.containsKey(name);
  }

  boolean contains(ThinDeviceId id) {
    return names.containsKey(id);
  }

  ThinDeviceId id(String name) throws StorageException {
    var id = ids.get(name);
    if (id == null) {
      throw new StorageException.NotFound(
          "volume or snapshot '%s' does not exist".formatted(VolumeValidator.printable(name)),
          RemedyAction.LIST_VOLUMES.of().withInstruction("run '{command}' to list volumes"));
    }
    return id;
  }

  @Nullable String name(ThinDeviceId id) {
    return names.get(id);
  }

  /// All ids, ascending.
  List<ThinDeviceId> ids() {
    var all = new ArrayList<>(names.keySet());
    all.sort(null);
    return all;
  }

  /// Records that an id is or was in use.
  void markUsed(ThinDeviceId id) {
    nextId = Math.max(nextId, id.value() + 1);
  }

  /// Allocates never-used ids or, once those are exhausted, the lowest free ones.
  List<ThinDeviceId> allocateIds(int count) throws StorageException {
    var free = new ArrayList<ThinDeviceId>(count);
    while (free.size() < count && nextId <= ThinDeviceId.MAX) {
      free.add(new ThinDeviceId(nextId++));
    }
    for (int value = 0; free.size() < count && value <= ThinDeviceId.MAX; value++) {
      var id = new ThinDeviceId(value);
      if (!names.containsKey(id) && !unlinked.contains(id) && !free.contains(id)) {
        free.add(id);
      }
    }
    if (free.size() < count) {
      throw new StorageException.OutOfSpace(
          ("the pool has %d thin devices and not enough free device ids for %d more; delete"
                  + " some volumes or snapshots")
              .formatted(names.size(), count));
    }
    return free;
  }
}
