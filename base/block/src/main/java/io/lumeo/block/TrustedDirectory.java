package io.lumeo.block;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;
import static java.nio.file.attribute.PosixFilePermission.GROUP_WRITE;
import static java.nio.file.attribute.PosixFilePermission.OTHERS_WRITE;

import io.lumeo.block.linux.LinuxSyscalls;
import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.foreign.Arena;
import java.lang.foreign.ValueLayout;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.SecureDirectoryStream;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermissions;
import java.nio.file.attribute.UserPrincipal;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// Symlink-safe access to the files of a directory that may belong to another user, such as a
/// pool's.
///
/// A file is trusted only if it is a regular file, not a link, and is owned by the directory's
/// owner, the caller or root. Symbolic links in the directory's path must have one of these owners
/// too. A lock file may also belong to a group that can write the directory. Untrusted files cause
/// [StorageException.Denied], missing ones [NoSuchFileException].
///
/// The directory stays open and files are opened relative to it with `O_NOFOLLOW`, so swapping
/// either for a link after the check has no effect. Owners are compared by number, so that a pool
/// opens while the user database hangs. Thread-safe.
public final class TrustedDirectory implements Closeable {
  /// The permissions of a secret, and of any file that has the names or content of volumes.
  public static final String PRIVATE = "rw-------";

  /// The permissions of any other file, before the umask.
  public static final String READABLE = "rw-r--r--";

  private static final int STICKY = 01000;
  private static final int FILE_TYPE = 0170000;
  private static final int SOCKET = 0140000;

  /// The maximum number of links that Linux follows in one path.
  private static final int MAX_LINKS = 40;

  private static final int ROOT_UID = 0;

  /// The user ID of this process.
  public static final int CALLER_UID = callerUid();

  private final Path path;
  private final SecureDirectoryStream<Path> directory;
  private final FileStatus status;

  /// Whether its files must be writable only by the caller and root.
  private final boolean exclusive;

  private TrustedDirectory(Path path, SecureDirectoryStream<Path> directory, boolean exclusive)
      throws IOException {
    this.path = path;
    this.directory = directory;
    this.status =
        FileStatus.of(
            directory.getFileAttributeView(PosixFileAttributeView.class).readAttributes(), path);
    this.exclusive = exclusive;
  }

  /// Opens a directory, regardless of its owner.
  ///
  /// @throws StorageException.InvalidArgument if the path is not a directory
  /// @throws StorageException.Denied if the path contains an untrusted link or is replaced
  ///   concurrently
  /// @throws IOException if it is missing or cannot be opened
  public static TrustedDirectory open(Path path) throws IOException {
    var named = FileStatus.read(path);
    if (!named.attributes().isDirectory()) {
      throw new StorageException.InvalidArgument(
          path + " is not a directory; specify a pool's directory");
    }
    var real = resolve(path.toAbsolutePath(), named, new ArrayList<>());
    return of(path, descend(real), named, false);
  }

  /// Pins an existing regular file, regardless of its owner. Another user's link may lead only to
  /// that user's file.
  ///
  /// @throws StorageException.Denied if the path contains an untrusted link or is replaced
  ///   concurrently
  /// @throws IOException if it is missing or cannot be opened
  public static PinnedFile pin(Path file) throws IOException {
    var named = FileStatus.read(file);
    var real = resolve(file.toAbsolutePath(), named, new ArrayList<>());
    var name = String.valueOf(real.getFileName());
    try (var parent = openParentOf(real)) {
      requireSame(file, named, parent.requireFile(name, parent.statusOf(name)));
      parent.requireSingleLink(name);
      return parent.openPinned(name, LinuxSyscalls.O_PATH, named);
    }
  }

  /// Pins a block device by the rules of [#pin], and claims it, so that it cannot be mounted or
  /// activated until it is closed.
  ///
  /// @throws StorageException.Busy if it is mounted, part of an active volume, or already claimed
  public static PinnedFile pinBlockDevice(Path device) throws IOException {
    var named = FileStatus.read(device);
    var real = resolve(device.toAbsolutePath(), named, new ArrayList<>());
    try (var parent = openParentOf(real)) {
      parent.requireSingleLink(String.valueOf(real.getFileName()));
    }
    var reference = new NativeFileHandle(real, LinuxSyscalls.O_PATH);
    try {
      requireSame(device, named, reference.status());
      return new PinnedFile(reference.reopen(LinuxSyscalls.O_RDONLY | LinuxSyscalls.O_EXCL));
    } finally {
      reference.close();
    }
  }

