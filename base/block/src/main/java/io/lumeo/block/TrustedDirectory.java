package io.lumeo.block;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;
import static java.nio.file.attribute.PosixFilePermission.GROUP_WRITE;
import static java.nio.file.attribute.PosixFilePermission.OTHERS_WRITE;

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
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;

/// The way to the files in a pool's directory, which may be another user's.
///
/// A file is used only if it is a regular file, no link, and belongs to the directory's owner, the
/// caller or root. A symbolic link on the way to the directory must belong to one of these too. A
/// lock may also be of a group that can write the directory. Anything else is refused with
/// [StorageException.Denied]; what is missing, with [NoSuchFileException].
///
/// The directory is held open and its files are reached through it, with `O_NOFOLLOW`: putting a
/// link in the place of either after the check gains nothing. Safe for use by several threads.
public final class TrustedDirectory implements Closeable {
  /// The permissions of a secret.
  public static final String PRIVATE = "rw-------";

  /// The permissions of any other file, before the umask.
  public static final String READABLE = "rw-r--r--";

  private static final int STICKY = 01000;

  /// As many as Linux follows in one path.
  private static final int MAX_LINKS = 40;

  private static final List<UserPrincipal> CALLER_AND_ROOT = callerAndRoot();

  private final Path path;
  private final SecureDirectoryStream<Path> directory;
  private final PosixFileAttributes attributes;

  /// Whether nobody but the caller and root may be able to write its files.
  private final boolean exclusive;

  private TrustedDirectory(Path path, SecureDirectoryStream<Path> directory, boolean exclusive)
      throws IOException {
    this.path = path;
    this.directory = directory;
    this.attributes = directory.getFileAttributeView(PosixFileAttributeView.class).readAttributes();
    this.exclusive = exclusive;
  }

  /// Opens a directory, whoever owns it.
  public static TrustedDirectory open(Path path) throws IOException {
    var named = Files.readAttributes(path, PosixFileAttributes.class);
    if (!named.isDirectory()) {
      throw new StorageException.InvalidArgument(path + " is not a directory; name that of a pool");
    }
    var real = resolve(path.toAbsolutePath(), named.owner(), new ArrayList<>());
    return of(path, descend(real), named, false);
  }

  /// Opens the directory that `file` is in.
  public static TrustedDirectory around(Path file) throws IOException {
    return open(file.resolveSibling(""));
  }

  /// Opens a directory, which is made with its parents if it is missing.
  public static TrustedDirectory make(Path path) throws IOException {
    Files.createDirectories(path, mode("rwxrwxr-x"));
    return open(path);
  }

  /// The same for a directory that root shares with a service: each missing one is given to the
  /// owner of the directory it is in, who could not use it otherwise.
  public static TrustedDirectory makeForOwner(Path path) throws IOException {
    var absolute = path.toAbsolutePath();
    var parent = absolute.getParent();
    if (parent != null && Files.notExists(absolute, NOFOLLOW_LINKS)) {
      try (var above = makeForOwner(parent)) {
        var name = String.valueOf(absolute.getFileName());
        above.makeDirectory(name, "rwxrwxr-x");
        above.giveToOwner(name);
      }
    }
    return open(path);
  }

  /// Opens a directory in this one that only the caller and root can write, as each of its files.
  public TrustedDirectory openExclusive(String name) throws IOException {
    var found = requireOwn(name);
    if (!found.isDirectory()) {
      throw refusal(name, "is not a directory");
    }
    requireUnshared(name, found);
    var opened = at(name, file -> directory.newDirectoryStream(file, NOFOLLOW_LINKS));
    return of(path.resolve(name), opened, found, true);
  }

  /// Makes a directory in this one, unless the name is taken.
  ///
  /// @param permissions as `ls` writes them, before the umask
  public void makeDirectory(String name, String permissions) throws IOException {
    try {
      Files.createDirectory(path.resolve(name), mode(permissions));
    } catch (FileAlreadyExistsException _) {
      return; // what it is is checked when it is used
    }
  }

  /// Its owner when it was opened.
  public UserPrincipal owner() {
    return attributes.owner();
  }

  /// Whether this process runs as root.
  public static boolean callerIsRoot() {
    return CALLER_AND_ROOT.getFirst().equals(CALLER_AND_ROOT.getLast());
  }

