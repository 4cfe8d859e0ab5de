package io.lumeo.thin.volume;

import static io.lumeo.thin.volume.CatalogFiles.TEMPORARY_SUFFIX;
import static io.lumeo.thin.volume.CatalogFiles.replaceFile;
import static io.lumeo.thin.volume.CatalogFiles.runUninterruptibly;
import static io.lumeo.thin.volume.CatalogFiles.writeFully;
import static io.lumeo.thin.volume.CatalogLines.RECORD_OFFSET;
import static io.lumeo.thin.volume.CatalogLines.endOfLine;
import static io.lumeo.thin.volume.CatalogLines.hasValidChecksum;
import static io.lumeo.thin.volume.CatalogLines.line;
import static io.lumeo.thin.volume.CatalogRecords.HOLDERS;
import static io.lumeo.thin.volume.CatalogRecords.SHUTDOWN_RECORD;
import static io.lumeo.thin.volume.CatalogRecords.directoryInode;
import static io.lumeo.thin.volume.CatalogRecords.fields;
import static io.lumeo.thin.volume.CatalogRecords.format;
import static io.lumeo.thin.volume.CatalogRecords.parseShutdownRecord;
import static io.lumeo.thin.volume.CatalogRecords.required;

import io.lumeo.block.FileDevice;
import io.lumeo.block.StorageException;
import io.lumeo.block.TrustedDirectory;
import io.lumeo.block.holder.LegacyHolderTags;
import io.lumeo.block.holder.SerializedHolder;
import io.lumeo.block.holder.VolumeHolders;
import io.lumeo.thin.PoolOptions;
import io.lumeo.thin.PoolShutdownRecord;
import io.lumeo.thin.ThinDeviceId;
import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// A file next to a pool that stores the data missing from the kernel's format: the names, sizes,
/// lineage and tags of its devices, and the pool's options.
///
/// The file is a journal of lines of the form `checksum SPACE record`. The checksum is the record's
/// CRC-32C in eight hexadecimal digits. A record consists of space-separated tokens:
///
/// - `put` and the fields of an entry
/// - `drop` and an id
/// - `options` and the pool's options
/// - `rollback` and the fields of the entry that applies once a rollback is committed
/// - `delete` and the id of a device that is being deleted
/// - `holders` and the holders of a device; it does not count as a change
///
/// Records joined by semicolons on one line are atomic. The last record for an id wins. A change
/// appends its lines in one write and syncs. When most lines are obsolete, the journal is compacted
/// into a temporary file, which replaces it.
///
/// A line with a bad checksum is torn or damaged. It is skipped and later lines still apply, so the
/// user has to restore only that line's information.
///
/// Opening writes nothing; the first change repairs the file.
///
/// The last line may be `closed` with a [PoolShutdownRecord]. It is not part of the journal: the
/// next change or commit overwrites it. Spaces after the last line are padding.
///
/// Not thread-safe: [ThinVolumeManager] synchronizes access. Only [#removeShutdownRecord],
/// [#holders] and [#uuid(ThinVolume)] are called without its lock.
public final class VolumeCatalog implements Closeable {
  private static final int MAX_BYTES = 1 << 30;
  private static final System.Logger LOG = System.getLogger(VolumeCatalog.class.getName());
  private static final String HEADER = "lumeo-catalog 3";

  /// The same format, in a pool that a release without checksums may write to.
  private static final String HEADER_WITHOUT_CHECKSUMS = "lumeo-catalog 2";

  /// The number of obsolete lines that triggers compaction, if they also outnumber the live
  /// entries.
  private static final int MIN_OBSOLETE_LINES = 256;

  private static final int BLOCK_BYTES = 4096;

  /// Allocated beyond the end of the file, so that volumes can be attached and deleted on a full
  /// disk.
  private static final int RESERVE_BYTES = 64 << 10;

  /// Separates the records of one line. It is escaped in values.
  private static final String RECORD_SEPARATOR = ";";