  /// Opens the directory that contains `file`.
  ///
  /// @throws IOException if it is missing, untrusted or cannot be opened
  public static TrustedDirectory openParentOf(Path file) throws IOException {
    return open(file.resolveSibling(""));
  }

  /// Opens a directory, creating it and its parents if necessary.
  ///
  /// @throws IOException if it is untrusted or cannot be created or opened
  public static TrustedDirectory openOrCreate(Path path) throws IOException {
    Files.createDirectories(path, mode("rwxrwxr-x"));
    return open(path);
  }

  /// Like [#openOrCreate], for a directory that root shares with a service: each new directory gets
  /// the owner of its parent, who could not use it otherwise.
  ///
  /// @throws IOException if it is untrusted or cannot be created or opened
  public static TrustedDirectory openOrCreateForOwner(Path path) throws IOException {
    var absolute = path.toAbsolutePath();
    var parent = absolute.getParent();
    if (parent != null && Files.notExists(absolute, NOFOLLOW_LINKS)) {
      try (var parentDirectory = openOrCreateForOwner(parent)) {
        var name = String.valueOf(absolute.getFileName());
        parentDirectory.createDirectory(name, "rwxrwxr-x");
        parentDirectory.chownToOwner(name);
      }
    }
    return open(path);
  }

  /// Opens a subdirectory that, like each of its files, must be writable only by the caller and
  /// root.
  ///
  /// @throws IOException if it is missing, untrusted or cannot be opened
  public TrustedDirectory openExclusive(String name) throws IOException {
    var found = checkOwnedByCaller(name);
    if (!found.attributes().isDirectory()) {
      throw untrustedError(name, "is not a directory");
    }
    requireUnshared(name, found);
    var opened = call(name, file -> directory.newDirectoryStream(file, NOFOLLOW_LINKS));
    return of(path.resolve(name), opened, found, true);
  }

  /// Creates a subdirectory, unless the name already exists.
  ///
  /// @param permissions in `ls` notation, before the umask
  public void createDirectory(String name, String permissions) throws IOException {
    try {
      Files.createDirectory(path.resolve(name), mode(permissions));
    } catch (FileAlreadyExistsException _) {
      return; // the existing entry is checked when it is used
    }
  }

  /// Its owner when it was opened. Asks the user database.
  public UserPrincipal owner() {
    return status.attributes().owner();
  }

  /// Whether this process runs as root.
  public static boolean callerIsRoot() {
    return CALLER_UID == ROOT_UID;
  }

  /// Whether a user is the one that this process runs as, or root.
  public static boolean isCallerOrRoot(int uid) {
    return uid == CALLER_UID || uid == ROOT_UID;
  }

  /// Whether a file belongs to the caller or root. Does not ask the user database.
  ///
  /// @throws IOException if it is missing or inaccessible
  public static boolean isOwnedByCallerOrRoot(Path file, LinkOption... options) throws IOException {
    return isCallerOrRoot((int) Files.getAttribute(file, "unix:uid", options));
  }

  /// Sets the permissions of a Unix socket. A plain `chmod` would follow a link that another user
  /// has put in its place.
  ///
  /// @param permissions in `ls` notation
  /// @throws StorageException.Denied if the path is not a socket's only name
  public static void setSocketPermissions(Path socket, String permissions) throws IOException {
    var named = FileStatus.read(socket, NOFOLLOW_LINKS);
    int descriptor =
        LinuxSyscalls.open(socket.toString(), LinuxSyscalls.O_PATH | LinuxSyscalls.O_CLOEXEC, 0);
    if (descriptor < 0) {
      throw replacedError(socket);
    }
    try {
      var opened = Path.of("/proc/self/fd/" + descriptor);
      requireSame(socket, named, FileStatus.read(opened));
      if (((int) Files.getAttribute(opened, "unix:mode") & FILE_TYPE) != SOCKET
          || (int) Files.getAttribute(opened, "unix:nlink") > 1) {
        throw replacedError(socket);
      }
      Files.setPosixFilePermissions(opened, PosixFilePermissions.fromString(permissions));
    } finally {
      LinuxSyscalls.close(descriptor);
    }
  }

