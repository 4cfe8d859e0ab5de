package io.lumeo.service.vm;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.PinnedFile;
import io.lumeo.block.StorageException;
import io.lumeo.block.TrustedDirectory;
import io.lumeo.block.WritebackPacer;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.service.volume.ImageContainer;
import io.lumeo.service.volume.ImportFormat;
import java.io.BufferedInputStream;
import java.io.Closeable;
import java.io.FileDescriptor;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// A pipe with a disk or an image. A raw disk of a known size goes straight to the volume. Anything
/// else is spooled to a sparse file without a name, because a volume needs its size first, and
/// `qemu-img` must seek.
final class ImportPipe implements Closeable {
  /// What spooling leaves to the other users of the file system.
  private static final long MIN_FREE_BYTES = 256 << 20;

  private final InputStream stream;
  private final Path name;
  private @Nullable PinnedFile spool;

  ImportPipe(Path file) throws IOException {
    boolean isStandardInput = file.equals(ImportFileType.STANDARD_INPUT);
    stream =
        new BufferedInputStream(
            isStandardInput
                ? new FileInputStream(FileDescriptor.in)
                : new FileInputStream(file.toFile()));
    name = isStandardInput ? Path.of("standard input") : file;
  }

  /// The pipe's name in messages.
  Path name() {
    return name;
  }

  /// Checks the content, which is valid until this pipe is closed.
  ImportSource source(ImportOptions options, Path spoolDirectory, ProgressMonitor progress)
      throws IOException {
    stream.mark(BlockDevice.SECTOR_BYTES);
    var container = ImageContainer.ofFirstSector(stream.readNBytes(BlockDevice.SECTOR_BYTES));
    stream.reset();
    var format =
        container.isEmpty() && options.format() == ImportFormat.VHD && !options.verbatim()
            ? ImportFormat.VHD // that of a fixed size has only a footer
            : SourceImage.formatOf(container, name, options, Optional.of(ImportFormat.RAW));
    var sizeBytes = options.sizeBytes();
    if (sizeBytes == null) {
      var file = spool(spoolDirectory, progress);
      return SourceImage.of(file, name, options.withFormat(format));
    }
    if (format != ImportFormat.RAW) {
      throw new StorageException.InvalidArgument(
          "%s is a %s image, which has its own size; omit --size"
              .formatted(name, format.extension()));
    }
    return new RawDiskStream(stream, name.toString(), sizeBytes);
  }

  @Override
  public void close() throws IOException {
    try (var _ = spool) {
      stream.close();
    }
  }

  private PinnedFile spool(Path directory, ProgressMonitor progress) throws IOException {
    var pinned = createNameless(directory);
    spool = pinned;
    var pacer = new WritebackPacer(pinned.path());
    var disk = Files.getFileStore(directory);
    var chunk = new byte[RawDiskStream.CHUNK_BYTES];
    try (var file = new RandomAccessFile(pinned.path().toFile(), "rw")) {
      long done = 0;
      for (int count; (count = stream.readNBytes(chunk, 0, chunk.length)) > 0; done += count) {
        if (progress.isCancelled()) {
          throw QemuImg.interrupted();
        }
        if (disk.getUsableSpace() < MIN_FREE_BYTES) {
          throw new StorageException.OutOfSpace(
              "%s does not fit into %s, so nothing was created; set TMPDIR to a larger disk, or specify the --size of a raw disk"
                  .formatted(name, directory));
        }
        long offset = done;
        RawDiskStream.forEachRun(
            chunk,
            count,
            (from, length) -> {
              file.seek(offset + from);
              file.write(chunk, from, length);
              pacer.onWritten(length);
            });
        progress.report("receive", done + count, 0);
      }
      file.setLength(done);
    }
    return pinned;
  }

  private static PinnedFile createNameless(Path directory) throws IOException {
    try {
      var file = Files.createTempFile(directory, "lumeo-import-", "");
      try {
        return TrustedDirectory.pin(file);
      } finally {
        Files.delete(file);
      }
    } catch (IOException e) {
      throw StorageException.from("create a temporary file in " + directory, e);
    }
  }
}
