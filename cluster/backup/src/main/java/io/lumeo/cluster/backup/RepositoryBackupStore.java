package io.lumeo.cluster.backup;

import static io.lumeo.copies.backup.ClusterBackupPath.TAG;

import io.lumeo.block.StorageException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.copies.backup.BackupCatalog;
import io.lumeo.copies.backup.BackupVersion;
import io.lumeo.copies.restic.BlobReader;
import io.lumeo.copies.restic.RepositoryPruner;
import io.lumeo.copies.restic.ResticId;
import io.lumeo.copies.restic.ResticIdList;
import io.lumeo.copies.restic.ResticRepository;
import io.lumeo.copies.restic.ResticSnapshot;
import io.lumeo.copies.restic.SnapshotWriter;
import io.lumeo.copies.restic.TreeNode;
import io.lumeo.storage.naming.Timeline;
import java.io.ByteArrayOutputStream;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.NoSuchFileException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Stores cluster backups in a restic repository, encrypted. Each is a snapshot with one file or
/// directory, so `restic restore` produces what [LocalBackupStore] reads. Backups are published
/// atomically and durably.
final class RepositoryBackupStore implements ClusterBackupStore {
  private static final String SEQUENCE = "lumeo.sequence";
  private static final int BLOB_BYTES = 1 << 20;

  private final ResticRepository repository;
  private final @Nullable BackupCatalog catalog;

  /// The files of the backups that were opened, by backup and path.
  private final Map<String, Map<String, TreeNode>> opened = new HashMap<>();

  /// Writes a file.
  interface ContentWriter {
    void writeTo(OutputStream out) throws IOException;
  }

  /// Writes the body of a file, and returns the header that precedes it.
  interface BodyWriter {
    byte[] writeTo(OutputStream out) throws IOException;
  }

  /// @param catalog null if no installation is to own new backups
  RepositoryBackupStore(ResticRepository repository, @Nullable BackupCatalog catalog) {
    this.catalog = catalog;
    this.repository = repository;
  }

  @Override
  public String locationOf(String name) {
    return repository.name() + "/" + name;
  }

  @Override
  public List<String> names(ClusterBackupKind kind) throws IOException {
    return List.copyOf(snapshots().keySet());
  }

  @Override
  public Timeline<String> timeline(ClusterBackupKind kind) throws IOException {
    var all = snapshots();
    return Timeline.of(
        all.keySet().stream().filter(kind::isName).toList(),
        name -> Optional.of(sequenceOf(Objects.requireNonNull(all.get(name)))),
        kind::timeOf);
  }

  /// The version of each backup, by its name.
  Map<String, BackupVersion> versions() throws IOException {
    return snapshots().entrySet().stream()
        .collect(Collectors.toMap(Map.Entry::getKey, entry -> BackupVersion.of(entry.getValue())));
  }

  @Override
  public InputStream openArchive(String name) throws IOException {
    return contents(name).open(name);
  }

  @Override
  public BackupContents contents(String name) throws IOException {
    var snapshot = snapshots().get(name);
    if (snapshot == null) {
      throw new StorageException.NotFound(
          "%s has no backup named %s".formatted(repository.name(), name));
    }
    var blobs = BlobReader.open(repository, ProgressMonitor.none());
    var files = new HashMap<String, TreeNode>();
    for (var root : blobs.readTree(snapshot.tree())) {
      collect(blobs, root, root.subtree() == null ? root.name() : "", files);
    }
    opened.put(name, files);
    return new RepositoryContents(locationOf(name), blobs, files);
  }

  PendingBackup begin(ProgressMonitor progress) throws IOException {
    return new PendingBackup(SnapshotWriter.open(repository, progress));
  }

  /// Deletes backups and frees their data.
  void delete(List<String> names, ProgressMonitor progress) throws IOException {
    var doomed = snapshots();
    doomed.keySet().retainAll(names);
    var ids = doomed.values().stream().map(ResticSnapshot::id).toList();
    if (!ids.isEmpty()) {
      repository.forget(ids);
      if (catalog != null) {
        catalog.forget(
            doomed.values().stream()
                .collect(Collectors.toMap(one -> one.id().toString(), BackupVersion::of)));
      }
      RepositoryPruner.prune(repository, progress);
    }
  }

  private Map<String, ResticSnapshot> snapshots() throws IOException {
    var listing = repository.snapshots();
    listing
        .unreadable()
        .values()
        .forEach(message ->
            System.getLogger(RepositoryBackupStore.class.getName())
                .log(System.Logger.Level.WARNING, message));
    var byName = new HashMap<String, ResticSnapshot>();
    listing
        .snapshots()
        .forEach(snapshot -> snapshot.tag(TAG).ifPresent(name -> byName.put(name, snapshot)));
    return byName;
  }

  private static long sequenceOf(ResticSnapshot snapshot) {
    return snapshot
        .tag(TAG)
        .flatMap(_ -> snapshot.tag(SEQUENCE))
        .filter(text -> text.matches("\\d{1,18}"))
        .map(Long::valueOf)
        .orElse(0L);
  }