  /// The name of its owner, if that is neither the caller nor root.
  public Optional<String> foreignOwner() {
    return Optional.of(attributes.owner())
        .filter(owner -> !CALLER_AND_ROOT.contains(owner))
        .map(UserPrincipal::getName);
  }

  /// Whether users besides the caller and root can put files into it.
  public boolean isShared() {
    return foreignOwner().isPresent() || othersCanWrite(attributes);
  }

  /// Refuses a directory in which another user can replace the caller's files. Its group is left to
  /// the owner's judgment.
  public void requireOwn() throws IOException {
    var owner = foreignOwner();
    if (owner.isPresent()) {
      throw new StorageException.Denied(
          "%s belongs to user %s, who can replace every file in it; run this as that user, or take the directory over with 'chown -R'"
              .formatted(path, owner.get()));
    }
    if (attributes.permissions().contains(OTHERS_WRITE)
        && ((int) Files.getAttribute(path, "unix:mode") & STICKY) == 0) {
      throw new StorageException.Denied(
          "every user can replace the files in %1$s; forbid it with 'chmod o-w %1$s'"
              .formatted(path));
    }
  }

  /// Checks a file or directory that others will open by its path, such as SQLite: it is the
  /// caller's or root's, and no link. That stays true only in a directory that passes
  /// [#requireOwn()].
  public PosixFileAttributes requireOwn(String name) throws IOException {
    var found = checkEntry(name);
    if (!CALLER_AND_ROOT.contains(found.owner())) {
      throw refusal(name, "belongs to user " + found.owner().getName());
    }
    return found;
  }

  /// Whether there is something of that name. A link, or a stranger's file, is refused.
  public boolean has(String name) throws IOException {
    try {
      checkEntry(name);
      return true;
    } catch (NoSuchFileException _) {
      return false;
    }
  }

  /// Checks a file, and returns its attributes.
  public PosixFileAttributes check(String name) throws IOException {
    return requireFile(name, checkEntry(name));
  }

