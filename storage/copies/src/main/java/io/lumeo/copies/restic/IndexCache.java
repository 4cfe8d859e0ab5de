package io.lumeo.copies.restic;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.lumeo.common.MappedFiles;
import java.io.ByteArrayOutputStream;
import java.lang.ref.Cleaner;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import javax.crypto.Mac;
import org.sqlite.SQLiteConfig;
import org.sqlite.SQLiteOpenMode;

/// A SQLite database of the blobs in each pack, and the packs in each index file. Not thread-safe,
/// but any number of connections can share a file.
///
/// Packs and index files never change, so a row never becomes false, and none is deleted. The cache
/// does not say which of them still exist. Rows are authenticated with the repository's key, so
/// damage can hide a blob, but cannot invent or move one.
final class IndexCache implements AutoCloseable {
  private static final Cleaner CLEANER = Cleaner.create();
  private static final int PACK_SIZE_BYTES = ResticId.BYTES + Long.BYTES;
  private static final int ROWS_PER_CALL = 1024;
  private static final String SCHEMA =
      """
      PRAGMA journal_size_limit = 4194304;
      PRAGMA cache_size = -16384;
      CREATE TABLE IF NOT EXISTS files (version TEXT PRIMARY KEY, packs BLOB);
      CREATE TABLE IF NOT EXISTS packs (number INTEGER PRIMARY KEY, id BLOB, size INTEGER, UNIQUE (id, size));
      CREATE TABLE IF NOT EXISTS headers (pack INTEGER PRIMARY KEY, header BLOB);
      CREATE TABLE IF NOT EXISTS blobs (
        prefix INTEGER, pack INTEGER, position INTEGER, start INTEGER, length INTEGER, uncompressed INTEGER, mac INTEGER,
        PRIMARY KEY (prefix, pack, position)) WITHOUT ROWID;
      """;

  private final Connection connection;
  private final ResticKey key;
  private final Mac mac;
  private final boolean keepsHeaders;
  private final PreparedStatement lookup;

  /// Also closes the connection of a [BlobReader] that is no longer referenced.
  private final Cleaner.Cleanable cleanup;

  /// Where SQLite keeps the cache.
  record Database(String uri, SQLiteConfig.JournalMode journalMode) {
    /// An unlinked file, which SQLite creates only when its page cache overflows.
    static final Database TEMPORARY = new Database("", SQLiteConfig.JournalMode.DELETE);

    static final Database IN_MEMORY = new Database(":memory:", SQLiteConfig.JournalMode.MEMORY);

    /// @param file must exist
    static Database of(Path file) {
      return new Database(
          file.toUri().toString(),
          MappedFiles.isSafeToWrite(file)
              ? SQLiteConfig.JournalMode.WAL
              : SQLiteConfig.JournalMode.DELETE);
    }
  }

  /// A pack and the size that it should have.
  record PackSize(ResticId id, long sizeBytes) {}

  /// @param position its number within the pack
  record CachedBlob(PackSize pack, int position, PackEntry entry) {}

  private record BlobRow(long prefix, int pack, int position, PackEntry entry, long mac) {}

  /// @param keepsHeaders whether [#pack] is needed, which doubles the size
  IndexCache(Database database, ResticKey key, boolean keepsHeaders) throws SQLException {
    this.key = key;
    this.keepsHeaders = keepsHeaders;
    mac = key.cacheMac();
    var config = new SQLiteConfig();
    config.resetOpenMode(SQLiteOpenMode.CREATE);
    config.setGetGeneratedKeys(false);
    var opened = config.createConnection("jdbc:sqlite:" + database.uri());
    connection = opened;
    cleanup = CLEANER.register(this, () -> disconnect(opened));
    try {
      execute("PRAGMA busy_timeout = 60000; PRAGMA synchronous = OFF");
      execute("PRAGMA journal_mode = %s;\n%s".formatted(database.journalMode(), SCHEMA));
      if (database.equals(Database.IN_MEMORY)) {
        // Its pages of 4 KiB are outside the heap.
        execute("PRAGMA max_page_count = " + Runtime.getRuntime().maxMemory() / 4096);
      }
      lookup =
          connection.prepareStatement(
              "SELECT id, size, position, start, length, uncompressed, mac FROM blobs JOIN packs ON number = pack WHERE prefix = ? ORDER BY pack DESC");
    } catch (SQLException e) {
      close();
      throw e;
    }
  }

