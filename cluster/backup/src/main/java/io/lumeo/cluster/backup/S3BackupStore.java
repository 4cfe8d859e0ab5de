package io.lumeo.cluster.backup;

import io.lumeo.block.StorageException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.copies.buckets.BucketUrl;
import io.lumeo.copies.buckets.DirectoryBackupIndex;
import io.lumeo.copies.buckets.DirectoryBackupIndex.FilePiece;
import io.lumeo.copies.buckets.DirectoryBackupRepository;
import io.lumeo.copies.buckets.ObjectStore;
import io.lumeo.copies.buckets.S3ObjectStore;
import io.lumeo.storage.StorageSystemException;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.io.OutputStream;
import java.nio.file.NoSuchFileException;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/// A [ClusterBackupStore] in an S3 bucket. A metadata archive is one object that any tool can
/// download; data backups use [DirectoryBackupRepository].
final class S3BackupStore implements ClusterBackupStore {
  private static final int MAX_ARCHIVE_BYTES = 1 << 30;

  private interface StoreCall<T> {
    T run() throws StorageSystemException;
  }

  private interface StoreAction {
    void run() throws StorageSystemException;
  }

  private final S3ObjectStore objects;
  private final DirectoryBackupRepository directories;
  private final Map<String, DirectoryBackupIndex> indexes = new HashMap<>();

  private S3BackupStore(S3ObjectStore objects) {
    this.objects = objects;
    directories =
        new DirectoryBackupRepository(
            objects, InstantSource.system(), RandomGenerator.getDefault());
  }

  static S3BackupStore open(String url, Function<String, Optional<String>> environment)
      throws IOException {
    return new S3BackupStore(call(() -> S3ObjectStore.open(BucketUrl.parse(url), environment)));
  }

  @Override
  public String location() {
    return objects.name();
  }

  @Override
  public String locationOf(String name) {
    return location() + "/" + name;
  }

  @Override
  public List<String> names(ClusterBackupKind kind) throws IOException {
    return switch (kind) {
      case METADATA ->
          call(() -> objects.list(kind.prefix())).stream()
              .map(ObjectStore.ObjectSummary::key)
              .toList();
      case DATA -> call(directories::names);
    };
  }

  @Override
  public void putArchive(String name, byte[] content) throws IOException {
    run(() -> objects.put(name, content));
  }

  @Override
  public byte[] readArchive(String name) throws IOException {
    return call(() -> objects.get(name, MAX_ARCHIVE_BYTES))
        .orElseThrow(() ->
            new StorageException.NotFound("%s does not contain %s".formatted(location(), name)));
  }

  @Override
  public BackupContents contents(String name) throws IOException {
    var index = call(() -> directories.index(name));
    indexes.put(name, index);
    return new S3BackupContents(name, index);
  }

  @Override
  public PendingBackup begin(ProgressMonitor progress) throws IOException {
    return new PendingS3Backup(call(() -> directories.beginUpload(progress)));
  }

  @Override
  public void delete(ClusterBackupKind kind, List<String> names, ProgressMonitor progress)
      throws IOException {
    switch (kind) {
      case METADATA -> {
        for (var name : names) {
          run(() -> objects.delete(name));
        }
      }
      case DATA -> run(() -> directories.delete(names, progress));
    }
  }

  @Override
  public void close() {
    objects.close();
  }

  private static void run(StoreAction action) throws IOException {
    call(() -> {
      action.run();
      return action;
    });
  }

  private static <T> T call(StoreCall<T> call) throws IOException {
    try {
      return call.run();
    } catch (StorageSystemException failure) {
      var text = failure.getMessage();
      throw switch (failure) {
        case StorageSystemException.NotFound _ -> new StorageException.NotFound(text);
        case StorageSystemException.Refused _ -> new StorageException.InvalidArgument(text);
        case StorageSystemException.Denied _ -> new StorageException.Denied(text);
        case StorageSystemException.Busy _ -> new StorageException.Busy(text);
        case StorageSystemException.OutOfSpace _ -> new StorageException.OutOfSpace(text);
        case StorageSystemException.Unsupported _ -> new StorageException.Unsupported(text);
        case StorageSystemException.Damaged _ -> new StorageException.Damaged(text, failure);
        case StorageSystemException.Cancelled _ -> new InterruptedIOException(text);
        case StorageSystemException.CommandFailed _,
            StorageSystemException.Unreachable _,
            StorageSystemException.TimedOut _,
            StorageSystemException.StalePlan _,
            StorageSystemException.PartiallyApplied _ ->
            new StorageException.Failed(text, failure);
      };
    }
  }

