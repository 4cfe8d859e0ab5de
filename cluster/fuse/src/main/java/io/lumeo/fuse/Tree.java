package io.lumeo.fuse;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.lumeo.block.linux.Errno;
import io.lumeo.cluster.files.FileStore;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.files.FileQuery;
import io.lumeo.cluster.protocol.files.FileVersion;
import io.lumeo.cluster.protocol.files.Precondition;
import java.io.IOException;
import java.io.InputStream;
import java.time.InstantSource;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Presents the cluster's flat paths as a directory tree, with lookup, create, delete and rename.
/// Thread-safe; the kernel checks permissions and file types, and serializes changes to each
/// directory.
final class Tree {
  private final FileStore files;
  private final Uploads uploads;
  private final InstantSource clock;
  private final Nodes nodes = new Nodes();
  private final Supplier<Collection<OpenFile>> openFiles;

  /// Creates a tree.
  ///
  /// @param prefix the path of the root: empty, or ending with `/`
  Tree(
      FileStore files,
      String prefix,
      Uploads uploads,
      InstantSource clock,
      Supplier<Collection<OpenFile>> openFiles) {
    this.files = files;
    this.uploads = uploads;
    this.clock = clock;
    this.openFiles = openFiles;
    nodes.tell(new DirectoryNode(Nodes.ROOT, prefix, files, clock.instant()));
  }

  Node node(long id) throws Refusal {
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
  Status lookUp(long parent, String name) throws IOException {
    var path = path(parent, name);
    if (nodes.at(path) instanceof FileNode known) {
      synchronized (known) {
        if (known.path.equals(path) && known.refresh()) {
          return told(known);
        }
      }
    }
    var file = files.head(path).filter(it -> !it.deleteMarker());
    if (file.isPresent()) {
      return told(new FileNode(nodes.nextId(), path, file.get(), files, uploads, clock));
    }
    var first = firstIn(path + "/", 1);
    if (first.isEmpty()) {
      throw new Refusal(Errno.ENOENT);
    }
    return told(directory(path + "/", first.getFirst()));
  }

  /// Nothing is stored until its writer commits.
  OpenFile create(long parent, String name, int permissions, boolean exclusive, Processes processes)
      throws Refusal {
    var node = new FileNode(nodes.nextId(), path(parent, name), null, files, uploads, clock);
    var writer = new OpenFile(node, processes);
    node.create(writer, permissions, exclusive);
    nodes.tell(node);
    return writer;
  }

  Status makeDirectory(long parent, String name, int permissions) throws IOException {
    var path = checked(path(parent, name) + "/");
    var metadata = new Attributes(permissions, clock.instant()).addedTo(Map.of());
    try {
      var empty = InputStream.nullInputStream();
      return told(directory(path, files.put(path, empty, 0, metadata, new Precondition.Absent())));
    } catch (ClusterException e) {
      throw e.code() == Code.STALE ? new Refusal(Errno.EEXIST) : e;
    }
  }

  void delete(long parent, String name) throws IOException {
    var path = path(parent, name);
    keep(parent);
    replacing(nodes.at(path), () -> files.delete(path, Precondition.NONE));
    nodes.unlink(path);
  }

  void deleteDirectory(long parent, String name) throws IOException {
    var path = path(parent, name) + "/";
    if (!beingWritten(path).isEmpty()
        || firstIn(path, 2).stream().anyMatch(file -> !file.path().equals(path))) {
      throw new Refusal(Errno.ENOTEMPTY);
    }
    keep(parent);
    files.delete(path, Precondition.NONE);
    nodes.unlink(path);
  }

  /// Renaming a directory fails with `EXDEV`, so `mv` moves its files one by one.
  void rename(long parent, String name, long newParent, String newName, boolean replace)
      throws IOException {
    var from = path(parent, name);
    var to = path(newParent, newName);
    if (!(nodes.at(from) instanceof FileNode file)) {
      throw new Refusal(Errno.EXDEV);
    }
    if (parent != newParent) {
      keep(parent);
    }
    var replaced = nodes.at(to);
    var ifSo = replace ? Precondition.NONE : new Precondition.Absent();
    try {
      replacing(file.equals(replaced) ? null : replaced, () -> file.move(to, ifSo));
    } catch (ClusterException e) {
      throw e.code() == Code.STALE ? new Refusal(Errno.EEXIST) : e;
    }
    nodes.moved(file, from);
  }

  Listing list(long directory) throws Refusal {
    var prefix = nodes.get(directory).path;
    return new Listing(files, prefix, () -> beingWritten(prefix));
  }

  private Status told(Node node) throws Refusal {
    var status = node.status();
    nodes.tell(node);
    return status;
  }

  private DirectoryNode directory(String path, FileVersion firstFile) {
    var directory =
        nodes.at(path) instanceof DirectoryNode known
            ? known
            : new DirectoryNode(nodes.nextId(), path, files, clock.instant());
    directory.found(firstFile.path().equals(path) ? firstFile : null);
    return directory;
  }

  private void keep(long directory) throws IOException {
    if (nodes.get(directory) instanceof DirectoryNode parent) {
      parent.keep();
    }
  }

  private interface Change {
    void make() throws IOException;
  }

  /// Holds the inode's lock, because a concurrent commit would undo the change.
  private static void replacing(@Nullable Node old, Change change) throws IOException {
    if (old instanceof FileNode file) {
      synchronized (file) {
        change.make();
        file.unlink();
      }
    } else {
      change.make();
    }
  }

  private List<FileVersion> firstIn(String prefix, int count) throws IOException {
    return files.list(new FileQuery(FileQuery.Scope.CURRENT, prefix, "", "", 0, count)).files();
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

  private String path(long parent, String name) throws Refusal {
    if (name.getBytes(UTF_8).length > Listing.MAX_NAME_BYTES) {
      throw new Refusal(Errno.ENAMETOOLONG);
    }
    return checked(nodes.get(parent).path + name);
  }

  private static String checked(String path) throws Refusal {
    if (path.getBytes(UTF_8).length > FileVersion.MAX_PATH_BYTES) {
      throw new Refusal(Errno.ENAMETOOLONG);
    }
    return path;
  }
}
