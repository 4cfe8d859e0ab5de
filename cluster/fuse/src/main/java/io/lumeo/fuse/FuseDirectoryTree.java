package io.lumeo.fuse;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.lumeo.block.linux.Errno;
import io.lumeo.cluster.files.VersionedFileStore;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.files.FileListingQuery;
import io.lumeo.cluster.protocol.files.FilePrecondition;
import io.lumeo.cluster.protocol.files.FileVersion;
import java.io.IOException;
import java.io.InputStream;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/// Presents the cluster's flat paths as a directory tree, with lookup, create, delete and rename.
/// Thread-safe; the kernel checks permissions and file types, and serializes changes to each
/// directory.
///
/// Whatever turns a name into a path shares [#paths]. A directory rename takes it exclusively,
/// because the kernel does not lock the subdirectories.
final class FuseDirectoryTree {
  private final VersionedFileStore files;
  private final FuseStreamingUploader uploads;
  private final InstantSource clock;
  private final InodeTable nodes = new InodeTable();
  private final DirectoryInode root;
  private final ReadWriteLock paths = new ReentrantReadWriteLock();
  private final Supplier<Collection<OpenFileHandle>> openFiles;

  /// Creates a tree.
  ///
  /// @param prefix the path of the root: empty, or ending with `/`
  FuseDirectoryTree(
      VersionedFileStore files,
      String prefix,
      FuseStreamingUploader uploads,
      InstantSource clock,
      Supplier<Collection<OpenFileHandle>> openFiles) {
    this.files = files;
    this.uploads = uploads;
    this.clock = clock;
    this.openFiles = openFiles;
    this.root = new DirectoryInode(InodeTable.ROOT, prefix, files, clock.instant());
    nodes.register(root);
  }

  /// The kernel never looks the root up.
  void loadRoot() throws IOException {
    root.loadMarker();
  }

  Inode node(long id) throws FuseException {
    return nodes.get(id);
  }

  /// For messages.
  String nameOf(long id) {
    return nodes.nameOf(id);
  }

  void forget(long id, long count) {
    nodes.forget(id, count);
  }

  /// A file hides a directory of its name.
  InodeStat lookup(long parent, String name) throws IOException {
    paths.readLock().lock();
    try {
      var path = path(parent, name);
      if (nodes.findByPath(path) instanceof FileInode known) {
        synchronized (known) {
          if (known.path.equals(path) && known.refresh()) {
            return register(known);
          }
        }
      }
      var file = files.head(path).filter(it -> !it.deleteMarker());
      if (file.isPresent()) {
        return register(new FileInode(nodes.nextId(), path, file.get(), files, uploads, clock));
      }
      var first = firstIn(path + "/", 1);
      if (first.isEmpty()) {
        throw new FuseException(Errno.ENOENT);
      }
      return register(directory(path + "/", first.getFirst()));
    } finally {
      paths.readLock().unlock();
    }
  }

  /// Nothing is stored until its writer commits.
  OpenFileHandle create(
      long parent,
      String name,
      InodeAttributes attributes,
      boolean exclusive,
      ProcessInspector processes)
      throws FuseException {
    paths.readLock().lock();
    try {
      var node = new FileInode(nodes.nextId(), path(parent, name), null, files, uploads, clock);
      var writer = new OpenFileHandle(node, processes);
      node.create(writer, attributes, exclusive);
      nodes.register(node);
      return writer;
    } finally {
      paths.readLock().unlock();
    }
  }

  InodeStat createDirectory(long parent, String name, InodeAttributes attributes)
      throws IOException {
    paths.readLock().lock();
    try {
      var path = checkLength(path(parent, name) + "/");
      var metadata = attributes.mergeInto(Map.of());
      try {
        var empty = InputStream.nullInputStream();
        return register(
            directory(path, files.put(path, empty, 0, metadata, new FilePrecondition.Absent())));
      } catch (ClusterException e) {
        throw e.code() == Code.STALE ? new FuseException(Errno.EEXIST) : e;
      }
    } finally {
      paths.readLock().unlock();
    }
  }

  void delete(long parent, String name) throws IOException {
    paths.readLock().lock();
    try {
      var path = path(parent, name);
      ensureMarker(parent);
      applyAndUnlink(nodes.findByPath(path), () -> files.delete(path, FilePrecondition.NONE));
      nodes.unlink(path);
    } finally {
      paths.readLock().unlock();
    }
  }

  void deleteDirectory(long parent, String name) throws IOException {
    paths.readLock().lock();
    try {
      var path = path(parent, name) + "/";
      requireEmpty(path);
      ensureMarker(parent);
      files.delete(path, FilePrecondition.NONE);
      nodes.unlink(path);
    } finally {
      paths.readLock().unlock();
    }
  }

  /// After `ESTALE` the kernel looks the name up again, so the latest version is moved.
  void rename(long parent, String name, long newParent, String newName, boolean replace)
      throws IOException {
    boolean isFile = nodes.findByPath(path(parent, name)) instanceof FileInode;
    var lock = isFile ? paths.readLock() : paths.writeLock();
    lock.lock();
    try {
      var from = path(parent, name);
      var to = path(newParent, newName);
      if (parent != newParent) {
        ensureMarker(parent);
      }
      if (nodes.findByPath(from) instanceof FileInode file && file.refresh()) {
        move(file, to, replace);
      } else if (!isFile && nodes.findByPath(from + "/") instanceof DirectoryInode) {
        moveDirectory(from + "/", to + "/");
      } else {
        throw new FuseException(Errno.ESTALE);
      }
    } finally {
      lock.unlock();
    }
  }