  /// The catalog entry of one device.
  ///
  /// @param creationTime the device's creation time on the snapshot clock, which detects reuse of
  ///   its id outside Lumeo
  /// @param originId the id of the device it was created from, even if since deleted, or null
  /// @param settledTime no program overwrites a block whose mapping is older than this time on the
  ///   snapshot clock: the creation time, or that of its conversion to a snapshot
  public record Entry(
      ThinVolume volume,
      long transactionId,
      int creationTime,
      @Nullable ThinDeviceId originId,
      int settledTime) {
    /// The entry of a device that has not been converted to a snapshot.
    public Entry(
        ThinVolume volume, long transactionId, int creationTime, @Nullable ThinDeviceId originId) {
      this(volume, transactionId, creationTime, originId, creationTime);
    }

    /// Returns whether this device was created from `origin`, and not from an older device with the
    /// same name or id. Every snapshot advances the clock, so its creation time is later than its
    /// origin's.
    boolean isDerivedFrom(Entry origin) {
      return origin.volume().name().equals(volume.origin())
          && origin.creationTime() < creationTime
          && (originId == null || originId.equals(origin.volume().id()));
    }

    Entry withOrigin(String name) {
      return withVolume(volume.withOrigin(name));
    }

    Entry withVolume(ThinVolume changed) {
      return new Entry(changed, transactionId, creationTime, originId, settledTime);
    }

    Entry withSettledTime(int time) {
      return new Entry(volume, transactionId, creationTime, originId, time);
    }
  }

  /// A rollback that a crash may have interrupted.
  ///
  /// @param entry the entry that applies if the rollback was committed
  /// @param snapshotTime the device's snapshot time if it was committed
  public record PendingRollback(Entry entry, int snapshotTime) {}

  private volatile Path file;
  private final Map<ThinDeviceId, Entry> entries = new LinkedHashMap<>();
  private final List<Consumer<ThinVolume>> watchers = new ArrayList<>();
  private final Map<ThinDeviceId, VolumeHolders> holders = new ConcurrentHashMap<>();

  /// Rollbacks whose outcome is not yet recorded.
  private final Map<ThinDeviceId, PendingRollback> rollbacks = new LinkedHashMap<>();

  /// Devices that users have deleted but that still exist in the pool.
  private final Set<ThinDeviceId> deletions = new LinkedHashSet<>();

  /// Devices whose entries were dropped, according to the file as loaded.
  private final Set<ThinDeviceId> dropped = new HashSet<>();

  /// Whether the file, as loaded, contained every change since the pool was created.
  private boolean hasFullHistory;

  /// The shutdown record that may follow [#end] in the file. Guarded by `this`, as is the next
  /// field.
  private @Nullable PoolShutdownRecord shutdownRecord;

  private boolean hasOldHeader;

  /// Whether the catalog or metadata has changed since the open or the last shutdown record.
  private boolean shutdownRecordDue;

  private PoolOptions options = PoolOptions.DEFAULT;

  /// For a pool without a catalog, derived from the catalog's path until the first change persists
  /// it.
  private volatile UUID uuid;

  private long dataBlockBytes;

  /// Opened by the first change.
  private @Nullable FileChannel channel;

  /// The file offset of the next record.
  private long end;

  /// The offset up to which the file is known to be allocated.
  private long reservedEnd;

  /// Whether appending is unsafe: the file is missing, has a damaged line in the middle, or a
  /// change failed midway.
  private boolean needsRewrite;

  /// The number of changes over the pool's lifetime. The options record stores the count that
  /// precedes it, so the counter survives compaction.
  private long changeCount;

  private int lines;
  private int compactionThreshold = MIN_OBSOLETE_LINES;
  private Optional<String> foreignOwner = Optional.empty();

  private VolumeCatalog(Path file) {
    this.file = file;
    this.uuid = nameBasedUuid("lumeo pool " + file.toAbsolutePath());
  }

  /// Loads the catalog; a missing file yields an empty one.
  ///
  /// @throws StorageException.Damaged if the file is not a catalog
  /// @throws StorageException.Unsupported if a newer Lumeo wrote it
  public static VolumeCatalog open(Path file) throws IOException {
    var catalog = new VolumeCatalog(file);
    catalog.load(catalog.readFile());
    catalog.convertHolderTags();
    return catalog;
  }