  /// The name of its owner, if that is neither the caller nor root.
  public Optional<String> foreignOwner() {
    return isCallerOrRoot(status.uid()) ? Optional.empty() : Optional.of(status.ownerName());
  }

  /// The user ID of the directory's owner.
  public int ownerUid() {
    return status.uid();
  }

  /// Whether users other than the caller and root can create files in it.
  public boolean isShared() {
    return !isCallerOrRoot(status.uid()) || othersCanWrite(status);
  }

  /// Checks that no other user can replace the caller's files. Group permissions are not checked.
  ///
  /// @throws StorageException.Denied if another user owns the directory, or it is world-writable
  ///   without the sticky bit
  public void requireOwnedByCaller() throws IOException {
    var owner = foreignOwner();
    if (owner.isPresent()) {
      throw new StorageException.Denied(
          ("%s belongs to user %s, who can replace every file in it; run this as that user,"
                  + " or take ownership with 'chown -R'")
              .formatted(path, owner.get()));
    }
    if (status.attributes().permissions().contains(OTHERS_WRITE)
        && ((int) Files.getAttribute(path, "unix:mode") & STICKY) == 0) {
      throw new StorageException.Denied(
          "any user can replace the files in %1$s; fix this with 'chmod o-w %1$s'".formatted(path));
    }
  }

  /// Checks a file or directory that other code, such as SQLite, will open by path. The result
  /// stays valid only in a directory that passes [#requireOwnedByCaller()].
  ///
  /// @throws StorageException.Denied if it is a link or is owned by neither the caller nor root
  /// @throws NoSuchFileException if it does not exist
  public PosixFileAttributes requireOwnedByCaller(String name) throws IOException {
    return checkOwnedByCaller(name).attributes();
  }

  private FileStatus checkOwnedByCaller(String name) throws IOException {
    var found = checkEntry(name);
    if (!isCallerOrRoot(found.uid())) {
      throw untrustedError(name, "belongs to user " + found.ownerName());
    }
    return found;
  }

  /// Whether an entry with this name exists.
  ///
  /// @throws StorageException.Denied if it is a link or has an untrusted owner
  public boolean exists(String name) throws IOException {
    try {
      checkEntry(name);
      return true;
    } catch (NoSuchFileException _) {
      return false;
    }
  }

  /// Checks a file, and returns its attributes.
  ///
  /// @throws StorageException.Denied if it is untrusted
  /// @throws NoSuchFileException if it does not exist
  public PosixFileAttributes check(String name) throws IOException {
    return requireFile(name, checkEntry(name)).attributes();
  }

  private FileStatus requireFile(String name, FileStatus found) throws StorageException {
    if (!found.attributes().isRegularFile()) {
      throw untrustedError(name, "is not a regular file");
    }
    if (exclusive) {
      requireUnshared(name, found);
    }
    return found;
  }

  /// Reads a whole file.
  ///
  /// @throws StorageException.InvalidArgument if it has more than `maxBytes`
  public byte[] read(String name, int maxBytes) throws IOException {
    check(name);
    return readChecked(name, maxBytes);
  }

  /// Like [#read], but the file may also belong to a group that can write the directory.
  ///
  /// @throws IOException if it is missing, untrusted, too large or unreadable
  public byte[] readShared(String name, int maxBytes) throws IOException {
    checkShared(name);
    return readChecked(name, maxBytes);
  }

  /// Like [#read], for a file that controls the caller's actions. It must be writable only by the
  /// caller and root, and the file that is read is guaranteed to be the one that was checked.
  ///
  /// @throws IOException if it is missing, untrusted, too large or unreadable
  public byte[] readOwnedByCaller(String name, int maxBytes) throws IOException {
    var found = requireFile(name, checkOwnedByCaller(name));
    requireUnshared(name, found);
    try (var file =
            FileDevice.openVerified(path.resolve(name), found, FileDevice.AccessMode.READ_ONLY);
        var arena = Arena.ofConfined()) {
      var content = arena.allocate(checkSize(maxBytes, name, file.sizeBytes()));
      file.read(0, content);
      return content.toArray(ValueLayout.JAVA_BYTE);
    }
  }

  private byte[] readChecked(String name, int maxBytes) throws IOException {
    try (var channel = openChecked(name, StandardOpenOption.READ)) {
      int sizeBytes = checkSize(maxBytes, name, call(name, _ -> channel.size()));
      return call(name, _ -> Channels.newInputStream(channel).readNBytes(sizeBytes));
    }
  }