  FuseDirectoryCursor list(long directory) throws FuseException {
    var prefix = nodes.get(directory).path;
    return new FuseDirectoryCursor(files, prefix, () -> beingWritten(prefix));
  }

  private void move(FileInode file, String to, boolean replace) throws IOException {
    var from = file.path;
    var replaced = nodes.findByPath(to);
    var precondition = replace ? FilePrecondition.NONE : new FilePrecondition.Absent();
    try {
      applyAndUnlink(file.equals(replaced) ? null : replaced, () -> file.move(to, precondition));
    } catch (ClusterException e) {
      throw e.code() == Code.STALE ? new FuseException(Errno.EEXIST) : e;
    }
    nodes.onMoved(file, from);
  }

  /// Moves the files one by one, and back after a failure. With `EXDEV`, `mv` would copy their
  /// bytes and lose their metadata.
  private void moveDirectory(String from, String to) throws IOException {
    requireEmpty(to);
    UnaryOperator<String> renamed = path -> to + path.substring(from.length());
    forEachFile(from, file -> checkLength(renamed.apply(file.path())));
    var moved = new ArrayList<FileInode>();
    try {
      for (var node : nodes.findByPrefix(from)) {
        if (node instanceof FileInode file && file.refresh()) {
          moveIfPresent(file, checkLength(renamed.apply(file.path)), false, moved);
        }
      }
      forEachFile(
          from,
          file ->
              moveIfPresent(
                  new FileInode(nodes.nextId(), file.path(), file, files, uploads, clock),
                  renamed.apply(file.path()),
                  file.path().equals(from),
                  moved));
    } catch (IOException failure) {
      throw moveBack(moved, to, from, failure);
    }
    for (var node : nodes.findByPrefix(from)) {
      if (node instanceof DirectoryInode directory) {
        var old = directory.path;
        directory.path = renamed.apply(old);
        nodes.onMoved(directory, old);
      }
    }
  }

  private void moveIfPresent(FileInode file, String to, boolean replace, List<FileInode> moved)
      throws IOException {
    try {
      move(file, to, replace);
      moved.add(file);
    } catch (ClusterException e) {
      if (e.code() != Code.NOT_FOUND) { // else another client has deleted it
        throw e;
      }
    }
  }

  /// Returns the error of the rename.
  private IOException moveBack(List<FileInode> moved, String to, String from, IOException failure) {
    try {
      for (var file : moved) {
        move(file, from + file.path.substring(to.length()), false);
      }
      return failure;
    } catch (IOException e) {
      return new FuseException(
          Errno.EIO,
          "cannot rename %s or undo the rename (%s); some of its files are now in %s"
              .formatted(from, e.getMessage(), to));
    }
  }

  private interface FileAction {
    void apply(FileVersion file) throws IOException;
  }

  private void forEachFile(String prefix, FileAction action) throws IOException {
    @Nullable FileListingQuery query =
        FileListingQuery.of(FileListingQuery.Scope.CURRENT, prefix, "");
    while (query != null) {
      var page = files.list(query);
      for (var file : page.files()) {
        action.apply(file);
      }
      query = page.next();
    }
  }

  private void requireEmpty(String directory) throws IOException {
    if (!beingWritten(directory).isEmpty()
        || firstIn(directory, 2).stream().anyMatch(file -> !file.path().equals(directory))) {
      throw new FuseException(Errno.ENOTEMPTY);
    }
  }

  private InodeStat register(Inode node) throws FuseException {
    var status = node.status();
    nodes.register(node);
    return status;
  }

  private DirectoryInode directory(String path, FileVersion firstFile) {
    var directory =
        nodes.findByPath(path) instanceof DirectoryInode known
            ? known
            : new DirectoryInode(nodes.nextId(), path, files, clock.instant());
    directory.setMarker(firstFile.path().equals(path) ? firstFile : null);
    return directory;
  }

  private void ensureMarker(long directory) throws IOException {
    if (nodes.get(directory) instanceof DirectoryInode parent) {
      parent.ensureMarker();
    }
  }

  private interface PathUpdate {
    void apply() throws IOException;
  }

  /// Holds the inode's lock, because a concurrent commit would undo the change.
  private static void applyAndUnlink(@Nullable Inode old, PathUpdate change) throws IOException {
    if (old instanceof FileInode file) {
      synchronized (file) {
        change.apply();
        file.unlink();
      }
    } else {
      change.apply();
    }
  }

  private List<FileVersion> firstIn(String prefix, int count) throws IOException {
    return files
        .list(new FileListingQuery(FileListingQuery.Scope.CURRENT, prefix, "", "", 0, count))
        .files();
  }

  private Set<String> beingWritten(String prefix) {
    var names = new HashSet<String>();
    for (var open : openFiles.get()) {
      var path = open.node.path;
      if (open.node.isBeingWritten()
          && path.startsWith(prefix)
          && path.indexOf('/', prefix.length()) < 0) {
        names.add(path.substring(prefix.length()));
      }
    }
    return names;
  }

  private String path(long parent, String name) throws FuseException {
    if (name.getBytes(UTF_8).length > FuseDirectoryCursor.MAX_NAME_BYTES) {
      throw new FuseException(Errno.ENAMETOOLONG);
    }
    return checkLength(nodes.get(parent).path + name);
  }

  private static String checkLength(String path) throws FuseException {
    if (path.getBytes(UTF_8).length > FileVersion.MAX_PATH_BYTES) {
      throw new FuseException(Errno.ENAMETOOLONG);
    }
    return path;
  }
}