  private PosixFileAttributes requireFile(String name, PosixFileAttributes found)
      throws StorageException {
    if (!found.isRegularFile()) {
      throw refusal(name, "is not a regular file");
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

  /// The same for a file that may also be of a group that can write the directory.
  public byte[] readShared(String name, int maxBytes) throws IOException {
    checkShared(name);
    return readChecked(name, maxBytes);
  }

  /// The same for a file that says what the caller will do: nobody but the caller and root can have
  /// written it, and what is read is the very file that was checked.
  public byte[] readOwn(String name, int maxBytes) throws IOException {
    var found = requireFile(name, requireOwn(name));
    requireUnshared(name, found);
    try (var file = FileDevice.openSame(path.resolve(name), found, FileDevice.Access.READ_ONLY);
        var arena = Arena.ofConfined()) {
      var content = arena.allocate(atMost(maxBytes, name, file.sizeBytes()));
      file.read(0, content);
      return content.toArray(ValueLayout.JAVA_BYTE);
    }
  }

  private byte[] readChecked(String name, int maxBytes) throws IOException {
    try (var channel = openChecked(name, StandardOpenOption.READ)) {
      int sizeBytes = atMost(maxBytes, name, at(name, _ -> channel.size()));
      return at(name, _ -> Channels.newInputStream(channel).readNBytes(sizeBytes));
    }
  }

  private int atMost(int maxBytes, String name, long sizeBytes) throws StorageException {
    if (sizeBytes > maxBytes) {
      throw new StorageException.InvalidArgument(
          "%s has more than %d bytes, so Lumeo has not written it; move it away"
              .formatted(path.resolve(name), maxBytes));
    }
    return (int) sizeBytes;
  }

  /// The names of all that is in it, sorted. Nothing of it is checked.
  public List<String> names() throws IOException {
    try (var entries = at(".", directory::newDirectoryStream)) {
      var names = new ArrayList<String>();
      entries.forEach(entry -> names.add(String.valueOf(entry.getFileName())));
      return names.stream().sorted().toList();
    } catch (DirectoryIteratorException e) {
      throw e.getCause();
    }
  }

  /// Returns when its names are on the disk. Until then a power cut may undo a renaming.
  public void flush() throws IOException {
    try (var itself = openChecked(".", StandardOpenOption.READ)) {
      run(".", _ -> itself.force(true));
    }
  }

  /// Replaces a file in one step, by way of `<name>.new`. A power cut leaves the old content or the
  /// new.
  ///
  /// @param permissions as `ls` writes them, before the umask
  public void write(String name, byte[] content, String permissions) throws IOException {
    var scratch = name + ".new";
    try (var file = create(scratch, permissions);
        var _ = (Closeable) () -> delete(scratch)) {
      run(name, _ -> Channels.newOutputStream(file).write(content));
      run(name, _ -> file.force(false));
      rename(scratch, name);
    }
  }

  /// Opens an existing file, to `READ` or to `WRITE`.
  public FileChannel openFile(String name, StandardOpenOption access) throws IOException {
    check(name);
    return openChecked(name, access);
  }

  private FileChannel openChecked(String name, StandardOpenOption access) throws IOException {
    return at(
        name, file -> (FileChannel) directory.newByteChannel(file, Set.of(access, NOFOLLOW_LINKS)));
  }

  /// Opens a file that is to be locked, for reading and writing. One that is missing is made, and
  /// given to the directory's owner. It may be of a group that can write the directory.
  public FileChannel openLock(String name) throws IOException {
    try {
      checkShared(name);
    } catch (NoSuchFileException _) {
      var creation = Set.of(StandardOpenOption.WRITE, StandardOpenOption.CREATE, NOFOLLOW_LINKS);
      run(name, file -> directory.newByteChannel(file, creation, mode("rw-rw-r--")).close());
      giveToOwner(name);
      checkShared(name);
    }
    var options = Set.of(StandardOpenOption.READ, StandardOpenOption.WRITE, NOFOLLOW_LINKS);
    return at(name, file -> (FileChannel) directory.newByteChannel(file, options));
  }

  /// Only root can.
  private void giveToOwner(String name) throws IOException {
    if (callerIsRoot() && foreignOwner().isPresent()) {
      checkEntry(name);
      run(
          name,
          file ->
              directory
                  .getFileAttributeView(file, PosixFileAttributeView.class, NOFOLLOW_LINKS)
                  .setOwner(owner()));
    }
  }

  /// Opens an existing file as a device.
  public FileDevice openDevice(String name, FileDevice.Access access) throws IOException {
    return FileDevice.openSame(path.resolve(name), check(name), access);
  }

  /// Makes an empty file and opens it for writing. A file or link of that name is deleted first.
  ///
  /// @param permissions as `ls` writes them, before the umask
  public FileChannel create(String name, String permissions) throws IOException {
    delete(name);
    var options = Set.of(StandardOpenOption.WRITE, StandardOpenOption.CREATE_NEW);
    return at(
        name, file -> (FileChannel) directory.newByteChannel(file, options, mode(permissions)));
  }

  /// Renames a file in one step, over whatever has the new name.
  public void rename(String name, String newName) throws IOException {
    run(newName, file -> directory.move(Path.of(name), directory, file));
  }

  /// Moves a file in one step to another directory, over whatever has its name there.
  public void move(String name, TrustedDirectory to) throws IOException {
    run(name, file -> directory.move(file, to.directory, file));
  }

  /// Deletes a file or link, if there is one.
  public void delete(String name) throws IOException {
    try {
      run(name, directory::deleteFile);
    } catch (NoSuchFileException _) {
      return; // as wanted
    }
  }

  @Override
  public void close() throws IOException {
    directory.close();
  }

  // The way to the directory

  /// The path without symbolic links. One of another user's may lead only to that user's directory.
  private static Path resolve(Path absolute, UserPrincipal owner, List<Path> followed)
      throws IOException {
    var real = Objects.requireNonNull(absolute.getRoot());
    for (var name : absolute) {
      real = real.resolve(name).normalize();
      var found = Files.readAttributes(real, PosixFileAttributes.class, NOFOLLOW_LINKS);
      if (found.isSymbolicLink()) {
        if (!isTrusted(found, owner)) {
          throw new StorageException.Denied(
              "%s is a link of user %s to a directory of user %s, so it is not followed; name the directory itself"
                  .formatted(real, found.owner().getName(), owner.getName()));
        }
        followed.add(real);
        if (followed.size() > MAX_LINKS) {
          throw replaced(followed.getFirst());
        }
        real = resolve(real.resolveSibling(Files.readSymbolicLink(real)), owner, followed);
      }
    }
    return real;
  }

  /// Opens a path name by name, following no link.
  @SuppressWarnings("StreamResourceLeak") // the caller closes it
  private static SecureDirectoryStream<Path> descend(Path real) throws IOException {
    var parent = real.getParent();
    if (parent != null) {
      try (var above = descend(parent)) {
        return above.newDirectoryStream(real.getFileName(), NOFOLLOW_LINKS);
      } catch (AccessDeniedException _) {
        // A directory that may be passed and not read, as many homes. Root never gets here.
      }
    }
    // On Linux every directory stream is a secure one.
    return (SecureDirectoryStream<Path>) Files.newDirectoryStream(real);
  }

  /// Takes over what was opened, if it is what was checked.
  private static TrustedDirectory of(
      Path path, SecureDirectoryStream<Path> opened, PosixFileAttributes checked, boolean exclusive)
      throws IOException {
    try {
      var trusted = new TrustedDirectory(path, opened, exclusive);
      requireSame(path, checked, trusted.attributes);
      return trusted;
    } catch (IOException | RuntimeException e) {
      opened.close();
      throw e;
    }
  }

  /// The owner is compared too, since the number of a deleted inode is used again.
  static void requireSame(Path path, PosixFileAttributes checked, PosixFileAttributes opened)
      throws StorageException {
    if (!Objects.equals(checked.fileKey(), opened.fileKey())
        || !checked.owner().equals(opened.owner())) {
      throw replaced(path);
    }
  }

  private static StorageException replaced(Path path) {
    return new StorageException.Denied(
        path + " was replaced while it was being opened; see who else can write there");
  }

  // Its files

  private void checkShared(String name) throws IOException {
    requireFile(name, checkEntry(name, attributes.permissions().contains(GROUP_WRITE)));
  }

  private PosixFileAttributes checkEntry(String name) throws IOException {
    return checkEntry(name, false);
  }

  /// @param trustsGroup whether any owner will do for a file of the directory's group
  private PosixFileAttributes checkEntry(String name, boolean trustsGroup) throws IOException {
    var found =
        at(
            name,
            file ->
                directory
                    .getFileAttributeView(file, PosixFileAttributeView.class, NOFOLLOW_LINKS)
                    .readAttributes());
    if (found.isSymbolicLink()) {
      throw refusal(name, "is a link");
    }
    if (!isTrusted(found, attributes.owner())
        && !(trustsGroup && found.group().equals(attributes.group()))) {
      throw refusal(name, "belongs to user " + found.owner().getName());
    }
    if (found.isRegularFile()
        && isShared()
        && (int) Files.getAttribute(path.resolve(name), "unix:nlink", NOFOLLOW_LINKS) > 1) {
      throw refusal(name, "is a hard link");
    }
    return found;
  }

  private static boolean isTrusted(PosixFileAttributes found, UserPrincipal ownerOfDirectory) {
    return found.owner().equals(ownerOfDirectory) || CALLER_AND_ROOT.contains(found.owner());
  }

  private void requireUnshared(String name, PosixFileAttributes found) throws StorageException {
    if (othersCanWrite(found)) {
      throw refusal(name, "can be written by others");
    }
  }

  private static boolean othersCanWrite(PosixFileAttributes found) {
    return found.permissions().contains(GROUP_WRITE) || found.permissions().contains(OTHERS_WRITE);
  }

  private StorageException refusal(String name, String reason) {
    return new StorageException.Denied(
        "%s %s, so it is not trusted; find out who put it there, then correct it or move it away"
            .formatted(path.resolve(name), reason));
  }

  private interface Call<T> {
    T on(Path file) throws IOException;
  }

  private interface Action {
    void on(Path file) throws IOException;
  }

  private void run(String name, Action action) throws IOException {
    at(
        name,
        file -> {
          action.on(file);
          return file;
        });
  }

  /// Makes a call whose failure names the whole path. An interrupted thread can make it too, as one
  /// that tidies up must.
  private <T> T at(String name, Call<T> call) throws IOException {
    if (name.contains("/")) {
      throw new IllegalArgumentException("'%s' is a path, not a name".formatted(name));
    }
    boolean interrupted = Thread.interrupted();
    try {
      return call.on(Path.of(name));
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

  private static List<UserPrincipal> callerAndRoot() {
    try {
      var proc = Path.of("/proc");
      var root = proc.getFileSystem().getUserPrincipalLookupService().lookupPrincipalByName("0");
      return List.of(Files.getOwner(proc.resolve("self")), root);
    } catch (IOException e) {
      throw new UncheckedIOException("who runs this process is not known; mount /proc", e);
    }
  }
}
