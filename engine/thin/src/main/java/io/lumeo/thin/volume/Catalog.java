package io.lumeo.thin.volume;

import io.lumeo.block.StorageException;
import io.lumeo.block.TrustedDirectory;
import io.lumeo.thin.AutoExtension;
import io.lumeo.thin.ClosingNote;
import io.lumeo.thin.DiscardMode;
import io.lumeo.thin.PoolOptions;
import io.lumeo.thin.ThinId;
import java.io.Closeable;
import java.io.IOException;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedByInterruptException;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.regex.Pattern;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/// Names, sizes, lineage and tags of a pool's devices, and the options it is opened with, in a file
/// beside the pool: what the kernel's format has no place for.
///
/// The file is a journal of lines, each `checksum SPACE record`, where the checksum is the CRC-32C
/// of the record in eight hexadecimal digits and the record is words separated by spaces: `put`
/// with the fields of an entry, `drop` with an id, `options` with the pool's, `rollback` with the
/// fields of the entry that holds once a rollback is in the metadata, `delete` with the id of a
/// device that is being deleted; or several such records with a semicolon between them, which are
/// there together or not at all. The last record about an id counts. A change appends its lines in
/// one write and makes them durable. When most lines are history, the file is written anew beside
/// itself and renamed.
///
/// A line that fails its checksum was being written when the machine stopped, or was damaged since.
/// Either way it is left out and the others count, each for itself: what a lost line said of a
/// device that exists is asked of the user again, rather than of all devices after it.
///
/// Opening writes nothing; the first change puts the file in order.
///
/// The last line may be `closed` with a [ClosingNote]. It is no change and no part of the journal:
/// the next change or commit cuts it off.
///
/// Not for many threads: [Volumes] guards it. Only [#withdrawNote] and [#uuid(Volume)] are called
/// without that guard.
public final class Catalog implements Closeable {
  private static final int MAX_BYTES = 1 << 30;
  private static final System.Logger LOG = System.getLogger(Catalog.class.getName());
  private static final String HEADER = "lumeo-catalog 2";
  private static final String NOTE = "closed";

  /// Where the record begins in a line: after the checksum and a space.
  private static final int RECORD = 9;

  private static final char[] HEX_DIGITS = "0123456789abcdef".toCharArray();

  /// Lines of history beyond which the file is written anew, when they are also more than the
  /// living entries.
  private static final int MIN_HISTORY_LINES = 256;

  private static final int BLOCK_BYTES = 4096;

  /// Between records of one line; it is encoded in their values.
  private static final String TOGETHER = ";";

  private static final Pattern PLAIN = Pattern.compile("[A-Za-z0-9_.:,/@=-]*");

  /// One device.
  ///
  /// @param creationTime the device's creation time on the pool's snapshot clock: tells whether the
  ///   device with this id is still the one meant, or another that was made outside Lumeo
  /// @param originId the device it was made from, whatever became of it, or null
  public record Entry(
      Volume volume, long transactionId, int creationTime, @Nullable ThinId originId) {
    /// Whether this was made from the device of `origin`, and not from an older one that had its
    /// name or its number. Every snapshot is a tick of the clock, so it is younger on it than what
    /// it was made from.
    boolean isMadeFrom(Entry origin) {
      return origin.volume().name().equals(volume.origin())
          && origin.creationTime() < creationTime
          && (originId == null || originId.equals(origin.volume().id()));
    }

    Entry withOrigin(String name) {
      return new Entry(volume.withOrigin(name), transactionId, creationTime, originId);
    }
  }

  /// A rollback that may have been cut short by a crash.
  ///
  /// @param entry what holds when it is in the metadata
  /// @param snapshotTime when it is, the device was last snapshotted then
  public record Rollback(Entry entry, int snapshotTime) {}

  private final Path file;
  private final Map<ThinId, Entry> entries = new LinkedHashMap<>();

  /// Those of which the end is not written down.
  private final Map<ThinId, Rollback> rollbacks = new LinkedHashMap<>();