  private int checkSize(int maxBytes, String name, long sizeBytes) throws StorageException {
    if (sizeBytes > maxBytes) {
      throw new StorageException.InvalidArgument(
          "%s is larger than %d bytes, so Lumeo did not write it; move it away"
              .formatted(path.resolve(name), maxBytes));
    }
    return (int) sizeBytes;
  }

  /// Lists the names of all entries, sorted, without checking them.
  public List<String> list() throws IOException {
    try (var entries = call(".", directory::newDirectoryStream)) {
      var names = new ArrayList<String>();
      entries.forEach(entry -> names.add(String.valueOf(entry.getFileName())));
      return names.stream().sorted().toList();
    } catch (DirectoryIteratorException e) {
      throw e.getCause();
    }
  }

  /// Syncs the directory. Until then, a power failure may undo a rename.
  public void flush() throws IOException {
    try (var channel = openChecked(".", StandardOpenOption.READ)) {
      run(".", _ -> channel.force(true));
    }
  }

  /// Atomically replaces a file through `<name>.new`. A power failure leaves either the old or the
  /// new content.
  ///
  /// @param permissions in `ls` notation, before the umask
  public void write(String name, byte[] content, String permissions) throws IOException {
    var scratch = name + ".new";
    try (var file = create(scratch, permissions);
        var _ = (Closeable) () -> delete(scratch)) {
      run(name, _ -> Channels.newOutputStream(file).write(content));
      run(name, _ -> file.force(false));
      rename(scratch, name);
    }
  }

  /// Opens an existing file for `READ` or `WRITE`.
  ///
  /// @throws IOException if it is missing, untrusted or cannot be opened
  public FileChannel openFile(String name, StandardOpenOption access) throws IOException {
    check(name);
    return openChecked(name, access);
  }

  private FileChannel openChecked(String name, StandardOpenOption access) throws IOException {
    return call(
        name, file -> (FileChannel) directory.newByteChannel(file, Set.of(access, NOFOLLOW_LINKS)));
  }

  /// Opens a lock file for reading and writing. A missing one is created with the directory's
  /// owner. It may belong to a group that can write the directory.
  ///
  /// @throws IOException if it is untrusted or cannot be created or opened
  public FileChannel openLock(String name) throws IOException {
    try {
      checkShared(name);
    } catch (NoSuchFileException _) {
      var creation = Set.of(StandardOpenOption.WRITE, StandardOpenOption.CREATE, NOFOLLOW_LINKS);
      run(name, file -> directory.newByteChannel(file, creation, mode("rw-rw-r--")).close());
      chownToOwner(name);
      checkShared(name);
    }
    var options = Set.of(StandardOpenOption.READ, StandardOpenOption.WRITE, NOFOLLOW_LINKS);
    return call(name, file -> (FileChannel) directory.newByteChannel(file, options));
  }

  /// Gives an entry to the owner of this directory. Does nothing unless the caller is root.
  ///
  /// @throws IOException if the entry is missing or untrusted
  public void chownToOwner(String name) throws IOException {
    if (callerIsRoot() && !isCallerOrRoot(status.uid())) {
      checkEntry(name);
      run(
          name,
          file ->
              directory
                  .getFileAttributeView(file, PosixFileAttributeView.class, NOFOLLOW_LINKS)
                  .setOwner(owner()));
    }
  }

  /// Takes all permissions on a file or directory from its group and from other users. Does nothing
  /// if it is missing. Do not use it on a lock file, whose locks it would release.
  ///
  /// @throws IOException if it is untrusted, or the caller may not change it
  public void makePrivate(String name) throws IOException {
    if (!exists(name)) {
      return;
    }
    var permissions = new HashSet<>(checkEntry(name).attributes().permissions());
    if (permissions.retainAll(PosixFilePermissions.fromString("rwx------"))) {
      run(
          name,
          file ->
              directory
                  .getFileAttributeView(file, PosixFileAttributeView.class, NOFOLLOW_LINKS)
                  .setPermissions(permissions));
    }
  }

  /// Opens an existing file as a device.
  ///
  /// @throws IOException if it is missing, untrusted or cannot be opened
  public FileDevice openDevice(String name, FileDevice.AccessMode access) throws IOException {
    return FileDevice.openVerified(path.resolve(name), requireFile(name, checkEntry(name)), access);
  }

