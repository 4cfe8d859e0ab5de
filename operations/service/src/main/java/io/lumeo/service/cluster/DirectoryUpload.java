package io.lumeo.service.cluster;

import io.lumeo.block.StorageException;
import io.lumeo.cluster.files.VersionedFileStore;
import io.lumeo.cluster.protocol.files.FilePrecondition;
import io.lumeo.cluster.protocol.files.FileVersion;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.service.ServiceContext;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystemException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/// Uploads a local directory tree, several files at a time. A file that the cluster already has is
/// skipped, so an interrupted upload can be repeated. Nothing is deleted, and no link is followed.
final class DirectoryUpload {
  private static final int PARALLEL_FILES = 8;

  private final VersionedFileStore files;
  private final FileTransfer transfer;
  private final ServiceContext context;
  private final ProgressMonitor progress;
  private final Map<String, String> metadata;
  private final boolean resumable;

  private final Semaphore slots = new Semaphore(PARALLEL_FILES);
  private final Queue<Replacement> unconfirmed = new ConcurrentLinkedQueue<>();
  private final AtomicReference<@Nullable IOException> failure = new AtomicReference<>();
  private final AtomicLong uploaded = new AtomicLong();
  private final AtomicLong uploadedBytes = new AtomicLong();
  private final AtomicLong unchanged = new AtomicLong();
  private final AtomicLong unreadable = new AtomicLong();
  private long skipped;

  /// The result in JSON output.
  ///
  /// @param skipped the links, devices, pipes and sockets
  public record DirectoryUploadResult(
      String directory, long uploaded, long uploadedBytes, long unchanged, long skipped) {}

  private record Replacement(Path source, String path, String oldEtag) {}

  private interface FileTask {
    void run() throws IOException;
  }

  /// @param metadata for every file
  /// @param resumable whether large files are uploaded in parts
  DirectoryUpload(
      VersionedFileStore files,
      FileTransfer transfer,
      ServiceContext context,
      ProgressMonitor progress,
      Map<String, String> metadata,
      boolean resumable) {
    this.files = files;
    this.transfer = transfer;
    this.context = context;
    this.progress = progress;
    this.metadata = metadata;
    this.resumable = resumable;
  }

  /// Uploads the tree. Files that would be lost are replaced last, after one confirmation.
  ///
  /// @param directory ends with a slash, or is empty
  /// @throws StorageException.CommandFailed after all other files, if some were unreadable
  ClusterFileService.FileChangeResult run(Path source, String directory) throws IOException {
    var root = source.toRealPath();
    try (var workers = Executors.newFixedThreadPool(PARALLEL_FILES)) {
      try {
        Files.walkFileTree(root, new TreeVisitor(root, directory, workers));
        awaitAll();
        replaceAfterConfirmation(workers, directory);
      } finally {
        workers.shutdownNow();
      }
    }
    var summary =
        "uploaded %s (%s) to /%s; %d unchanged, %d skipped"
            .formatted(
                FileInfoFormatter.count(uploaded.get(), "file"),
                HumanFormat.bytes(uploadedBytes.get()),
                directory,
                unchanged.get(),
                skipped);
    if (unreadable.get() > 0) {
      throw new StorageException.CommandFailed(
          "%s; %d failed; fix the errors above, and repeat the command"
              .formatted(summary, unreadable.get()));
    }
    return new ClusterFileService.FileChangeResult(
        summary,
        new DirectoryUploadResult(
            directory, uploaded.get(), uploadedBytes.get(), unchanged.get(), skipped));
  }

  private void replaceAfterConfirmation(ExecutorService workers, String directory)
      throws IOException {
    if (unconfirmed.isEmpty()) {
      return;
    }
    context.confirm(
        "%s in /%s, such as %s, will be permanently replaced"
            .formatted(
                FileInfoFormatter.count(unconfirmed.size(), "file"),
                directory,
                HumanFormat.sanitize(unconfirmed.element().path())));
    for (var it : unconfirmed) {
      submit(
          workers,
          it.source(),
          () -> store(it.source(), it.path(), new FilePrecondition.HasEtag(it.oldEtag())));
    }
    awaitAll();
  }

  private void upload(Path source, String path) throws IOException {
    var old = files.head(path).filter(it -> !it.deleteMarker()).orElse(null);
    boolean asks = context.requester().prompts();
    if (old == null) {
      store(source, path, asks ? new FilePrecondition.Absent() : FilePrecondition.NONE);
    } else if (isUnchanged(source, old)) {
      unchanged.incrementAndGet();
    } else if (asks && files.rule(path).keepVersions().isZero()) {
      unconfirmed.add(new Replacement(source, path, old.etag()));
    } else {
      store(source, path, FilePrecondition.NONE);
    }
  }