  /// Hides the names from other users. Release 0.4.0 and older made the file readable by all.
  void makePrivate() {
    try (var dir = TrustedDirectory.openParentOf(file)) {
      if (dir.exists(fileName())) {
        dir.chownToOwner(fileName());
        dir.makePrivate(fileName());
      }
    } catch (IOException e) {
      LOG.log(
          System.Logger.Level.WARNING,
          "cannot hide {0} from other users: {1}; change its mode to 600",
          file,
          e.getMessage());
    }
  }

  /// Returns its path, which a move of the pool changes.
  Path path() {
    return file;
  }

  /// The owner of its directory, if that is neither the caller nor root.
  Optional<String> foreignOwner() {
    return foreignOwner;
  }

  private byte[] readFile() throws IOException {
    try (var dir = TrustedDirectory.openParentOf(file)) {
      foreignOwner = dir.foreignOwner();
      return dir.read(fileName(), MAX_BYTES);
    } catch (NoSuchFileException _) {
      return new byte[0];
    }
  }

  private String fileName() {
    return String.valueOf(file.getFileName());
  }

  private String temporaryName() {
    return fileName() + TEMPORARY_SUFFIX;
  }

  private void load(byte[] content) throws IOException {
    int damaged = 0;
    for (int begin = 0, next; begin < content.length; begin = next) {
      int stop = endOfLine(content, begin);
      if (begin > 0
          && stop == content.length
          && new String(content, begin, stop - begin, StandardCharsets.UTF_8).isBlank()) {
        break;
      }
      next = stop + 1;
      shutdownRecord = null; // valid only as the last line
      if (stop == content.length || !hasValidChecksum(content, begin, stop)) {
        requireCatalog(begin > 0, content);
        damaged++;
        continue;
      }
      replayLine(
          new String(
              content,
              begin + RECORD_OFFSET,
              stop - begin - RECORD_OFFSET,
              StandardCharsets.UTF_8));
      needsRewrite = damaged > 0;
      end = shutdownRecord == null ? next : begin;
    }
    if (end == 0) {
      needsRewrite = true;
    } else if (needsRewrite) {
      LOG.log(
          System.Logger.Level.WARNING,
          "{0} has {1} damaged lines; their records are lost",
          file,
          damaged);
    }
  }

  /// Rejects a file that does not start with the header or a torn prefix of it.
  private void requireCatalog(boolean hasHeader, byte[] content) throws StorageException {
    var text = new String(content, StandardCharsets.UTF_8);
    if (!hasHeader
        && !line(HEADER).startsWith(text)
        && !line(HEADER_WITHOUT_CHECKSUMS).startsWith(text)) {
      throw new StorageException.Damaged(
          ("%s is not a Lumeo catalog of volume names; if you move it away, volumes will"
                  + " appear as thin-<id>")
              .formatted(file));
    }
  }

  private void replayLine(String record) throws IOException {
    if (lines++ == 0 && !isHeader(record)) {
      throw new StorageException.Damaged(
          ("file %s has no Lumeo catalog header; if you move it away, volumes will appear"
                  + " as thin-<id>")
              .formatted(file));
    }
    try {
      for (var part : record.split(RECORD_SEPARATOR, -1)) {
        replayRecord(part);
      }
      if (!isHeader(record) && !record.startsWith(HOLDERS) && shutdownRecord == null) {
        changeCount++;
      }
    } catch (IllegalArgumentException | DateTimeException | IndexOutOfBoundsException e) {
      throw new StorageException.Damaged(
          "cannot parse line %d of %s (%s); correct it, or move the file away"
              .formatted(lines, file, e.getMessage()),
          e);
    }
  }

  private static boolean isHeader(String record) {
    return record.startsWith("lumeo-catalog ");
  }