  /// The copies of a blob, most recently added first.
  List<CachedBlob> find(BlobType type, ResticId id) throws SQLException {
    var copies = new ArrayList<CachedBlob>();
    lookup.setLong(1, id.first());
    try (var rows = lookup.executeQuery()) {
      while (rows.next()) {
        var pack =
            new PackSize(
                ResticId.read(Arrays.copyOf(bytes(rows), ResticId.BYTES)), rows.getLong(2));
        var blob =
            new CachedBlob(
                pack,
                rows.getInt(3),
                new PackEntry(type, id, rows.getInt(4), rows.getInt(5), rows.getInt(6)));
        if (authenticate(blob) == rows.getLong(7)) {
          copies.add(blob);
        }
      }
    }
    return copies;
  }

  /// The versions of all index files that were added.
  Set<String> files() throws SQLException {
    var versions = new HashSet<String>();
    try (var query = connection.prepareStatement("SELECT version FROM files");
        var rows = query.executeQuery()) {
      while (rows.next()) {
        versions.add(rows.getString(1));
      }
    }
    return versions;
  }

  /// The packs that one of the [#files] lists.
  List<PackSize> packsOf(String version) throws SQLException {
    try (var query = connection.prepareStatement("SELECT packs FROM files WHERE version = ?")) {
      query.setString(1, version);
      var fields = ByteBuffer.wrap(unseal(version, query));
      var packs = new ArrayList<PackSize>();
      var id = new byte[ResticId.BYTES];
      while (fields.hasRemaining()) {
        fields.get(id);
        packs.add(new PackSize(ResticId.read(id), fields.getLong()));
      }
      return packs;
    }
  }

  /// The contents of a pack that was added.
  Pack pack(ResticId id, long sizeBytes) throws SQLException {
    try (var query =
        connection.prepareStatement(
            "SELECT header FROM packs JOIN headers ON pack = number WHERE id = ? AND size = ?")) {
      query.setBytes(1, id.toBytes());
      query.setLong(2, sizeBytes);
      return Pack.decodeHeader(id, unseal(id.toString(), query)).orElseThrow();
    }
  }

  long packCount() throws SQLException {
    try (var query = connection.prepareStatement("SELECT max(number) FROM packs");
        var rows = query.executeQuery()) {
      return rows.next() ? rows.getLong(1) : 0;
    }
  }

  /// Adds packs and index files atomically. After a failure, the cache must be closed.
  ///
  /// @param files by version; their packs are among `packs`
  void add(List<Pack> packs, Map<String, List<Pack>> files) throws SQLException {
    if (packs.isEmpty() && files.isEmpty()) {
      return;
    }
    execute("BEGIN IMMEDIATE");
    insertBlobs(insertPacks(packs));
    try (var insert = connection.prepareStatement("INSERT OR REPLACE INTO files VALUES (?, ?)")) {
      for (var file : files.entrySet()) {
        var content = new byte[PACK_SIZE_BYTES * file.getValue().size()];
        var fields = ByteBuffer.wrap(content);
        file.getValue().forEach(pack -> fields.put(pack.id().toBytes()).putLong(pack.sizeBytes()));
        insert.setString(1, file.getKey());
        insert.setBytes(2, seal(file.getKey(), content));
        insert.executeUpdate();
      }
    }
    execute("COMMIT");
    if (!files.isEmpty()) {
      // The log can be as large as the database, and the next process would read all of it.
      execute("PRAGMA wal_checkpoint(TRUNCATE)");
    }
  }

  @Override
  public void close() {
    cleanup.clean();
  }