  /// Creates an empty file and opens it for writing. An existing file or link is deleted first.
  ///
  /// @param permissions in `ls` notation, before the umask
  public FileChannel create(String name, String permissions) throws IOException {
    delete(name);
    var options = Set.of(StandardOpenOption.WRITE, StandardOpenOption.CREATE_NEW);
    return call(
        name, file -> (FileChannel) directory.newByteChannel(file, options, mode(permissions)));
  }

  /// Creates an empty file that only the caller can access, and pins it.
  ///
  /// @throws IOException if the name exists, or the file cannot be created or is replaced
  public PinnedFile createPinned(String name) throws IOException {
    return openPinned(
        name, LinuxSyscalls.O_RDWR | LinuxSyscalls.O_CREAT | LinuxSyscalls.O_EXCL, null);
  }

  /// @param checked the file that must be opened; null for the one that has the name afterward
  private PinnedFile openPinned(String name, int flags, @Nullable FileStatus checked)
      throws IOException {
    var handle = new NativeFileHandle(path.resolve(name), flags);
    try {
      requireSame(handle.path(), checked == null ? statusOf(name) : checked, handle.status());
      return new PinnedFile(handle);
    } catch (IOException | RuntimeException e) {
      handle.close();
      throw e;
    }
  }

  /// Atomically renames a file, replacing any existing target.
  ///
  /// @throws IOException if it is missing or cannot be renamed
  public void rename(String name, String newName) throws IOException {
    run(newName, file -> directory.move(Path.of(name), directory, file));
  }

  /// Atomically moves a file to another directory, replacing any existing target.
  ///
  /// @throws IOException if it is missing or cannot be moved
  public void move(String name, TrustedDirectory to) throws IOException {
    run(name, file -> directory.move(file, to.directory, file));
  }

  /// Deletes a file or link if it exists.
  public void delete(String name) throws IOException {
    try {
      run(name, directory::deleteFile);
    } catch (NoSuchFileException _) {
      return; // already gone
    }
  }

  @Override
  public void close() throws IOException {
    directory.close();
  }

  // Path resolution

  /// Resolves symbolic links. Another user's link may lead only to that user's `target`.
  private static Path resolve(Path absolute, FileStatus target, List<Path> followed)
      throws IOException {
    var real = Objects.requireNonNull(absolute.getRoot());
    for (var name : absolute) {
      real = real.resolve(name).normalize();
      var found = FileStatus.read(real, NOFOLLOW_LINKS);
      if (found.attributes().isSymbolicLink()) {
        if (!isTrusted(found, target.uid())) {
          throw new StorageException.Denied(
              ("refusing to follow %1$s: it is a link owned by user %2$s to a %3$s owned"
                      + " by user %4$s; specify the %3$s itself")
                  .formatted(
                      real,
                      found.ownerName(),
                      target.attributes().isDirectory() ? "directory" : "file",
                      target.ownerName()));
        }
        followed.add(real);
        if (followed.size() > MAX_LINKS) {
          throw replacedError(followed.getFirst());
        }
        real = resolve(real.resolveSibling(Files.readSymbolicLink(real)), target, followed);
      }
    }
    return real;
  }

  /// Opens a path one component at a time, without following links.
  @SuppressWarnings("StreamResourceLeak") // the caller closes it
  private static SecureDirectoryStream<Path> descend(Path real) throws IOException {
    var parent = real.getParent();
    if (parent != null) {
      try (var parentDirectory = descend(parent)) {
        return parentDirectory.newDirectoryStream(real.getFileName(), NOFOLLOW_LINKS);
      } catch (AccessDeniedException _) {
        // The parent is searchable but not readable, like many home directories. Root never gets
        // here.
      }
    }
    // On Linux every directory stream is a secure one.
    return (SecureDirectoryStream<Path>) Files.newDirectoryStream(real);
  }

  /// Takes ownership of the opened directory if it is the one that was checked.
  private static TrustedDirectory of(
      Path path, SecureDirectoryStream<Path> opened, FileStatus checked, boolean exclusive)
      throws IOException {
    try {
      var trusted = new TrustedDirectory(path, opened, exclusive);
      requireSame(path, checked, trusted.status);
      return trusted;
    } catch (IOException | RuntimeException e) {
      opened.close();
      throw e;
    }
  }