  private void replayRecord(String record) throws IOException {
    int space = record.indexOf(' ');
    var type = space < 0 ? record : record.substring(0, space);
    switch (type) {
      case "put" -> {
        var fields = fields(record, space);
        var entry = CatalogRecords.entry(fields);
        apply(entry);
      }
      case "drop" -> {
        var id = new ThinDeviceId(Integer.parseInt(record.substring(space + 1)));
        if (entries.containsKey(id)) {
          dropped.add(id);
        } else {
          dropped.remove(id); // this is also written when a message creates a device
        }
        remove(id);
      }
      case SHUTDOWN_RECORD -> shutdownRecord = parseShutdownRecord(fields(record, space));
      case HOLDERS -> replayHolders(fields(record, space));
      case "delete" ->
          deletions.add(new ThinDeviceId(Integer.parseInt(record.substring(space + 1))));
      case "rollback" -> {
        var fields = fields(record, space);
        apply(
            new PendingRollback(
                CatalogRecords.entry(fields), Integer.parseInt(required(fields, "at"))));
      }
      case "options" -> {
        var fields = fields(record, space);
        options = CatalogRecords.options(fields);
        dataBlockBytes = Long.parseLong(fields.getOrDefault("block-size", "0"));
        changeCount = Long.parseLong(required(fields, "changes")) - 1;
        hasFullHistory |= changeCount < 0;
        uuid = UUID.fromString(required(fields, "uuid"));
      }
      case "lumeo-catalog" -> {
        hasOldHeader = record.equals(HEADER_WITHOUT_CHECKSUMS);
        if (!record.equals(HEADER) && !hasOldHeader) {
          throw new StorageException.Unsupported(
              "%s was written by a newer Lumeo (%s); open the pool with that version"
                  .formatted(file, record));
        }
      }
      default ->
          throw new StorageException.Unsupported(
              "%s has an unknown record '%s'; open the pool with the Lumeo version that wrote it"
                  .formatted(file, type));
    }
  }

  /// The clients of this host use the original directory, not a copy of it.
  private void replayHolders(Map<String, String> fields) throws IOException {
    boolean isCopy = !required(fields, "directory").equals(directoryInode(file));
    var all =
        Stream.of(required(fields, "list").split(",", -1))
            .filter(text -> !text.isEmpty())
            .map(text -> SerializedHolder.decode(text).resolve())
            .filter(holder -> !isCopy || holder.localLifetime().isEmpty())
            .toList();
    holders.put(
        new ThinDeviceId(Integer.parseInt(required(fields, "id"))), new VolumeHolders(0, all));
  }

  /// The next change makes the conversion durable.
  private void convertHolderTags() {
    for (var entry : List.copyOf(entries.values())) {
      var found = LegacyHolderTags.in(entry.volume.tags());
      if (!found.isEmpty()) {
        var volume = entry.volume.withTags(LegacyHolderTags.retain(entry.volume.tags(), List.of()));
        putInMemory(entry.withVolume(volume));
        holders.putIfAbsent(volume.id(), new VolumeHolders(0, found));
        needsRewrite = true;
      }
    }
  }

  private void apply(Entry entry) {
    var id = entry.volume().id();
    putInMemory(entry);
    rollbacks.remove(id);
  }

  private void apply(PendingRollback rollback) {
    rollbacks.put(rollback.entry().volume().id(), rollback);
  }

  private void remove(ThinDeviceId id) {
    entries.remove(id);
    rollbacks.remove(id);
    deletions.remove(id);
    holders.remove(id);
  }

  // Queries

  public Collection<Entry> entries() {
    return Collections.unmodifiableCollection(entries.values());
  }

  /// Reports every volume now, and again whenever its entry is stored.
  void watch(Consumer<ThinVolume> watcher) {
    entries.values().forEach(entry -> watcher.accept(entry.volume()));
    watchers.add(watcher);
  }

  public @Nullable Entry entry(ThinDeviceId id) {
    return entries.get(id);
  }

  /// Returns the rollbacks whose outcome must be determined from the metadata.
  public Collection<PendingRollback> rollbacks() {
    return List.copyOf(rollbacks.values());
  }

  /// Returns whether the device is recorded as being deleted.
  public boolean isBeingDeleted(ThinDeviceId id) {
    return deletions.contains(id);
  }

  /// Returns whether a device without an entry was deleted, rather than created by another program.
  /// Assumed to be true if the history was compacted. Used by repair.
  public boolean countsAsDeleted(ThinDeviceId id) {
    return dropped.contains(id) || (!hasFullHistory && !entries.isEmpty());
  }

  /// Returns the shutdown record, or null if it was removed. Other programs may have changed the
  /// pool since.
  public synchronized @Nullable PoolShutdownRecord shutdownRecord() {
    return shutdownRecord;
  }

