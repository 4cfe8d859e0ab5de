package io.lumeo.thin;

import io.lumeo.thin.CrashingDirectory.Content;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.MappedByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.ReadableByteChannel;
import java.nio.channels.SeekableByteChannel;
import java.nio.channels.WritableByteChannel;
import java.nio.file.AccessMode;
import java.nio.file.CopyOption;
import java.nio.file.DirectoryStream;
import java.nio.file.FileStore;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.PathMatcher;
import java.nio.file.SecureDirectoryStream;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.WatchService;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.FileAttributeView;
import java.nio.file.attribute.UserPrincipalLookupService;
import java.nio.file.spi.FileSystemProvider;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// A JDK file system backed by a [CrashingDirectory], so that path-based code runs on it unchanged.
/// It supports the operations that a journal needs: open, read, write, truncate, sync, rename,
/// delete and directory sync.
///
/// Its paths are proxies of ordinary paths that report this file system.
public final class CrashingFileSystem extends FileSystem {
  private static final Path DIRECTORY = Path.of("/crashing");

  /// Sources of file attributes: everything here is owned by root and is not a link.
  private static final Path ROOTS_DIRECTORY = Path.of("/proc");

  private static final Path ROOTS_FILE = Path.of("/proc/version");

  private final CrashingDirectory dir;
  private final Provider provider = new Provider();

  public CrashingFileSystem(CrashingDirectory dir) {
    this.dir = dir;
  }

  /// The file of that name in the directory.
  public Path path(String name) {
    return wrapped(DIRECTORY.resolve(name));
  }

  private Path wrapped(Path plain) {
    return (Path)
        Proxy.newProxyInstance(
            Path.class.getClassLoader(), new Class<?>[] {Path.class}, new Wrapped(plain));
  }

  /// An ordinary path that belongs to this file system.
  private final class Wrapped implements InvocationHandler {
    private final Path plain;

    Wrapped(Path plain) {
      this.plain = plain;
    }

    @Override
    public @Nullable Object invoke(Object proxy, Method method, Object @Nullable [] arguments)
        throws Throwable {
      if (method.getName().equals("getFileSystem")) {
        return CrashingFileSystem.this;
      }
      var ordinary = arguments == null ? new Object[0] : arguments.clone();
      for (int i = 0; i < ordinary.length; i++) {
        ordinary[i] = ordinary[i] instanceof Path path ? plain(path) : ordinary[i];
      }
      try {
        var result = method.invoke(plain, ordinary);
        return result instanceof Path path ? wrapped(path) : result;
      } catch (InvocationTargetException e) {
        throw e.getCause();
      }
    }
  }

  private static Path plain(Path path) {
    return Proxy.isProxyClass(path.getClass())
        ? ((Wrapped) Proxy.getInvocationHandler(path)).plain
        : path;
  }

  private static String name(Path path) {
    return plain(path).getFileName().toString();
  }

  private Content existing(Path path) throws NoSuchFileException {
    var content = dir.find(name(path));
    if (content == null) {
      throw new NoSuchFileException(path.toString());
    }
    return content;
  }

  private final class Provider extends FileSystemProvider {
    @Override
    public FileChannel newFileChannel(
        Path path, Set<? extends OpenOption> options, FileAttribute<?>... attributes)
        throws IOException {
      if (DIRECTORY.resolve(plain(path)).normalize().equals(DIRECTORY)) {
        return new DirectoryChannel(dir);
      }
      var content = dir.find(name(path));
      if (content == null
          && (options.contains(StandardOpenOption.CREATE)
              || options.contains(StandardOpenOption.CREATE_NEW))) {
        content = dir.create(name(path));
      }
      var opened = content == null ? existing(path) : content;
      if (options.contains(StandardOpenOption.TRUNCATE_EXISTING)) {
        opened.truncate(0);
      }
      return new ContentChannel(opened);
    }

    @Override
    public SeekableByteChannel newByteChannel(
        Path path, Set<? extends OpenOption> options, FileAttribute<?>... attributes)
        throws IOException {
      return newFileChannel(path, options, attributes);
    }

    @Override
    public void delete(Path path) throws IOException {
      existing(path);
      dir.delete(name(path));
    }