  /// Also compares the owner, because inode numbers are reused.
  static void requireSame(Path path, FileStatus checked, FileStatus opened)
      throws StorageException {
    if (!Objects.equals(checked.attributes().fileKey(), opened.attributes().fileKey())
        || checked.uid() != opened.uid()) {
      throw replacedError(path);
    }
  }

  private static StorageException replacedError(Path path) {
    return new StorageException.Denied(
        path
            + " was replaced while it was being opened; check who else has write access to"
            + " its directory");
  }

  // File checks

  private void checkShared(String name) throws IOException {
    requireFile(name, checkEntry(name, status.attributes().permissions().contains(GROUP_WRITE)));
  }

  private FileStatus checkEntry(String name) throws IOException {
    return checkEntry(name, false);
  }

  /// @param trustsGroup whether a file of the directory's group is trusted regardless of its owner
  private FileStatus checkEntry(String name, boolean trustsGroup) throws IOException {
    var found = statusOf(name);
    if (found.attributes().isSymbolicLink()) {
      throw untrustedError(name, "is a link");
    }
    if (!isTrusted(found, status.uid()) && !(trustsGroup && found.gid() == status.gid())) {
      throw untrustedError(name, "belongs to user " + found.ownerName());
    }
    if (found.attributes().isRegularFile()) {
      requireSingleLink(name);
    }
    return found;
  }

  private FileStatus statusOf(String name) throws IOException {
    var attributes =
        call(
            name,
            file ->
                directory
                    .getFileAttributeView(file, PosixFileAttributeView.class, NOFOLLOW_LINKS)
                    .readAttributes());
    return FileStatus.of(attributes, path.resolve(name), NOFOLLOW_LINKS);
  }

  /// Applies only if another user could have created the link.
  private void requireSingleLink(String name) throws IOException {
    if (isShared()
        && (int) Files.getAttribute(path.resolve(name), "unix:nlink", NOFOLLOW_LINKS) > 1) {
      throw untrustedError(name, "is a hard link");
    }
  }

  private static boolean isTrusted(FileStatus found, int ownerOfDirectory) {
    return found.uid() == ownerOfDirectory || isCallerOrRoot(found.uid());
  }

  private void requireUnshared(String name, FileStatus found) throws StorageException {
    if (othersCanWrite(found)) {
      throw untrustedError(name, "is writable by other users");
    }
  }

  private static boolean othersCanWrite(FileStatus found) {
    return found.attributes().permissions().contains(GROUP_WRITE)
        || found.attributes().permissions().contains(OTHERS_WRITE);
  }

  private StorageException untrustedError(String name, String reason) {
    return new StorageException.Denied(
        "%s %s, so it is not trusted; find out who put it there, then correct it or move it away"
            .formatted(path.resolve(name), reason));
  }

  private interface FileFunction<T> {
    T apply(Path file) throws IOException;
  }

  private interface FileAction {
    void apply(Path file) throws IOException;
  }

  private void run(String name, FileAction action) throws IOException {
    call(
        name,
        file -> {
          action.apply(file);
          return file;
        });
  }

  /// Runs a file operation and adds the full path to its errors. Also works on an interrupted
  /// thread, as cleanup requires.
  private <T> T call(String name, FileFunction<T> call) throws IOException {
    if (name.contains("/")) {
      throw new IllegalArgumentException("'%s' is a path, not a name of a file".formatted(name));
    }
    boolean interrupted = Thread.interrupted();
    try {
      return call.apply(Path.of(name));
    } catch (FileSystemException e) {
      var file = path.resolve(name).toString();
      var named =
          switch (e) {
            case NoSuchFileException _ -> new NoSuchFileException(file);
            case AccessDeniedException _ -> new AccessDeniedException(file);
            case FileAlreadyExistsException _ -> new FileAlreadyExistsException(file);
            default -> new FileSystemException(file, null, e.getReason());
          };
      named.addSuppressed(e);
      throw named;
    } finally {
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  private static FileAttribute<?> mode(String permissions) {
    return PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString(permissions));
  }

  private static int callerUid() {
    try {
      return (int) Files.getAttribute(Path.of("/proc/self"), "unix:uid");
    } catch (IOException e) {
      throw new UncheckedIOException("cannot determine the user of this process; mount /proc", e);
    }
  }
}