  /// Returns whether the pool has changed and a shutdown record can be appended. A missing or
  /// damaged file is not rewritten for it.
  synchronized boolean isShutdownRecordDue() {
    return shutdownRecordDue && !needsRewrite;
  }

  PoolOptions options() {
    return options;
  }

  UUID uuid() {
    return uuid;
  }

  /// Unless it is restored, derived from the pool's uuid, the thin id and the creation time.
  /// Thread-safe.
  String uuid(ThinVolume volume) {
    if (volume.restoredUuid() != null) {
      return volume.restoredUuid();
    }
    var created = Objects.toString(volume.createdAt(), "");
    return nameBasedUuid(uuid + " " + volume.id().value() + " " + created).toString();
  }

  private static UUID nameBasedUuid(String name) {
    return UUID.nameUUIDFromBytes(name.getBytes(StandardCharsets.UTF_8));
  }

  /// The data block size, for a repair without a superblock; 0 if another program created the pool.
  public long dataBlockBytes() {
    return dataBlockBytes;
  }

  /// The number of changes over the pool's lifetime.
  public long changeCount() {
    return changeCount;
  }

  // Changes, each durable on return

  /// Stores the entries non-atomically: a power failure may leave any subset.
  void put(Collection<Entry> changed) throws IOException {
    if (!changed.isEmpty()) {
      put(changed, changed.stream().map(CatalogRecords::format).toList());
    }
  }

  /// Stores the entries atomically.
  void putAtomically(Collection<Entry> changed) throws IOException {
    var records = changed.stream().map(CatalogRecords::format).toList();
    put(changed, List.of(String.join(RECORD_SEPARATOR, records)));
  }

  private void put(Collection<Entry> changed, List<String> records) throws IOException {
    if (!needsRewrite
        && changed.stream().anyMatch(it -> !entries.containsKey(it.volume().id()))
        && !tryReserve()) {
      throw diskFull(); // scheduled snapshots would use up the reserve
    }
    write(records);
    changed.forEach(this::apply);
    compactIfNeeded();
  }

  /// Stores the current entry together with the one that applies once the rollback is committed.
  void put(Entry now, PendingRollback rollback) throws IOException {
    write(List.of(format(now) + RECORD_SEPARATOR + format(rollback)));
    apply(now);
    apply(rollback);
  }

  /// Marks the entry's device as being deleted, until it is [dropped][#drop].
  void beginDeletion(Entry entry) throws IOException {
    var id = entry.volume().id();
    write(List.of(format(entry) + RECORD_SEPARATOR + "delete " + id));
    apply(entry);
    deletions.add(id);
  }

  /// Overrides an entry in memory only, for when the file cannot be written.
  void putInMemory(Entry entry) {
    entries.put(entry.volume().id(), entry);
    watchers.forEach(watcher -> watcher.accept(entry.volume()));
  }

  void drop(Collection<ThinDeviceId> ids) throws IOException {
    if (ids.isEmpty()) {
      return;
    }
    write(ids.stream().map(id -> "drop " + id).toList());
    ids.forEach(this::remove);
    compactIfNeeded();
  }

  void setOptions(PoolOptions changed) throws IOException {
    write(List.of(format(changed, changeCount + 1, uuid, dataBlockBytes)));
    options = changed;
  }

  /// A live view, which may have empty records.
  Map<ThinDeviceId, VolumeHolders> holders() {
    return Collections.unmodifiableMap(holders);
  }

  void setHolders(ThinDeviceId id, VolumeHolders changed) throws IOException {
    write(List.of(format(id, changed, file)));
    holders.put(id, changed);
    compactIfNeeded();
  }

  /// For when the file cannot be written. The next change stores them.
  void setHoldersInMemory(ThinDeviceId id, VolumeHolders changed) {
    holders.put(id, changed);
    needsRewrite = true;
  }

  /// Continues in another file, which has the [#compacted] content.
  synchronized void moveTo(Path target) throws IOException {
    file = target;
    reservedEnd = 0;
    end = compacted(target, List.of()).length;
    lines = 2 + liveLines();
    shutdownRecord = null;
    needsRewrite = false;
    var _ = tryReserve();
    try (var _ = channel) {
      channel = null;
    }
  }

