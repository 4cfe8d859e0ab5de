package io.lumeo.copies.restic;

import io.lumeo.block.StorageException;
import io.lumeo.common.json.InvalidJsonException;
import io.lumeo.storage.content.JobMemory;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// The contents of a pack file, which is `blobs || encrypted header || header length`.
record Pack(ResticId id, List<PackEntry> entries) {
  private static final int COMPRESSED_FLAG = 2;
  private static final int MAX_HEADER_BYTES = 16 << 20;

  /// The size that the file must have.
  long sizeBytes() {
    return entries.stream().mapToLong(entry -> entry.lengthBytes() + entry.headerBytes()).sum()
        + ResticKey.OVERHEAD_BYTES
        + Integer.BYTES;
  }

  static byte[] encodeHeader(List<PackEntry> entries) {
    var header = new byte[entries.stream().mapToInt(PackEntry::headerBytes).sum()];
    var fields = ByteBuffer.wrap(header).order(ByteOrder.LITTLE_ENDIAN);
    for (var entry : entries) {
      fields
          .put(
              (byte)
                  ((entry.type() == BlobType.TREE ? 1 : 0)
                      | (entry.isCompressed() ? COMPRESSED_FLAG : 0)))
          .putInt(entry.lengthBytes());
      if (entry.isCompressed()) {
        fields.putInt(entry.uncompressedBytes());
      }
      fields.put(entry.id().toBytes());
    }
    return header;
  }

  /// Builds a pack file from encrypted blobs and their entries.
  static byte[] encode(List<PackEntry> entries, List<byte[]> blobs, ResticKey key) {
    var sealed = key.encrypt(encodeHeader(entries));
    var file =
        new byte
            [blobs.stream().mapToInt(blob -> blob.length).sum() + sealed.length + Integer.BYTES];
    var out = ByteBuffer.wrap(file).order(ByteOrder.LITTLE_ENDIAN);
    blobs.forEach(out::put);
    out.put(sealed).putInt(sealed.length);
    return file;
  }

  /// Reads the header of a pack that is in no index; empty if the pack is damaged or gone.
  static Optional<Pack> readHeader(ResticRepository repository, ResticId id, long sizeBytes)
      throws StorageException {

    long end = sizeBytes - Integer.BYTES;
    int length =
        end < 0
            ? 0
            : repository
                .readPackIfPossible(id, end, Integer.BYTES)
                .filter(bytes -> bytes.length == Integer.BYTES)
                .map(bytes -> ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN).getInt())
                .orElse(0);
    if (length <= 0 || length > Math.min(end, MAX_HEADER_BYTES)) {
      return Optional.empty();
    }
    var sealed = repository.readPackIfPossible(id, end - length, length);
    // A decoded entry takes about three times its stored size.
    try (var _ = JobMemory.reserve(4L * length, "a pack header of " + repository.name())) {
      return sealed
          .flatMap(repository.key()::decrypt)
          .flatMap(header -> decodeHeader(id, header))
          .filter(pack -> pack.sizeBytes() == sizeBytes);
    }
  }

  static Optional<Pack> decodeHeader(ResticId id, byte[] header) {
    var fields = ByteBuffer.wrap(header).order(ByteOrder.LITTLE_ENDIAN);
    var entries = new ArrayList<PackEntry>();
    try {
      for (int offset = 0; fields.hasRemaining(); offset += entries.getLast().lengthBytes()) {
        int code = fields.get();
        int length = fields.getInt();
        int uncompressed = (code & COMPRESSED_FLAG) == 0 ? 0 : fields.getInt();
        var blob = new byte[ResticId.BYTES];
        fields.get(blob);
        entries.add(
            new PackEntry(
                (code & 1) == 0 ? BlobType.DATA : BlobType.TREE,
                ResticId.read(blob),
                offset,
                length,
                uncompressed));
      }
    } catch (BufferUnderflowException _) {
      return Optional.empty();
    }
    return Optional.of(new Pack(id, entries));
  }

  /// Reads the packs of an index file. Old versions of restic could spread a pack over two files; a
  /// part with gaps is left out, so that the pack's header is read instead.
  static List<Pack> fromIndex(@Nullable Object json) throws InvalidJsonException {
    var packs = new ArrayList<Pack>();
    for (var pack : ResticJson.list(json, "packs")) {
      var entries = new ArrayList<PackEntry>();
      for (var blob : ResticJson.list(pack, "blobs")) {
        var type =
            switch (ResticJson.text(blob, "type")) {
              case "data" -> BlobType.DATA;
              case "tree" -> BlobType.TREE;
              default -> throw ResticJson.invalid("type");
            };
        entries.add(
            new PackEntry(
                type,
                ResticJson.id(blob, "id"),
                ResticJson.number(blob, "offset"),
                ResticJson.number(blob, "length"),
                ResticJson.number(blob, "uncompressed_length")));
      }
      entries.sort(Comparator.comparingInt(PackEntry::offset));
      if (isContiguous(entries)) {
        packs.add(new Pack(ResticJson.id(pack, "id"), entries));
      }
    }
    return packs;
  }

  private static boolean isContiguous(List<PackEntry> entries) {
    long end = 0;
    for (var entry : entries) {
      if (entry.offset() != end) {
        return false;
      }
      end += entry.lengthBytes();
    }
    return true;
  }

  /// The pack's element of an index file.
  Map<String, Object> toIndex() {
    var blobs = new ArrayList<Map<String, Object>>();
    for (var entry : entries) {
      var blob = new LinkedHashMap<String, Object>();
      blob.put("id", entry.id().toString());
      blob.put("type", entry.type());
      blob.put("offset", entry.offset());
      blob.put("length", entry.lengthBytes());
      if (entry.isCompressed()) {
        blob.put("uncompressed_length", entry.uncompressedBytes());
      }
      blobs.add(blob);
    }
    return Map.of("id", id.toString(), "blobs", blobs);
  }
}
