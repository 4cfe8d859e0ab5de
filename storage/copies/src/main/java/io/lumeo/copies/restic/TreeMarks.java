package io.lumeo.copies.restic;

import io.lumeo.block.StorageException;
import io.lumeo.copies.objects.ObjectStore;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;

/// Small encrypted files that record the damage of snapshots, each named by a snapshot's tree.
/// restic ignores them. Thread-safe.
public final class TreeMarks {
  private final ResticRepository repository;

  TreeMarks(ResticRepository repository) {
    this.repository = repository;
  }

  /// Counts the marks in a store. This needs no password.
  public static int count(ObjectStore store) throws StorageException {
    return store.list(FileKind.TREE_MARK.directory).size();
  }

  /// Lists the trees that have a mark.
  public Set<ResticId> list() throws StorageException {
    return repository.list(FileKind.TREE_MARK).keySet();
  }

  /// Reads the mark of a tree.
  ///
  /// @throws StorageException.Damaged if it fails authentication
  public Optional<byte[]> get(ResticId tree) throws StorageException {
    var name = FileKind.TREE_MARK.key(tree);
    var file = repository.store().get(name, FileKind.TREE_MARK.maxBytes);
    if (file.isEmpty()) {
      return file;
    }
    return Optional.of(
        repository
            .key()
            .decrypt(file.get())
            .orElseThrow(() -> repository.damaged(name, "fails authentication")));
  }

  /// Creates or replaces the mark of a tree, also on a full disk.
  public void put(ResticId tree, byte[] content) throws StorageException {
    repository.putEvenIfFull(FileKind.TREE_MARK.key(tree), repository.key().encrypt(content));
  }

  /// Removes the mark of a tree, if it has one.
  public void remove(ResticId tree) throws StorageException {
    repository.store().delete(FileKind.TREE_MARK.key(tree));
  }

  /// Removes the marks of the trees that no snapshot has any more.
  void removeUnused() throws StorageException {
    var unused = new HashSet<>(list());
    if (unused.isEmpty()) {
      return;
    }
    var listing = repository.snapshots();
    if (listing.unreadable().isEmpty()) {
      listing.snapshots().forEach(snapshot -> unused.remove(snapshot.tree()));
      for (var tree : unused) {
        remove(tree);
      }
    }
  }
}
