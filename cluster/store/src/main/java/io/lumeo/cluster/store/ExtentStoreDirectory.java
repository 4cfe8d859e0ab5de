package io.lumeo.cluster.store;

import io.lumeo.block.FileDevice;
import io.lumeo.block.StorageException;
import io.lumeo.block.stats.IoCounters;
import io.lumeo.block.stats.IoRecorder;
import io.lumeo.block.stats.MeteredDevice;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;

/// The directory of a store, locked against other openers in this process and in others.
final class ExtentStoreDirectory implements ExtentStoreFileSet {
  private static final System.Logger LOG = System.getLogger(ExtentStoreDirectory.class.getName());
  private static final String LOCK = "store.lock";

  /// Exists while the store is being created, so that an incomplete store is not reported as
  /// damaged.
  private static final String UNFINISHED = "store.unfinished";

  private final Path dir;
  private final FileStore fileSystem;
  private final FileDevice lock;
  private final IoRecorder io = new IoRecorder();
  private final AtomicBoolean measuring = new AtomicBoolean();
  private volatile long recentUsableBytes = Long.MAX_VALUE;
  private final Map<ExtentStoreFileType, ExtentStoreFile> files =
      new EnumMap<>(ExtentStoreFileType.class);

  private ExtentStoreDirectory(Path dir, FileStore fileSystem, FileDevice lock) {
    this.dir = dir;
    this.fileSystem = fileSystem;
    this.lock = lock;
  }

  /// @throws StorageException.NotFound if there is no such directory
  /// @throws StorageException.Busy if another has it locked
  static ExtentStoreDirectory lock(Path dir) throws IOException {
    if (!Files.isDirectory(dir)) {
      throw new StorageException.NotFound(
          "directory %s does not exist; mount its disk, or create the directory for a new store"
              .formatted(dir));
    }
    var fileSystem = Files.getFileStore(dir);
    var path = dir.resolve(LOCK);
    if (Files.notExists(path)) {
      FileChannel.open(path, StandardOpenOption.CREATE, StandardOpenOption.WRITE).close();
    }
    var lock = FileDevice.open(path, FileDevice.AccessMode.READ_WRITE);
    try {
      lock.lockExclusively();
    } catch (IOException e) {
      lock.close();
      throw e;
    }
    return new ExtentStoreDirectory(dir, fileSystem, lock);
  }

  /// Whether any file of a fully created store exists.
  static boolean containsStore(Path dir) {
    return !Files.exists(dir.resolve(UNFINISHED))
        && Files.isDirectory(dir)
        && !Arrays.stream(ExtentStoreFileType.values())
            .allMatch(part -> isMissing(dir.resolve(part.fileName())));
  }

  /// Whether the file is definitely absent; an I/O error does not count.
  private static boolean isMissing(Path path) {
    return Files.notExists(path, LinkOption.NOFOLLOW_LINKS);
  }

  /// Opens the files, creating them if there are none.
  void openFiles(ExtentStoreFormat format) throws IOException {
    if (!containsStore(dir)) {
      createFiles(format);
      return;
    }
    for (var part : ExtentStoreFileType.values()) {
      if (!isMissing(path(part))) {
        adopt(part, FileDevice.open(path(part), FileDevice.AccessMode.READ_WRITE));
      }
    }
    for (var part : ExtentStoreFileType.values()) {
      if (!files.containsKey(part)) {
        throw ExtentStoreFile.damaged(dir.toString(), part.fileName() + " is missing");
      }
    }
  }

  private void createFiles(ExtentStoreFormat format) throws IOException {
    Files.write(dir.resolve(UNFINISHED), new byte[0]);
    sync(dir);
    for (var part : ExtentStoreFileType.values()) {
      Files.deleteIfExists(path(part));
      adopt(part, FileDevice.create(path(part), format.fileBytes(part)));
    }
    format.write(this);
    Files.delete(dir.resolve(UNFINISHED));
    sync(dir);
  }

  /// Also locks each file, in case the lock file is deleted.
  private void adopt(ExtentStoreFileType part, FileDevice device) throws IOException {
    files.put(
        part, new ExtentStoreFile(part, path(part).toString(), new MeteredDevice(device, io)));
    device.lockExclusively();
  }

  /// Moves the files into a new directory inside this one, and returns that.
  Path quarantine() throws IOException {
    closeFiles();
    files.clear();
    int number = 1;
    while (Files.exists(dir.resolve("damaged-" + number))) {
      number++;
    }
    var quarantined = Files.createDirectory(dir.resolve("damaged-" + number));
    for (var part : ExtentStoreFileType.values()) {
      if (!isMissing(path(part))) {
        Files.move(path(part), quarantined.resolve(part.fileName()));
      }
    }
    sync(quarantined);
    sync(dir);
    return quarantined;
  }

  @Override
  public ExtentStoreFile get(ExtentStoreFileType part) {
    return Objects.requireNonNull(files.get(part));
  }

  @Override
  public Optional<IoCounters> ioCounters() {
    return Optional.of(io.counters());
  }

  @Override
  public long usableBytes() throws IOException {
    return fileSystem.getUsableSpace();
  }

  /// Starts the next measurement on another thread, because a failing disk can block it.
  @Override
  public long recentUsableBytes() {
    if (measuring.compareAndSet(false, true)) {
      Thread.ofPlatform().daemon().name("lumeo-store-space").start(this::measure);
    }
    return recentUsableBytes;
  }

  private void measure() {
    try {
      recentUsableBytes = usableBytes();
    } catch (IOException e) {
      // The last value stays; the store's own I/O reports a failed disk.
      LOG.log(System.Logger.Level.DEBUG, "cannot measure the free space of " + dir, e);
    } finally {
      measuring.set(false);
    }
  }

  private Path path(ExtentStoreFileType part) {
    return dir.resolve(part.fileName());
  }

  private static void sync(Path directory) throws IOException {
    try (var channel = FileChannel.open(directory)) {
      channel.force(true);
    }
  }

  private void closeFiles() throws IOException {
    for (var file : files.values()) {
      file.device().close();
    }
  }

  @Override
  public void close() throws IOException {
    try (lock) {
      closeFiles();
    }
  }
}