  private boolean isUnchanged(Path source, FileVersion old) throws IOException {
    return old.metadata().entrySet().containsAll(metadata.entrySet())
        && transfer.hasContentOf(source, old);
  }

  private void store(Path source, String path, FilePrecondition precondition) throws IOException {
    var file =
        resumable && Files.size(source) > FileTransfer.MIN_PART_BYTES
            ? transfer.uploadInParts(source, path, metadata, precondition)
            : transfer.upload(source, path, metadata, precondition);
    uploaded.incrementAndGet();
    uploadedBytes.addAndGet(file.sizeBytes());
  }

  /// An empty directory is a file with its path, as in a mount.
  private void keepIfEmpty(Path source, String directory) throws IOException {
    try (var entries = Files.newDirectoryStream(source)) {
      if (!directory.isEmpty()
          && !entries.iterator().hasNext()
          && files.head(directory).filter(it -> !it.deleteMarker()).isEmpty()) {
        files.put(directory, InputStream.nullInputStream());
      }
    }
  }

  /// A problem of one local file leaves the others to be uploaded; any other failure stops all.
  private void submit(ExecutorService workers, Path source, FileTask task) throws IOException {
    acquire(1);
    progress.report("files", uploaded.get() + unchanged.get(), 0);
    workers.execute(() -> {
      try {
        task.run();
      } catch (FileSystemException | StorageException.Busy e) {
        onUnreadable(source, e);
      } catch (IOException e) {
        failure.compareAndSet(null, e);
      } catch (RuntimeException e) {
        failure.compareAndSet(null, new IOException("cannot upload " + source, e));
      } finally {
        slots.release();
      }
    });
  }

  private void awaitAll() throws IOException {
    acquire(PARALLEL_FILES);
    slots.release(PARALLEL_FILES);
  }

  private void acquire(int count) throws IOException {
    try {
      slots.acquire(count);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException();
    }
    var first = failure.get();
    if (first != null) {
      throw first;
    }
  }

  private void onUnreadable(Path source, IOException error) {
    unreadable.incrementAndGet();
    warn(String.valueOf(StorageException.from("read " + source, error).getMessage()));
  }

  private synchronized void warn(String message) {
    context.warn(message);
  }

  private final class TreeVisitor extends SimpleFileVisitor<Path> {
    private final Path root;
    private final String directory;
    private final ExecutorService workers;

    TreeVisitor(Path root, String directory, ExecutorService workers) {
      this.root = root;
      this.directory = directory;
      this.workers = workers;
    }

    @Override
    public FileVisitResult preVisitDirectory(Path source, BasicFileAttributes attributes)
        throws IOException {
      if (!hasValidName(source)) {
        return FileVisitResult.SKIP_SUBTREE;
      }
      var path = source.equals(root) ? directory : pathOf(source) + "/";
      submit(workers, source, () -> keepIfEmpty(source, path));
      return FileVisitResult.CONTINUE;
    }

    @Override
    public FileVisitResult visitFile(Path source, BasicFileAttributes attributes)
        throws IOException {
      if (!attributes.isRegularFile()) {
        skipped++;
        warn("skipped %s: a cluster stores no links or special files".formatted(source));
      } else if (hasValidName(source)) {
        submit(workers, source, () -> upload(source, pathOf(source)));
      }
      return FileVisitResult.CONTINUE;
    }

    @Override
    public FileVisitResult visitFileFailed(Path source, IOException error) {
      onUnreadable(source, error);
      return FileVisitResult.CONTINUE;
    }

    private String pathOf(Path source) {
      return directory + root.relativize(source);
    }

    /// Two names that are not UTF-8 could become one path.
    private boolean hasValidName(Path source) {
      boolean isValid;
      try {
        isValid =
            root.resolve(root.relativize(source).toString()).equals(source)
                && pathOf(source).getBytes(StandardCharsets.UTF_8).length
                    <= FileVersion.MAX_PATH_BYTES - (Files.isDirectory(source) ? 1 : 0);
      } catch (InvalidPathException _) {
        isValid = false;
      }
      if (!isValid) {
        unreadable.incrementAndGet();
        warn(
            "cannot upload %s: its path must be UTF-8 of at most %d bytes"
                .formatted(source, FileVersion.MAX_PATH_BYTES));
      }
      return isValid;
    }
  }
}