  private static void collect(
      BlobReader blobs, TreeNode node, String path, Map<String, TreeNode> files)
      throws IOException {
    var subtree = node.subtree();
    if (subtree == null) {
      files.put(path, node);
      return;
    }
    for (var child : blobs.readTree(subtree)) {
      collect(blobs, child, path.isEmpty() ? child.name() : path + "/" + child.name(), files);
    }
  }

  private record RepositoryContents(String location, BlobReader blobs, Map<String, TreeNode> files)
      implements BackupContents {
    @Override
    public InputStream open(String file) throws IOException {
      var rest = node(file).content().iterator();
      return new ChunkSequenceInputStream() {
        @Override
        byte[] nextChunk() throws IOException {
          return rest.hasNext() ? blobs.readData(rest.next()) : new byte[0];
        }
      };
    }

    @Override
    public long sizeBytes(String file) throws IOException {
      return node(file).sizeBytes();
    }

    /// Each blob is verified when it is read.
    @Override
    public boolean matchesChecksum(String file, String sha256) {
      return files.containsKey(file);
    }

    private TreeNode node(String file) throws NoSuchFileException {
      var node = files.get(file);
      if (node == null) {
        throw new NoSuchFileException(location + "/" + file);
      }
      return node;
    }
  }

  /// A backup that is being written. If it is closed before [#commit], the next one reuses its
  /// data.
  final class PendingBackup implements Closeable {
    private final SnapshotWriter writer;

    /// By directory, which is empty or one name.
    private final Map<String, List<TreeNode>> files = new TreeMap<>(Map.of("", new ArrayList<>()));

    private PendingBackup(SnapshotWriter writer) {
      this.writer = writer;
    }

    /// Adds a file; nothing if `content` throws.
    void write(String file, ContentWriter content) throws IOException {
      var out = new BlobOutputStream(writer);
      content.writeTo(out);
      out.saveBlob();
      add(file, out.sizeBytes, out.ids);
    }

    /// Adds a file whose header depends on its body.
    void writeWithHeader(String file, BodyWriter content) throws IOException {
      var body = new BlobOutputStream(writer);
      var header = new BlobOutputStream(writer);
      header.write(content.writeTo(body));
      body.saveBlob();
      header.saveBlob();
      writer.awaitIds();
      header.ids.addAll(body.ids);
      add(file, header.sizeBytes + body.sizeBytes, header.ids);
    }

    /// Reuses a file of a backup that was opened; returns false if its data is lost.
    boolean link(String backup, String file) throws IOException {
      var node = opened.getOrDefault(backup, Map.of()).get(file);
      if (node == null) {
        return false;
      }
      for (var blob : node.content()) {
        if (!writer.reuse(blob)) {
          return false;
        }
      }
      add(file, node.sizeBytes(), node.content());
      return true;
    }

    void commit(ClusterBackupKind kind, String name, Instant takenAt) throws IOException {
      writer.awaitIds();
      var top = new ArrayList<>(files.getOrDefault("", List.of()));
      for (var directory : files.entrySet()) {
        if (!directory.getKey().isEmpty()) {
          top.add(
              TreeNode.directory(
                  directory.getKey(), writer.saveTree(directory.getValue(), takenAt)));
        }
      }
      var root =
          kind == ClusterBackupKind.METADATA
              ? top
              : List.of(TreeNode.directory(name, writer.saveTree(top, takenAt)));
      long last =
          writer.snapshots().stream().mapToLong(RepositoryBackupStore::sequenceOf).max().orElse(0);
      var tags = new ArrayList<>(List.of("lumeo", TAG + "=" + name, SEQUENCE + "=" + (last + 1)));
      if (catalog != null) {
        tags.addAll(
            catalog
                .begin(
                    locationOf(name),
                    writer.snapshots().stream().map(BackupVersion::of).toList(),
                    List.of())
                .tags());
      }
      writer.commit(
          writer.saveTree(root, takenAt), takenAt, ResticRepository.localHost(), "/" + name, tags);
    }

    @Override
    public void close() throws IOException {
      writer.close();
    }

    private void add(String file, long sizeBytes, List<ResticId> content) {
      int slash = file.indexOf('/');
      files
          .computeIfAbsent(file.substring(0, Math.max(0, slash)), _ -> new ArrayList<>())
          .add(TreeNode.file(file.substring(slash + 1), sizeBytes, content));
    }
  }

  private static final class BlobOutputStream extends OutputStream {
    private final SnapshotWriter writer;
    private final ByteArrayOutputStream blob = new ByteArrayOutputStream();
    private final List<ResticId> ids = new ResticIdList();
    private long sizeBytes;

    BlobOutputStream(SnapshotWriter writer) {
      this.writer = writer;
    }

    @Override
    public void write(int value) throws IOException {
      write(new byte[] {(byte) value}, 0, 1);
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
      for (int done = 0; done < length; ) {
        int part = Math.min(length - done, BLOB_BYTES - blob.size());
        blob.write(bytes, offset + done, part);
        done += part;
        if (blob.size() == BLOB_BYTES) {
          saveBlob();
        }
      }
    }

    void saveBlob() throws IOException {
      if (blob.size() > 0) {
        sizeBytes += blob.size();
        writer.save(blob.toByteArray(), ids::add);
        blob.reset();
      }
    }
  }
}