  /// Devices that are gone for their users, and not yet for the pool.
  private final Set<ThinId> deletions = new LinkedHashSet<>();

  /// Devices whose entry the file said was dropped when it was read.
  private final Set<ThinId> dropped = new HashSet<>();

  /// Whether the file had every change of the pool's life when it was read.
  private boolean wholeHistory;

  /// The note that may be in the file after [#end]. Under the monitor, as is the next field.
  private @Nullable ClosingNote note;

  /// Whether the catalog or the metadata was changed since the opening or the last note.
  private boolean noteDue;

  private PoolOptions options = PoolOptions.DEFAULT;

  /// The uuid of a pool that came without a catalog follows from where that would be, until the
  /// first change writes it down.
  private volatile UUID uuid;

  private long dataBlockBytes;

  /// Open from the first change on.
  private @Nullable FileChannel channel;

  /// Where the next record goes.
  private long end;

  /// Whether the file cannot be appended to: it is not there, a line in its middle is damaged, or a
  /// change failed half-way.
  private boolean unordered;

  /// How often anything of it was changed, over all of the pool's life. The options' record says
  /// how often before that record and what follows it; so it goes on when the file is written anew.
  private long changeCount;

  private int lines;
  private int mostLines = MIN_HISTORY_LINES;
  private Optional<String> foreignOwner = Optional.empty();

  private Catalog(Path file) {
    this.file = file;
    this.uuid = nameBasedUuid("lumeo pool " + file.toAbsolutePath());
  }

  /// Reads the catalog; a missing one is empty.
  ///
  /// @throws StorageException.Damaged if the file is something else
  /// @throws StorageException.Unsupported if a newer Lumeo wrote it
  public static Catalog open(Path file) throws IOException {
    var catalog = new Catalog(file);
    catalog.load(catalog.readFile());
    return catalog;
  }

  /// The owner of its directory, if that is neither the caller nor root.
  Optional<String> foreignOwner() {
    return foreignOwner;
  }

