package io.lumeo.service.cluster;

import io.lumeo.block.StorageException;
import io.lumeo.cluster.files.VersionedFileStore;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.files.FileListingQuery;
import io.lumeo.cluster.protocol.files.FileListingQuery.Scope;
import io.lumeo.cluster.protocol.files.FileVersion;
import io.lumeo.problem.Remedy;
import io.lumeo.problem.RemedyAction;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.Function;

/// Resolves the names that users give for cluster files: an ID, or a path with an optional leading
/// `/`.
final class FileNameResolver {
  // The file type mask of a mode; see inode(7).
  private static final int KIND_BITS = 0xF000;
  private static final int BLOCK_DEVICE = 0x6000;

  private FileNameResolver() {}

  static boolean isId(String name) {
    return name.matches("\\d{1,18}");
  }

  static String path(String name) {
    return name.startsWith("/") ? name.substring(1) : name;
  }

  /// Resolves a name to a directory that contains a file in `scope`. The empty name, which a script
  /// may pass by accident, matches nothing.
  static Optional<String> directory(VersionedFileStore files, String name, Scope scope)
      throws IOException {
    if (name.isEmpty() || isId(name)) {
      return Optional.empty();
    }
    var directory = asDirectory(name);
    // A mount keeps an empty directory as a file of the directory's own path.
    for (var query = new FileListingQuery(scope, directory, "", directory, 0, 1); query != null; ) {
      var page = files.list(query);
      if (!page.files().isEmpty()) {
        return Optional.of(directory);
      }
      query = page.next();
    }
    return Optional.empty();
  }

  /// Ends with a slash, or is empty for all files.
  static String asDirectory(String name) {
    var path = path(name);
    return path.isEmpty() || path.endsWith("/") ? path : path + "/";
  }

  /// Rejects a name that denotes a directory and not a file.
  ///
  /// @param remedy builds the suggested command from the directory
  static void requireNoDirectory(
      VersionedFileStore files, String name, Scope scope, Function<String, Remedy> remedy)
      throws IOException {
    if (!isId(name) && (name.endsWith("/") || !isFile(files, name, scope))) {
      var directory = directory(files, name, scope);
      if (directory.isPresent()) {
        throw new ClusterException(
            Code.INVALID,
            "it is a directory",
            remedy.apply(directory.get().isEmpty() ? "/" : directory.get()));
      }
    }
  }

  private static boolean isFile(VersionedFileStore files, String name, Scope scope)
      throws IOException {
    return files
        .head(path(name))
        .filter(it -> scope != Scope.CURRENT || !it.deleteMarker())
        .isPresent();
  }

  /// Resolves a version that is not a delete marker.
  static FileVersion file(VersionedFileStore files, String name) throws IOException {
    var found = version(files, name);
    if (found.deleteMarker()) {
      throw new ClusterException(
          Code.NOT_FOUND,
          "the file is deleted",
          RemedyAction.UNDELETE_FILE
              .of()
              .withInstruction("restore it from the trash with '{command}'"));
    }
    return found;
  }

  /// A version or delete marker.
  static FileVersion version(VersionedFileStore files, String name) throws IOException {
    if (isId(name)) {
      long id = Long.parseLong(name);
      return files.version(id).orElseThrow(() -> FileVersion.notFound(id));
    }
    return files
        .head(path(name))
        .orElseThrow(() ->
            new ClusterException(
                Code.NOT_FOUND,
                "the file does not exist",
                RemedyAction.LIST_FILES.of().withInstruction("list the files with '{command}'")));
  }

  /// The path that an upload gets. As with `cp`, a directory that exists needs no slash.
  static String target(VersionedFileStore files, Path source, String given) throws IOException {
    var path = path(given);
    var directory = asDirectory(given);
    boolean intoDirectory =
        path.equals(directory)
            || (!isFile(files, given, Scope.CURRENT)
                && (isFile(files, "/" + directory, Scope.CURRENT)
                    || directory(files, "/" + directory, Scope.CURRENT).isPresent()));
    return intoDirectory ? directory + source.getFileName() : path;
  }

  /// The directory that the files of an uploaded directory go to. Unlike with `cp`, it does not
  /// depend on what exists, so a repeated upload goes to the same place.
  static String targetDirectory(Path source, String given) {
    var name = source.toAbsolutePath().normalize().getFileName();
    boolean keepsName = name != null && (given.isEmpty() || given.endsWith("/"));
    return keepsName ? path(given) + name + "/" : asDirectory(given);
  }

  /// Returns the local path of a download. The remote path is untrusted, so only its last component
  /// is used, and never one that resolves to a device or a link.
  static Path local(FileVersion file, Path target) throws StorageException {
    if (Files.isSymbolicLink(target) && Files.isRegularFile(target)) {
      throw new StorageException.InvalidArgument(
          target
              + " is a symbolic link and would be replaced; specify the file itself, or -"
              + " for standard output");
    }
    if (!Files.isDirectory(target)) {
      return target;
    }
    var name = file.path().substring(file.path().lastIndexOf('/') + 1);
    if (name.isEmpty() || name.equals(".") || name.equals("..")) {
      throw new StorageException.InvalidArgument(
          "cannot derive a local file name from %s; specify one".formatted(file.path()));
    }
    var local = target.resolve(name);
    if (Files.exists(local, LinkOption.NOFOLLOW_LINKS)
        && !Files.isRegularFile(local, LinkOption.NOFOLLOW_LINKS)) {
      throw new StorageException.InvalidArgument(
          local + " already exists and is not a regular file; choose another name");
    }
    return local;
  }

  /// Whether it is a file or a disk, whose content a download destroys.
  static boolean holdsData(Path local) throws IOException {
    return Files.isRegularFile(local)
        || (Files.exists(local)
            && ((int) Files.getAttribute(local, "unix:mode") & KIND_BITS) == BLOCK_DEVICE);
  }
}