  /// Adds lost ranges to a volume. A device without an entry cannot have any.
  public void recordLosses(ThinDeviceId id, List<LostRange> added) throws IOException {
    var entry = entries.get(id);
    if (entry != null) {
      var fresh = added;
      for (var known : entry.volume.lostRanges()) {
        fresh = LostRange.subtract(fresh, known.begin(), known.end());
      }
      var all = Stream.concat(entry.volume.lostRanges().stream(), fresh.stream()).toList();
      var damaged = entry.withVolume(entry.volume.withLostRanges(all));
      var rollback = rollbacks.get(id);
      if (rollback == null) {
        put(List.of(damaged));
      } else {
        put(damaged, rollback);
      }
    }
  }

  /// Writes the first records of a new pool, including its unique uuid.
  void initialize(PoolOptions first, long blockBytes, Instant now) throws IOException {
    dataBlockBytes = blockBytes;
    uuid = nameBasedUuid("lumeo pool " + file.toAbsolutePath() + " " + now);
    setOptions(first);
  }

  /// Appends the shutdown record after the journal, when it [is due][#isShutdownRecordDue]. A torn
  /// record is ignored on load.
  synchronized void writeShutdownRecord(PoolShutdownRecord closing) throws IOException {
    shutdownRecordDue = false;
    shutdownRecord = closing;
    var bytes = line(format(closing)).getBytes(StandardCharsets.UTF_8);
    replaceTail(bytes);
  }

  /// Erases the shutdown record before a commit makes it stale. Needs no disk space. Thread-safe.
  ///
  /// A failure does not stop the commit, which invalidates the record just as a kernel commit
  /// would.
  synchronized void removeShutdownRecord() {
    shutdownRecordDue = true;
    if (shutdownRecord == null) {
      return;
    }
    try {
      replaceTail(new byte[0]);
      shutdownRecord = null;
    } catch (IOException e) {
      LOG.log(
          System.Logger.Level.WARNING,
          "cannot remove the shutdown record from {0}: {1}; check that the file exists and"
              + " is writable",
          file,
          e.getMessage());
    }
  }

  /// Makes releases without checksums refuse the pool. A repair would take their writes for damage,
  /// and undo them. It overwrites one sector, so it is atomic and needs no disk space.
  synchronized void excludeOlderReleases() throws IOException {
    if (hasOldHeader) {
      runUninterruptibly(() -> {
        try (var dir = TrustedDirectory.openParentOf(file);
            var to = dir.openFile(fileName(), StandardOpenOption.WRITE)) {
          writeFully(to, line(HEADER).getBytes(StandardCharsets.UTF_8), 0);
          to.force(false);
        }
      });
      hasOldHeader = false;
    }
  }

  /// Durably replaces the bytes after the journal.
  private void replaceTail(byte[] bytes) throws IOException {
    runUninterruptibly(() -> {
      try (var dir = TrustedDirectory.openParentOf(file);
          var to = dir.openFile(fileName(), StandardOpenOption.WRITE)) {
        writeTail(to, bytes);
      }
    });
    var _ = tryReserve();
  }

  /// Allocates the reserve. Returns false if the disk is full.
  private synchronized boolean tryReserve() {
    long wanted = Math.ceilDiv(end + RESERVE_BYTES, BLOCK_BYTES) * BLOCK_BYTES;
    if (reservedEnd < wanted) {
      try (var dir = TrustedDirectory.openParentOf(file);
          var device = dir.openDevice(fileName(), FileDevice.AccessMode.READ_WRITE)) {
        device.reserve(end, wanted - end);
        reservedEnd = wanted;
      } catch (StorageException.OutOfSpace _) {
        return false;
      } catch (IOException e) {
        LOG.log(
            System.Logger.Level.DEBUG, "cannot reserve space for {0}: {1}", file, e.getMessage());
      }
    }
    return true;
  }

  private synchronized void write(List<String> records) throws IOException {
    var text = new StringBuilder();
    records.forEach(record -> text.append(line(record)));
    var bytes = text.toString().getBytes(StandardCharsets.UTF_8);
    try {
      runUninterruptibly(() -> {
        if (needsRewrite) {
          rewrite(records);
        } else {
          append(bytes);
          lines += records.size();
        }
      });
      changeCount += records.stream().filter(record -> !record.startsWith(HOLDERS)).count();
      shutdownRecord = null;
      shutdownRecordDue = true;
      var _ = tryReserve();
    } catch (StorageException e) {
      throw e;
    } catch (IOException e) {
      throw failure(e);
    }
  }