  private byte[] readFile() throws IOException {
    try (var dir = TrustedDirectory.around(file)) {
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
    return fileName() + ".new";
  }

  private void load(byte[] content) throws StorageException {
    int damaged = 0;
    for (int begin = 0, next; begin < content.length; begin = next) {
      int stop = endOfLine(content, begin);
      next = stop + 1;
      note = null; // it counts only as the last line
      if (stop == content.length || !isWhole(content, begin, stop)) {
        requireCatalog(begin > 0, content);
        damaged++;
        continue;
      }
      take(new String(content, begin + RECORD, stop - begin - RECORD, StandardCharsets.UTF_8));
      unordered = damaged > 0;
      end = note == null ? next : begin;
    }
    if (end == 0) {
      unordered = true;
    } else if (unordered) {
      LOG.log(
          System.Logger.Level.WARNING,
          "{0} has {1} damaged lines; what they said is lost",
          file,
          damaged);
    }
  }

  private static int endOfLine(byte[] content, int begin) {
    int end = begin;
    while (end < content.length && content[end] != '\n') {
      end++;
    }
    return end;
  }

  private static boolean isWhole(byte[] content, int begin, int end) {
    if (end - begin <= RECORD || content[begin + RECORD - 1] != ' ') {
      return false;
    }
    var crc = new CRC32C();
    crc.update(content, begin + RECORD, end - begin - RECORD);
    long checksum = crc.getValue();
    for (int i = begin + RECORD - 2; i >= begin; i--, checksum >>= 4) {
      if (content[i] != HEX_DIGITS[(int) checksum & 0xf]) {
        return false;
      }
    }
    return true;
  }

  /// A file whose first line is not ours is foreign, unless it is the beginning of ours.
  private void requireCatalog(boolean hasHeader, byte[] content) throws StorageException {
    var text = new String(content, StandardCharsets.UTF_8);
    if (!hasHeader && !line(HEADER).startsWith(text)) {
      throw new StorageException.Damaged(
          "%s is not a Lumeo catalog; move it away, and volumes will appear as thin-<id>"
              .formatted(file));
    }
  }

  private void take(String record) throws StorageException {
    if (lines++ == 0 && !isHeader(record)) {
      throw new StorageException.Damaged(
          "%s does not begin as a Lumeo catalog; move it away, and volumes will appear as thin-<id>"
              .formatted(file));
    }
    try {
      for (var part : record.split(TOGETHER, -1)) {
        takeRecord(part);
      }
      if (!isHeader(record) && note == null) {
        changeCount++;
      }
    } catch (IllegalArgumentException | DateTimeException | IndexOutOfBoundsException e) {
      throw new StorageException.Damaged(
          "line %d of %s cannot be understood (%s); correct it, or move the file away"
              .formatted(lines, file, e.getMessage()),
          e);
    }
  }

  private static boolean isHeader(String record) {
    return record.startsWith("lumeo-catalog ");
  }

  private void takeRecord(String record) throws StorageException {
    int space = record.indexOf(' ');
    var word = space < 0 ? record : record.substring(0, space);
    switch (word) {
      case "put" -> {
        var fields = fields(record, space);
        var entry = entry(fields);
        keep(entry);
      }
      case "drop" -> {
        var id = new ThinId(Integer.parseInt(record.substring(space + 1)));
        if (entries.containsKey(id)) {
          dropped.add(id);
        } else {
          dropped.remove(id); // this is also written when a message creates a device
        }
        forget(id);
      }
      case NOTE -> note = parseNote(fields(record, space));
      case "delete" -> deletions.add(new ThinId(Integer.parseInt(record.substring(space + 1))));
      case "rollback" -> {
        var fields = fields(record, space);
        keep(new Rollback(entry(fields), Integer.parseInt(required(fields, "at"))));
      }
      case "options" -> {
        var fields = fields(record, space);
        options = options(fields);
        dataBlockBytes = Long.parseLong(fields.getOrDefault("block-size", "0"));
        changeCount = Long.parseLong(required(fields, "changes")) - 1;
        wholeHistory |= changeCount < 0;
        uuid = UUID.fromString(required(fields, "uuid"));
      }
      case "lumeo-catalog" -> {
        if (!record.equals(HEADER)) {
          throw new StorageException.Unsupported(
              "%s was written by a newer Lumeo (%s); open the pool with that one"
                  .formatted(file, record));
        }
      }
      default ->
          throw new StorageException.Unsupported(
              "%s has a record '%s' unknown here; open the pool with the Lumeo that wrote it"
                  .formatted(file, word));
    }
  }

  private void keep(Entry entry) {
    var id = entry.volume().id();
    entries.put(id, entry);
    rollbacks.remove(id);
  }

  private void keep(Rollback rollback) {
    rollbacks.put(rollback.entry().volume().id(), rollback);
  }

  private void forget(ThinId id) {
    entries.remove(id);
    rollbacks.remove(id);
    deletions.remove(id);
  }

  // What it says

  public Collection<Entry> entries() {
    return Collections.unmodifiableCollection(entries.values());
  }

  public @Nullable Entry entry(ThinId id) {
    return entries.get(id);
  }

  /// Rollbacks of which it is to be seen in the metadata whether they were done.
  public Collection<Rollback> rollbacks() {
    return List.copyOf(rollbacks.values());
  }

  /// Whether the device with this id was being deleted when that was last written down.
  public boolean isBeingDeleted(ThinId id) {
    return deletions.contains(id);
  }

  /// For a repair: whether a device without an entry is one that was deleted, rather than one that
  /// others made. Where history is forgotten, that is assumed.
  public boolean countsAsDeleted(ThinId id) {
    return dropped.contains(id) || (!wholeHistory && !entries.isEmpty());
  }

  /// The note of the last close, unless it was withdrawn. Others may have changed the pool since.
  public synchronized @Nullable ClosingNote note() {
    return note;
  }

  /// Whether the pool was changed, and the file takes a note. One that is missing or damaged is not
  /// written anew for that.
  synchronized boolean isNoteDue() {
    return noteDue && !unordered;
  }

  PoolOptions options() {
    return options;
  }

  UUID uuid() {
    return uuid;
  }

  /// Derived from the pool's uuid, the thin id and the creation time. Thread-safe.
  String uuid(Volume volume) {
    var created = Objects.toString(volume.createdAt(), "");
    return nameBasedUuid(uuid + " " + volume.id().value() + " " + created).toString();
  }

  private static UUID nameBasedUuid(String name) {
    return UUID.nameUUIDFromBytes(name.getBytes(StandardCharsets.UTF_8));
  }

  /// For a repair without a superblock; 0 if the pool was made by others.
  public long dataBlockBytes() {
    return dataBlockBytes;
  }

  long changeCount() {
    return changeCount;
  }

  // Changes, each durable on return

  /// Puts the entries, each for itself: a power cut before the return may leave any of them.
  void put(Collection<Entry> changed) throws IOException {
    if (!changed.isEmpty()) {
      put(changed, changed.stream().map(this::record).toList());
    }
  }

  /// Puts the entries, all or none.
  void putTogether(Collection<Entry> changed) throws IOException {
    var records = changed.stream().map(this::record).toList();
    put(changed, List.of(String.join(TOGETHER, records)));
  }

  private void put(Collection<Entry> changed, List<String> records) throws IOException {
    write(records);
    changed.forEach(this::keep);
    rewriteIfMostlyHistory();
  }

  /// Puts an entry that holds until the rollback is in the metadata, and says what holds then.
  void put(Entry now, Rollback rollback) throws IOException {
    write(List.of(record(now) + TOGETHER + record(rollback)));
    keep(now);
    keep(rollback);
  }

  /// Says that the device of this entry is being deleted, until it is [dropped][#drop].
  void beginDeletion(Entry entry) throws IOException {
    var id = entry.volume().id();
    write(List.of(record(entry) + TOGETHER + "delete " + id));
    keep(entry);
    deletions.add(id);
  }

  /// What holds in place of what is written, as long as the file cannot be changed.
  void assume(Entry entry) {
    entries.put(entry.volume().id(), entry);
  }

  void drop(Collection<ThinId> ids) throws IOException {
    if (ids.isEmpty()) {
      return;
    }
    write(ids.stream().map(id -> "drop " + id).toList());
    ids.forEach(this::forget);
    rewriteIfMostlyHistory();
  }

  void setOptions(PoolOptions changed) throws IOException {
    write(List.of(record(changed, changeCount + 1)));
    options = changed;
  }

  /// The first words about a pool that is made now: no other pool, here or elsewhere, before or
  /// after, is the same one.
  void begin(PoolOptions first, long blockBytes, Instant now) throws IOException {
    dataBlockBytes = blockBytes;
    uuid = nameBasedUuid("lumeo pool " + file.toAbsolutePath() + " " + now);
    setOptions(first);
  }

  /// Puts the note after the journal, if it [is due][#isNoteDue]. A part of it is no note, and does
  /// no harm.
  synchronized void writeNote(ClosingNote closing) throws IOException {
    noteDue = false;
    note = closing;
    var bytes = line(record(closing)).getBytes(StandardCharsets.UTF_8);
    replaceTail(bytes);
  }

  /// Cuts the note off before a commit makes it stale; that takes no space. Any thread may call it.
  ///
  /// A failure does not stop the commit, which voids the note as one of the kernel's does.
  synchronized void withdrawNote() {
    noteDue = true;
    if (note == null) {
      return;
    }
    try {
      replaceTail(new byte[0]);
      note = null;
    } catch (IOException e) {
      LOG.log(
          System.Logger.Level.WARNING,
          "the note of the last close could not be removed from {0}; check that the file is there and can be written: {1}",
          file,
          e.getMessage());
    }
  }

  /// Replaces what follows the journal, durably.
  private void replaceTail(byte[] bytes) throws IOException {
    toItsEnd(() -> {
      try (var dir = TrustedDirectory.around(file);
          var to = dir.openFile(fileName(), StandardOpenOption.WRITE)) {
        to.truncate(end);
        writeFully(to, bytes, end);
        to.force(false);
      }
    });
  }

  private synchronized void write(List<String> records) throws IOException {
    var text = new StringBuilder();
    records.forEach(record -> text.append(line(record)));
    var bytes = text.toString().getBytes(StandardCharsets.UTF_8);
    try {
      toItsEnd(() -> {
        if (unordered) {
          rewrite(records);
        } else {
          append(bytes);
          lines += records.size();
        }
      });
      changeCount += records.size();
      note = null;
      noteDue = true;
    } catch (StorageException e) {
      throw e;
    } catch (IOException e) {
      throw failure(e, bytes.length);
    }
  }

  /// Something written that can be written once more.
  @FunctionalInterface
  private interface Writing {
    void run() throws IOException;
  }

  /// An interrupt closes the file that a thread is writing. Who is interrupted here finds that out
  /// afterwards: half a change is no use to anybody.
  private static void toItsEnd(Writing writing) throws IOException {
    boolean interrupted = false;
    try {
      while (true) {
        try {
          writing.run();
          return;
        } catch (ClosedByInterruptException _) {
          interrupted |= Thread.interrupted();
        }
      }
    } finally {
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  /// When this fails, how the file ends is not known any more, and the next change writes it anew.
  private void append(byte[] bytes) throws IOException {
    var to = channel;
    if (to == null) {
      try (var dir = TrustedDirectory.around(file)) {
        dir.delete(temporaryName());
        to = dir.openFile(fileName(), StandardOpenOption.WRITE);
      }
      channel = to;
    }
    unordered = true;
    try {
      if (to.size() > end) {
        to.truncate(end);
      }
      writeFully(to, bytes, end);
      to.force(false);
    } catch (IOException e) {
      try {
        to.truncate(end);
      } catch (IOException again) {
        e.addSuppressed(again);
      }
      throw e;
    }
    end += bytes.length;
    unordered = false;
  }

  private static void writeFully(FileChannel channel, byte[] bytes, long position)
      throws IOException {
    var buffer = ByteBuffer.wrap(bytes);
    while (buffer.hasRemaining()) {
      channel.write(buffer, position + buffer.position());
    }
  }

  /// A full disk is something that the user can do something about.
  private IOException failure(IOException cause, int lengthBytes) throws IOException {
    var directory = file.toAbsolutePath().getParent();
    if (directory != null
        && Files.exists(directory)
        && Files.getFileStore(directory).getUsableSpace() < lengthBytes + 2 * BLOCK_BYTES) {
      var full =
          new StorageException.OutOfSpace(
              "%s could not be written: its file system is full; free space there and try again"
                  .formatted(file));
      full.initCause(cause);
      return full;
    }
    return new IOException(
        "%s could not be written: %s".formatted(file, cause.getMessage()), cause);
  }

  /// What is changed is durable already, so a failure here is no failure of the change: it is tried
  /// again when there are twice as many lines.
  private void rewriteIfMostlyHistory() {
    int history = lines - livingLines();
    if (lines < mostLines || history < MIN_HISTORY_LINES || history < entries.size()) {
      return;
    }
    try {
      toItsEnd(() -> rewrite(List.of()));
      mostLines = MIN_HISTORY_LINES;
    } catch (IOException e) {
      mostLines = 2 * lines;
      LOG.log(
          System.Logger.Level.WARNING,
          "{0} could not be written anew and goes on growing: {1}",
          file,
          e.getMessage());
    }
  }

  private int livingLines() {
    return entries.size() + rollbacks.size() + deletions.size();
  }

  /// Writes what lives, and `more`, beside the file, and renames that over it.
  private void rewrite(List<String> more) throws IOException {
    int living = livingLines();
    var before = record(options, changeCount - living);
    var text = new StringBuilder(line(HEADER)).append(line(before));
    entries.values().forEach(entry -> text.append(line(record(entry))));
    rollbacks.values().forEach(rollback -> text.append(line(record(rollback))));
    deletions.forEach(id -> text.append(line("delete " + id)));
    more.forEach(record -> text.append(line(record)));
    var bytes = text.toString().getBytes(StandardCharsets.UTF_8);
    var fresh = replaceFile(bytes);
    close();
    channel = fresh;
    end = bytes.length;
    lines = 2 + living + more.size();
    unordered = true; // until its name is durable
    syncDirectory(file);
    unordered = false;
  }

  /// Returns the new file, open for writing.
  private FileChannel replaceFile(byte[] bytes) throws IOException {
    try (var dir = TrustedDirectory.around(file)) {
      var fresh = dir.create(temporaryName(), TrustedDirectory.READABLE);
      try {
        writeFully(fresh, bytes, 0);
        fresh.force(true);
        dir.rename(temporaryName(), fileName());
        return fresh;
      } catch (IOException e) {
        fresh.close();
        dir.delete(temporaryName());
        throw e;
      }
    }
  }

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

  // Records

  private static String line(String record) {
    var crc = new CRC32C();
    crc.update(record.getBytes(StandardCharsets.UTF_8));
    return HexFormat.of().toHexDigits(crc.getValue(), RECORD - 1) + ' ' + record + '\n';
  }

  private String record(Entry entry) {
    return "put" + join(fields(entry));
  }

  private String record(Rollback rollback) {
    var fields = fields(rollback.entry());
    fields.put("at", Integer.toString(rollback.snapshotTime()));
    return "rollback" + join(fields);
  }

  private static String record(ClosingNote note) {
    var checksums = new StringJoiner(",");
    new TreeMap<>(note.checksums())
        .forEach((block, checksum) -> checksums.add(block + ":" + Integer.toHexString(checksum)));
    var fields = new TreeMap<String, String>();
    fields.put("mapping-root", Long.toString(note.mappingRoot()));
    fields.put("details-root", Long.toString(note.detailsRoot()));
    fields.put("checksums", checksums.toString());
    return NOTE + join(fields);
  }

  private static ClosingNote parseNote(Map<String, String> fields) {
    var checksums = new HashMap<Long, Integer>();
    for (var pair : required(fields, "checksums").split(",", -1)) {
      int colon = pair.indexOf(':');
      checksums.put(
          Long.parseLong(pair.substring(0, colon)),
          Integer.parseUnsignedInt(pair.substring(colon + 1), 16));
    }
    return new ClosingNote(
        Long.parseLong(required(fields, "mapping-root")),
        Long.parseLong(required(fields, "details-root")),
        checksums);
  }

  private Map<String, String> fields(Entry entry) {
    var volume = entry.volume();
    var fields = new TreeMap<String, String>();
    fields.put("id", volume.id().toString());
    fields.put("name", volume.name());
    fields.put("size", Long.toString(volume.sizeBytes()));
    fields.put("kind", volume.kind().name());
    fields.put("transaction", Long.toString(entry.transactionId()));
    fields.put("time", Integer.toString(entry.creationTime()));
    putIfPresent(fields, "origin", volume.origin());
    putIfPresent(fields, "origin-id", entry.originId());
    putIfPresent(fields, "created", volume.createdAt());
    putIfPresent(fields, "quota", volume.quotaBytes());
    putIfPresent(fields, "external", volume.externalOrigin());
    if (!volume.tags().isEmpty()) {
      fields.put("tags", String.join(",", volume.tags()));
    }
    return fields;
  }

  private Entry entry(Map<String, String> fields) {
    var created = fields.get("created");
    var quota = fields.get("quota");
    var volume =
        new Volume(
            required(fields, "name"),
            new ThinId(Integer.parseInt(required(fields, "id"))),
            Long.parseLong(required(fields, "size")),
            Volume.Kind.valueOf(required(fields, "kind")),
            fields.get("origin"),
            created == null ? null : Instant.parse(created),
            tags(fields.get("tags")),
            quota == null ? null : Long.valueOf(quota),
            fields.get("external"));
    var originId = fields.get("origin-id");
    return new Entry(
        volume,
        Long.parseLong(required(fields, "transaction")),
        Integer.parseInt(required(fields, "time")),
        originId == null ? null : new ThinId(Integer.parseInt(originId)));
  }

  private static SortedSet<String> tags(@Nullable String joined) {
    return joined == null
        ? Collections.emptySortedSet()
        : Collections.unmodifiableSortedSet(new TreeSet<>(List.of(joined.split(","))));
  }

  private String record(PoolOptions options, long changes) {
    var fields = new TreeMap<String, String>();
    fields.put("changes", Long.toString(changes));
    fields.put("uuid", uuid().toString());
    if (dataBlockBytes != 0) {
      fields.put("block-size", Long.toString(dataBlockBytes));
    }
    fields.put("low-water-blocks", Long.toString(options.lowWaterBlocks()));
    fields.put("zero", Boolean.toString(options.zeroNewBlocks()));
    fields.put("discard", options.discard().name());
    fields.put("read-only", Boolean.toString(options.readOnly()));
    fields.put("error-if-no-space", Boolean.toString(options.errorIfNoSpace()));
    fields.put("no-space-timeout", options.noSpaceTimeout().toString());
    fields.put("commit-period", options.commitPeriod().toString());
    fields.put("metadata-cache", Long.toString(options.metadataCacheBytes()));
    var extension = options.autoExtension();
    if (extension != null) {
      fields.put("extend-step", Long.toString(extension.stepBytes()));
      fields.put("extend-maximum", Long.toString(extension.maximumBytes()));
    }
    return "options" + join(fields);
  }

  private static PoolOptions options(Map<String, String> fields) {
    var step = fields.get("extend-step");
    return new PoolOptions(
        Long.parseLong(required(fields, "low-water-blocks")),
        Boolean.parseBoolean(required(fields, "zero")),
        DiscardMode.valueOf(required(fields, "discard")),
        Boolean.parseBoolean(required(fields, "read-only")),
        Boolean.parseBoolean(required(fields, "error-if-no-space")),
        Duration.parse(required(fields, "no-space-timeout")),
        step == null
            ? null
            : new AutoExtension(
                Long.parseLong(step), Long.parseLong(required(fields, "extend-maximum"))),
        Long.parseLong(required(fields, "metadata-cache")),
        Duration.parse(required(fields, "commit-period")));
  }

  private static void putIfPresent(Map<String, String> fields, String key, @Nullable Object value) {
    if (value != null) {
      fields.put(key, value.toString());
    }
  }

  private static String required(Map<String, String> fields, String key) {
    var value = fields.get(key);
    if (value == null) {
      throw new IllegalArgumentException("it has no " + key);
    }
    return value;
  }

  private static String join(Map<String, String> fields) {
    var text = new StringBuilder();
    fields.forEach((key, value) -> text.append(' ').append(key).append('=').append(encoded(value)));
    return text.toString();
  }

  /// Values are read by people, and most by nobody else: only what would end a word, or looks
  /// encoded, is encoded.
  private static String encoded(String value) {
    return PLAIN.matcher(value).matches()
        ? value
        : URLEncoder.encode(value, StandardCharsets.UTF_8);
  }

  /// The words after the first space, which is at `space`.
  private static Map<String, String> fields(String record, int space) {
    var fields = new HashMap<String, String>();
    boolean isPlain = record.indexOf('%') < 0 && record.indexOf('+') < 0;
    for (int begin = space + 1, stop; begin > 0 && begin < record.length(); begin = stop + 1) {
      int next = record.indexOf(' ', begin);
      stop = next < 0 ? record.length() : next;
      int equals = record.indexOf('=', begin);
      var value = record.substring(equals + 1, stop);
      fields.put(
          record.substring(begin, equals),
          isPlain ? value : URLDecoder.decode(value, StandardCharsets.UTF_8));
    }
    return fields;
  }
}