    @Override
    public void move(Path source, Path target, CopyOption... options) throws IOException {
      if (!List.of(options).contains(StandardCopyOption.ATOMIC_MOVE)) {
        throw new UnsupportedOperationException("a move that is not atomic");
      }
      existing(source);
      dir.rename(name(source), name(target));
    }

    @Override
    public void checkAccess(Path path, AccessMode... modes) throws IOException {
      if (!plain(path).equals(DIRECTORY)) {
        existing(path);
      }
    }

    @Override
    public String getScheme() {
      return "crashing";
    }

    @Override
    public FileSystem newFileSystem(URI uri, Map<String, ?> environment) {
      throw new UnsupportedOperationException();
    }

    @Override
    public FileSystem getFileSystem(URI uri) {
      return CrashingFileSystem.this;
    }

    @Override
    public Path getPath(URI uri) {
      throw new UnsupportedOperationException();
    }

    @Override
    public DirectoryStream<Path> newDirectoryStream(
        Path directory, DirectoryStream.Filter<? super Path> filter) {
      return new OpenDirectory();
    }

    @Override
    public void createDirectory(Path directory, FileAttribute<?>... attributes) {
      throw new UnsupportedOperationException();
    }

    @Override
    public void copy(Path source, Path target, CopyOption... options) {
      throw new UnsupportedOperationException();
    }

    @Override
    public boolean isSameFile(Path one, Path other) {
      return plain(one).equals(plain(other));
    }

    @Override
    public boolean isHidden(Path path) {
      return false;
    }

    @Override
    public FileStore getFileStore(Path path) {
      throw new UnsupportedOperationException();
    }

    @Override
    public <V extends @Nullable FileAttributeView> V getFileAttributeView(
        Path path, Class<V> type, LinkOption... options) {
      throw new UnsupportedOperationException();
    }

    @Override
    public <A extends BasicFileAttributes> A readAttributes(
        Path path, Class<A> type, LinkOption... options) throws IOException {
      if (DIRECTORY.startsWith(plain(path))) {
        return Files.readAttributes(ROOTS_DIRECTORY, type);
      }
      existing(path);
      return Files.readAttributes(ROOTS_FILE, type);
    }

    @Override
    public Map<String, Object> readAttributes(Path path, String attributes, LinkOption... options)
        throws IOException {
      if (DIRECTORY.startsWith(plain(path))) {
        return Files.readAttributes(ROOTS_DIRECTORY, attributes);
      }
      existing(path);
      return Files.readAttributes(ROOTS_FILE, attributes);
    }

    @Override
    public void setAttribute(Path path, String attribute, Object value, LinkOption... options) {
      throw new UnsupportedOperationException();
    }
  }

  /// The directory held open, which is how the catalog reaches its files.
  private final class OpenDirectory implements SecureDirectoryStream<Path> {
    @Override
    public SecureDirectoryStream<Path> newDirectoryStream(Path path, LinkOption... options) {
      return this;
    }

    @Override
    public SeekableByteChannel newByteChannel(
        Path path, Set<? extends OpenOption> options, FileAttribute<?>... attributes)
        throws IOException {
      return provider.newFileChannel(path, options, attributes);
    }

    @Override
    public void deleteFile(Path path) throws IOException {
      provider.delete(path);
    }

    @Override
    public void deleteDirectory(Path path) {
      throw new UnsupportedOperationException();
    }

    @Override
    public void move(Path source, SecureDirectoryStream<Path> to, Path target) throws IOException {
      provider.move(source, target, StandardCopyOption.ATOMIC_MOVE);
    }

    @Override
    public <V extends FileAttributeView> V getFileAttributeView(Class<V> type) {
      return Files.getFileAttributeView(ROOTS_DIRECTORY, type);
    }

    @Override
    public <V extends FileAttributeView> V getFileAttributeView(
        Path path, Class<V> type, LinkOption... options) {
      var like = dir.find(name(path)) == null ? ROOTS_DIRECTORY.resolve("missing") : ROOTS_FILE;
      return Files.getFileAttributeView(like, type);
    }

    @Override
    public Iterator<Path> iterator() {
      throw new UnsupportedOperationException();
    }

    @Override
    public void close() {}
  }

  /// The base of file and directory channels. It supports only syncing.
  private abstract static class SyncedChannel extends FileChannel {
    @Override
    public int read(ByteBuffer target) throws IOException {
      throw new UnsupportedOperationException();
    }