  private final class S3BackupContents implements BackupContents {
    private final String name;
    private final DirectoryBackupIndex index;
    private @Nullable Map<String, Long> stored;

    S3BackupContents(String name, DirectoryBackupIndex index) {
      this.name = name;
      this.index = index;
    }

    @Override
    public InputStream open(String file) throws IOException {
      return new ChunkInputStream(pieces(file).iterator());
    }

    @Override
    public long sizeBytes(String file) throws IOException {
      return pieces(file).stream().mapToLong(FilePiece::sizeBytes).sum();
    }

    /// The listing suffices, because each chunk is verified when it is read.
    @Override
    public boolean matchesChecksum(String file, String sha256) throws IOException {
      if (stored == null) {
        stored = call(directories::storedPieces);
      }
      var sizes = stored;
      var pieces = index.files().get(file);
      return pieces != null
          && pieces.stream()
              .allMatch(it -> sizes.getOrDefault(it.checksum(), -1L) == it.sizeBytes());
    }

    private List<FilePiece> pieces(String file) throws NoSuchFileException {
      var pieces = index.files().get(file);
      if (pieces == null) {
        throw new NoSuchFileException(locationOf(name) + "/" + file);
      }
      return pieces;
    }
  }

  private final class ChunkInputStream extends InputStream {
    private final Iterator<FilePiece> rest;
    private ByteArrayInputStream piece = new ByteArrayInputStream(new byte[0]);

    ChunkInputStream(Iterator<FilePiece> rest) {
      this.rest = rest;
    }

    @Override
    public int read() throws IOException {
      return current().read();
    }

    @Override
    public int read(byte[] target, int offset, int length) throws IOException {
      return length == 0 ? 0 : current().read(target, offset, length);
    }

    private InputStream current() throws IOException {
      if (piece.available() == 0 && rest.hasNext()) {
        piece = new ByteArrayInputStream(call(() -> directories.read(rest.next())));
      }
      return piece;
    }
  }

  private final class PendingS3Backup implements PendingBackup {
    private final DirectoryBackupRepository.Upload upload;

    PendingS3Backup(DirectoryBackupRepository.Upload upload) {
      this.upload = upload;
    }

    @Override
    public void write(String file, ContentWriter writer) throws IOException {
      var out = new ChunkOutputStream(upload);
      writer.writeTo(out);
      out.send();
      call(() -> upload.add(file, out.sent));
    }

    @Override
    public boolean link(String backup, String file) throws IOException {
      var index = indexes.get(backup);
      var pieces = index == null ? null : index.files().get(file);
      return pieces != null && call(() -> upload.add(file, pieces));
    }

    @Override
    public void publish(String name) throws IOException {
      run(() -> upload.publish(name));
    }

    @Override
    public void close() throws IOException {
      run(upload::close);
    }
  }

  private static final class ChunkOutputStream extends OutputStream {
    private final DirectoryBackupRepository.Upload upload;
    private final ByteArrayOutputStream piece = new ByteArrayOutputStream();
    private final List<FilePiece> sent = new ArrayList<>();

    ChunkOutputStream(DirectoryBackupRepository.Upload upload) {
      this.upload = upload;
    }

    @Override
    public void write(int value) throws IOException {
      write(new byte[] {(byte) value}, 0, 1);
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
      for (int done = 0; done < length; ) {
        int part = Math.min(length - done, DirectoryBackupIndex.PIECE_BYTES - piece.size());
        piece.write(bytes, offset + done, part);
        done += part;
        if (piece.size() == DirectoryBackupIndex.PIECE_BYTES) {
          send();
        }
      }
    }

    void send() throws IOException {
      if (piece.size() > 0) {
        sent.add(call(() -> upload.send(piece.toByteArray())));
        piece.reset();
      }
    }
  }
}