  /// After a failure the file's tail is unknown, so the next change rewrites the file.
  private void append(byte[] bytes) throws IOException {
    var to = channel;
    if (to == null) {
      try (var dir = TrustedDirectory.openParentOf(file)) {
        dir.delete(temporaryName());
        to = dir.openFile(fileName(), StandardOpenOption.WRITE);
      }
      channel = to;
    }
    needsRewrite = true;
    try {
      writeTail(to, bytes);
    } catch (IOException e) {
      try {
        reservedEnd = 0;
        to.truncate(end);
      } catch (IOException again) {
        e.addSuppressed(again);
      }
      throw e;
    }
    end += bytes.length;
    needsRewrite = false;
  }

  /// Overwrites the rest of the file with spaces, because a truncation would free the reserve.
  private void writeTail(FileChannel to, byte[] bytes) throws IOException {
    var padded = Arrays.copyOf(bytes, (int) Math.max(bytes.length, to.size() - end));
    Arrays.fill(padded, bytes.length, padded.length, (byte) ' ');
    writeFully(to, padded, end);
    to.force(false);
  }

  /// Translates a write failure, identifying a full disk because the user can fix that.
  private IOException failure(IOException cause) {
    return StorageException.OutOfSpace.isReportedBy(cause)
        ? diskFull()
        : new IOException("cannot write %s: %s".formatted(file, cause.getMessage()), cause);
  }

  private StorageException diskFull() {
    return new StorageException.OutOfSpace(
        "cannot write %s: its file system is full; free some space and try again".formatted(file));
  }

  /// The change is already durable, so a failed compaction does not fail it. Compaction is retried
  /// when the line count has doubled.
  private void compactIfNeeded() {
    int obsolete = lines - liveLines();
    if (lines < compactionThreshold || obsolete < MIN_OBSOLETE_LINES || obsolete < entries.size()) {
      return;
    }
    try {
      runUninterruptibly(() -> rewrite(List.of()));
      compactionThreshold = MIN_OBSOLETE_LINES;
      var _ = tryReserve();
    } catch (IOException e) {
      compactionThreshold = 2 * lines;
      LOG.log(
          System.Logger.Level.WARNING,
          "cannot compact {0}, so it keeps growing: {1}",
          file,
          e.getMessage());
    }
  }

  private int liveLines() {
    return entries.size() + rollbacks.size() + deletions.size();
  }

  /// Writes the live records and `more` to a temporary file, and renames it over the catalog.
  private void rewrite(List<String> more) throws IOException {
    var bytes = compacted(file, more);
    var fresh = replaceFile(file, bytes);
    close();
    channel = fresh;
    end = bytes.length;
    reservedEnd = 0;
    lines = 2 + liveLines() + more.size();
    needsRewrite = true; // until its name is durable
    syncDirectory(file);
    needsRewrite = false;
  }

  /// The content of a file with the live records and `more`.
  byte[] compacted(Path target, List<String> more) throws IOException {
    int live = liveLines();
    var before = format(options, changeCount - live, uuid, dataBlockBytes);
    var text = new StringBuilder(line(HEADER)).append(line(before));
    entries.values().forEach(entry -> text.append(line(format(entry))));
    rollbacks.values().forEach(rollback -> text.append(line(format(rollback))));
    deletions.forEach(id -> text.append(line("delete " + id)));
    for (var device : holders.entrySet()) {
      if (!device.getValue().entries().isEmpty()) {
        text.append(line(format(device.getKey(), device.getValue(), target)));
      }
    }
    more.forEach(record -> text.append(line(record)));
    return text.toString().getBytes(StandardCharsets.UTF_8);
  }

  /// Syncs the directory that contains `file`.
  public static void syncDirectory(Path file) throws IOException {
    try (var directory =
        FileChannel.open(file.toAbsolutePath().getParent(), StandardOpenOption.READ)) {
      directory.force(true);
    }
  }

  @Override
  public void close() throws IOException {
    if (channel != null) {
      channel.close();
      channel = null;
    }
  }
}
