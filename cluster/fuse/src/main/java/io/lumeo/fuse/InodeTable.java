package io.lumeo.fuse;

import io.lumeo.block.linux.Errno;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;

/// The inodes known to the kernel, indexed by number and by path, with their FUSE lookup counts.
/// Thread-safe; never takes an inode's lock.
final class InodeTable {
  static final long ROOT = 1;

  /// [ProcessInspector] identifies open files by inode number alone, so the numbers start far from
  /// those of other file systems.
  private long lastId = ThreadLocalRandom.current().nextLong(1L << 48, 1L << 52);

  private final Map<Long, Inode> byId = new HashMap<>();
  private final Map<Long, Long> lookups = new HashMap<>();
  private final Map<String, Inode> byPath = new HashMap<>();

  synchronized long nextId() {
    return ++lastId;
  }

  synchronized Inode get(long id) throws FuseException {
    var node = byId.get(id);
    if (node == null) {
      throw new FuseException(Errno.ESTALE);
    }
    return node;
  }

  synchronized String nameOf(long id) {
    var node = byId.get(id);
    return node == null ? "a file" : "/" + node.path;
  }

  synchronized @Nullable Inode findByPath(String path) {
    return byPath.get(path);
  }

  /// Returns a directory, if it is known, and the known inodes below it.
  synchronized List<Inode> findByPrefix(String prefix) {
    return byPath.values().stream().filter(node -> node.path.startsWith(prefix)).toList();
  }

  /// Increments the lookup count before the inode is returned to the kernel.
  synchronized void register(Inode node) {
    byId.put(node.id, node);
    byPath.put(node.path, node);
    lookups.merge(node.id, 1L, Long::sum);
  }

  synchronized void forget(long id, long count) {
    if (id != ROOT && lookups.merge(id, -count, Long::sum) <= 0) {
      lookups.remove(id);
      var node = byId.remove(id);
      if (node != null) {
        byPath.remove(node.path, node);
      }
    }
  }

  synchronized void unlink(String path) {
    byPath.remove(path);
  }

  /// Ignores an inode that the kernel does not know.
  synchronized void onMoved(Inode node, String from) {
    byPath.remove(from, node);
    if (byId.containsKey(node.id)) {
      byPath.put(node.path, node);
    }
  }
}