  /// Returns the blobs of the packs that are new.
  private List<BlobRow> insertPacks(List<Pack> packs) throws SQLException {
    var blobs = new ArrayList<BlobRow>();
    int number = (int) packCount();
    try (var insert = connection.prepareStatement("INSERT OR IGNORE INTO packs VALUES (?, ?, ?)");
        var header = connection.prepareStatement("INSERT INTO headers VALUES (?, ?)")) {
      for (var pack : packs) {
        var size = new PackSize(pack.id(), pack.sizeBytes());
        insert.setInt(1, number + 1);
        insert.setBytes(2, pack.id().toBytes());
        insert.setLong(3, size.sizeBytes());
        if (insert.executeUpdate() == 0) {
          continue;
        }
        number++;
        if (keepsHeaders) {
          header.setInt(1, number);
          header.setBytes(2, seal(pack.id().toString(), Pack.encodeHeader(pack.entries())));
          header.executeUpdate();
        }
        for (int position = 0; position < pack.entries().size(); position++) {
          var entry = pack.entries().get(position);
          blobs.add(
              new BlobRow(
                  entry.id().first(),
                  number,
                  position,
                  entry,
                  authenticate(new CachedBlob(size, position, entry))));
        }
      }
    }
    return blobs;
  }

  /// In key order, each page of the table is written once.
  private void insertBlobs(List<BlobRow> blobs) throws SQLException {
    blobs.sort(Comparator.comparingLong(BlobRow::prefix));
    try (var insert =
        connection.prepareStatement("INSERT INTO blobs VALUES (?, ?, ?, ?, ?, ?, ?)")) {
      int count = 0;
      for (var blob : blobs) {
        insert.setLong(1, blob.prefix());
        insert.setInt(2, blob.pack());
        insert.setInt(3, blob.position());
        insert.setInt(4, blob.entry().offset());
        insert.setInt(5, blob.entry().lengthBytes());
        insert.setInt(6, blob.entry().uncompressedBytes());
        insert.setLong(7, blob.mac());
        insert.addBatch();
        if (++count % ROWS_PER_CALL == 0 || count == blobs.size()) {
          insert.executeBatch();
        }
      }
    }
  }

  /// Covers the type and the whole ID, so a row needs to store only a prefix of that.
  private long authenticate(CachedBlob blob) {
    var entry = blob.entry();
    mac.update(entry.id().toBytes());
    mac.update(blob.pack().id().toBytes());
    mac.update(
        ByteBuffer.allocate(Long.BYTES + 5 * Integer.BYTES)
            .putLong(blob.pack().sizeBytes())
            .putInt(entry.type() == BlobType.TREE ? 1 : 0)
            .putInt(blob.position())
            .putInt(entry.offset())
            .putInt(entry.lengthBytes())
            .putInt(entry.uncompressedBytes())
            .flip());
    return ByteBuffer.wrap(mac.doFinal()).getLong();
  }

  /// Includes the row's name, or one row could stand in for another.
  private byte[] seal(String name, byte[] content) {
    var plaintext = new ByteArrayOutputStream();
    plaintext.writeBytes(ResticId.of(name.getBytes(UTF_8)).toBytes());
    plaintext.writeBytes(content);
    return key.encrypt(plaintext.toByteArray());
  }

  private byte[] unseal(String name, PreparedStatement query) throws SQLException {
    try (var rows = query.executeQuery()) {
      return key.decrypt(rows.next() ? bytes(rows) : new byte[0])
          .filter(plaintext -> ResticId.read(plaintext).equals(ResticId.of(name.getBytes(UTF_8))))
          .map(plaintext -> Arrays.copyOfRange(plaintext, ResticId.BYTES, plaintext.length))
          .orElseThrow(
              () -> new SQLException("the row of %s is missing or damaged".formatted(name)));
    }
  }

  private static byte[] bytes(ResultSet row) throws SQLException {
    return Objects.requireNonNullElse(row.getBytes(1), new byte[0]);
  }

  private void execute(String sql) throws SQLException {
    try (var statement = connection.createStatement()) {
      statement.executeUpdate(sql);
    }
  }

  private static void disconnect(Connection connection) {
    try {
      connection.close();
    } catch (SQLException _) {
      // At worst the cache is damaged, and the next connection replaces it.
    }
  }
}
