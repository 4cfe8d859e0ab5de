package io.lumeo.copies.backup;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.Damaged;
import io.lumeo.common.Sha256;
import io.lumeo.common.json.InvalidJsonException;
import io.lumeo.common.json.Json;
import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.copies.objects.ObjectStore;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/// Reads the bucket format of release 0.1.0, and verifies all that it reads. Thread-safe.
///
/// | key | content |
/// | --- | --- |
/// | `copies/HASH` | the [Manifest] of a volume's backup; `copies/HASH.trash` marks it as deleted |
/// | `chunks/HASH` | a chunk, which has the nonzero 64 KiB blocks of 4 MiB of a volume; or an index |
/// | `directories/NAME` | the list of the files of a cluster's backup |
/// | `pieces/HASH` | up to 8 MiB of such a file |
///
/// `HASH` is the SHA-256 of the content. An index has, for each chunk, its number in the volume and
/// the bitmap of its blocks as big-endian longs, and then its hash.
record ChunkedBucketReader(ObjectStore store) {
  private static final int BLOCK_BYTES = 64 << 10;
  private static final int MAX_OBJECT_BYTES = 256 << 20;
  private static final int HASH_BYTES = 32;
  private static final int INDEX_ENTRY_BYTES = 2 * Long.BYTES + HASH_BYTES;
  private static final String NAME = "\\w[\\w.+-]*";
  private static final Pattern MANIFEST_KEY = Pattern.compile("copies/[0-9a-f]{64}");
  private static final Pattern DIRECTORY_KEY = Pattern.compile("directories/" + NAME);
  private static final Pattern FILE_LINE = Pattern.compile("file (%s(/%s)*)".formatted(NAME, NAME));
  private static final Pattern PIECE_LINE = Pattern.compile("([0-9a-f]{64}) \\d+");

  /// @param chunks the number of entries in the index
  /// @param index its hash
  record Manifest(
      int format,
      String volume,
      String volumeUuid,
      String snapshot,
      String snapshotUuid,
      Instant takenAt,
      long sizeBytes,
      int sectorBytes,
      long dataBytes,
      int chunks,
      String index) {
    Manifest {
      if (format != 1 || sizeBytes <= 0 || !index.matches("[0-9a-f]{64}")) {
        throw new IllegalArgumentException("its format, size or index is not valid");
      }
    }
  }

  /// Receives the nonzero blocks of a volume, in ascending order.
  interface BlockConsumer {
    void accept(long offset, ByteBuffer block) throws StorageException;
  }

  /// The keys of the manifests that are not in the trash.
  List<String> manifestKeys() throws StorageException {
    var keys = store.list("copies/").stream().map(ObjectStore.ObjectSummary::key).sorted().toList();
    return keys.stream()
        .filter(key -> MANIFEST_KEY.matcher(key).matches() && !keys.contains(key + ".trash"))
        .toList();
  }

  Manifest manifest(String key) throws StorageException {
    try {
      return JsonRecordMapper.fromStoredTree(Json.read("it", readVerified(key)), Manifest.class);
    } catch (InvalidJsonException e) {
      throw damaged(key, "is invalid: " + HumanFormat.sanitize(String.valueOf(e.getMessage())));
    }
  }

  void readBlocks(Manifest manifest, BlockConsumer consumer) throws StorageException {
    var indexKey = "chunks/" + manifest.index();
    var index = ByteBuffer.wrap(readVerified(indexKey));
    if (index.remaining() != (long) manifest.chunks() * INDEX_ENTRY_BYTES) {
      throw damaged(indexKey, "has the wrong length");
    }
    for (long end = 0; index.hasRemaining(); ) {
      long firstBlock = index.getLong() * Long.SIZE;
      long blocks = index.getLong();
      var hash = new byte[HASH_BYTES];
      index.get(hash);
      var chunk = ByteBuffer.wrap(readVerified("chunks/" + HexFormat.of().formatHex(hash)));
      for (; blocks != 0; blocks &= blocks - 1) {
        long offset = (firstBlock + Long.numberOfTrailingZeros(blocks)) * BLOCK_BYTES;
        int length = Math.clamp(manifest.sizeBytes() - offset, 0, BLOCK_BYTES);
        if (offset < end || length == 0 || length > chunk.remaining()) {
          throw damaged(indexKey, "does not match its volume or chunks");
        }
        consumer.accept(offset, chunk.slice(chunk.position(), length));
        chunk.position(chunk.position() + length);
        end = offset + length;
      }
    }
  }

  /// The names of a cluster's data backups.
  List<String> directoryNames() throws StorageException {
    return store.list("directories/").stream()
        .map(ObjectStore.ObjectSummary::key)
        .filter(DIRECTORY_KEY.asMatchPredicate())
        .map(key -> key.substring(key.indexOf('/') + 1))
        .sorted()
        .toList();
  }

  /// The keys of the pieces of each file, by its relative path. The last line of the list is the
  /// hash of the others.
  Map<String, List<String>> files(String directoryName) throws StorageException {
    var key = "directories/" + directoryName;
    var text = new String(read(key), US_ASCII);
    var body = text.substring(0, Math.max(0, text.length() - 2 * HASH_BYTES - 1));
    if (!body.startsWith("lumeo directory 1\n") || !text.endsWith(Sha256.hex(body) + "\n")) {
      throw damaged(key, "does not match its checksum");
    }
    var files = new LinkedHashMap<String, List<String>>();
    for (var line : body.lines().skip(1).toList()) {
      var file = FILE_LINE.matcher(line);
      var piece = PIECE_LINE.matcher(line);
      if (file.matches()) {
        files.put(file.group(1), new ArrayList<>());
      } else if (piece.matches() && !files.isEmpty()) {
        files.lastEntry().getValue().add("pieces/" + piece.group(1));
      } else {
        throw damaged(key, "has an invalid line");
      }
    }
    return files;
  }

  /// Reads an object whose key ends with its hash.
  byte[] readVerified(String key) throws StorageException {
    var content = read(key);
    if (!key.endsWith("/" + Sha256.hex(content))) {
      throw damaged(key, "does not match its checksum");
    }
    return content;
  }

  private byte[] read(String key) throws StorageException {
    return store.get(key, MAX_OBJECT_BYTES).orElseThrow(() -> damaged(key, "is missing"));
  }

  private Damaged damaged(String key, String problem) {
    return new Damaged("%s/%s %s".formatted(store.name(), key, problem));
  }
}