    @Override
    public long read(ByteBuffer[] targets, int offset, int length) {
      throw new UnsupportedOperationException();
    }

    @Override
    public int write(ByteBuffer source) throws IOException {
      throw new UnsupportedOperationException();
    }

    @Override
    public long write(ByteBuffer[] sources, int offset, int length) {
      throw new UnsupportedOperationException();
    }

    @Override
    public long position() {
      throw new UnsupportedOperationException();
    }

    @Override
    public FileChannel position(long newPosition) {
      throw new UnsupportedOperationException();
    }

    @Override
    public long size() {
      throw new UnsupportedOperationException();
    }

    @Override
    public FileChannel truncate(long size) throws IOException {
      throw new UnsupportedOperationException();
    }

    @Override
    public long transferTo(long position, long count, WritableByteChannel target) {
      throw new UnsupportedOperationException();
    }

    @Override
    public long transferFrom(ReadableByteChannel source, long position, long count) {
      throw new UnsupportedOperationException();
    }

    @Override
    public int read(ByteBuffer target, long position) throws IOException {
      throw new UnsupportedOperationException();
    }

    @Override
    public int write(ByteBuffer source, long position) throws IOException {
      throw new UnsupportedOperationException();
    }

    @Override
    public MappedByteBuffer map(MapMode mode, long position, long size) {
      throw new UnsupportedOperationException();
    }

    @Override
    public FileLock lock(long position, long size, boolean shared) {
      throw new UnsupportedOperationException();
    }

    @Override
    public FileLock tryLock(long position, long size, boolean shared) {
      throw new UnsupportedOperationException();
    }

    @Override
    protected void implCloseChannel() {}
  }

  private static final class DirectoryChannel extends SyncedChannel {
    private final CrashingDirectory dir;

    DirectoryChannel(CrashingDirectory dir) {
      this.dir = dir;
    }

    @Override
    public void force(boolean metadata) throws IOException {
      dir.sync();
    }
  }

  private static final class ContentChannel extends SyncedChannel {
    private final Content content;
    private long position;

    ContentChannel(Content content) {
      this.content = content;
    }

    @Override
    public void force(boolean metadata) throws IOException {
      content.sync();
    }

    @Override
    public long size() {
      return content.sizeBytes();
    }

    @Override
    public long position() {
      return position;
    }

    @Override
    public FileChannel truncate(long size) throws IOException {
      content.truncate(size);
      return this;
    }

    @Override
    public int read(ByteBuffer target) throws IOException {
      int count = (int) Math.min(target.remaining(), content.sizeBytes() - position);
      if (count <= 0) {
        return -1;
      }
      content.read(position, MemorySegment.ofBuffer(target).asSlice(0, count));
      target.position(target.position() + count);
      position += count;
      return count;
    }

    @Override
    public int write(ByteBuffer source, long at) throws IOException {
      int count = source.remaining();
      content.write(at, MemorySegment.ofBuffer(source));
      source.position(source.limit());
      return count;
    }

    @Override
    public int write(ByteBuffer source) throws IOException {
      int count = write(source, position);
      position += count;
      return count;
    }
  }

  @Override
  public FileSystemProvider provider() {
    return provider;
  }

  @Override
  public void close() {}

  @Override
  public boolean isOpen() {
    return true;
  }

  @Override
  public boolean isReadOnly() {
    return false;
  }

  @Override
  public String getSeparator() {
    return FileSystems.getDefault().getSeparator();
  }

  @Override
  public Iterable<Path> getRootDirectories() {
    return List.of();
  }

  @Override
  public Iterable<FileStore> getFileStores() {
    return List.of();
  }

  @Override
  public Set<String> supportedFileAttributeViews() {
    return Set.of("basic");
  }

  @Override
  public Path getPath(String first, String... more) {
    return wrapped(Path.of(first, more));
  }

  @Override
  public PathMatcher getPathMatcher(String syntaxAndPattern) {
    throw new UnsupportedOperationException();
  }

  @Override
  public UserPrincipalLookupService getUserPrincipalLookupService() {
    throw new UnsupportedOperationException();
  }

  @Override
  public WatchService newWatchService() {
    throw new UnsupportedOperationException();
  }
}
