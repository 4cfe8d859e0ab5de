package io.lumeo.ceph;

import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.InvalidArgument;
import io.lumeo.block.StorageException.Refused;
import io.lumeo.ceph.report.CephJsonValue;
import io.lumeo.commands.HostCommand;
import io.lumeo.storage.content.PaddedDigest;
import io.lumeo.storage.content.VolumeRange;
import io.lumeo.storage.content.VolumeRangeChannel;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// Presents extents of an image or snapshot as one byte sequence, read with `rbd export-diff` and
/// written with `rbd import-diff`. Not thread-safe.
final class RbdExtentChannel implements VolumeRangeChannel {
  /// The amount buffered per import.
  private static final int IMPORT_BYTES = 32 << 20;

  private final CephClient client;
  private final RbdDiffStreamCache streams;
  private final RbdVolume item;
  private final List<VolumeRange> parts;
  private final boolean writable;
  private final RbdDiffCalculator.DiffRange range;

  /// The start position of each extent, followed by the total size.
  private final long[] starts;

  private final ByteArrayOutputStream records = new ByteArrayOutputStream();
  private @Nullable RbdDiffReader stream;

  RbdExtentChannel(
      CephClient client,
      RbdDiffStreamCache streams,
      RbdVolume item,
      List<VolumeRange> parts,
      boolean writable)
      throws StorageException {
    this.client = client;
    this.streams = streams;
    this.item = item;
    this.parts = List.copyOf(parts);
    this.writable = writable;
    if (!parts.isEmpty() && parts.getLast().end() > item.sizeBytes()) {
      throw new InvalidArgument(
          "'%s' ends at byte %d, before the end of the requested range"
              .formatted(item.name(), item.sizeBytes()));
    }
    range = streams.rangeFor(item, parts);
    starts = new long[parts.size() + 1];
    for (int i = 0; i < parts.size(); i++) {
      starts[i + 1] = starts[i] + parts.get(i).lengthBytes();
    }
  }

  @Override
  public long sizeBytes() {
    return starts[parts.size()];
  }

  @Override
  public ByteBuffer read(long position, int lengthBytes) throws StorageException {
    flush();
    var bytes = new byte[lengthBytes];
    int done = 0;
    for (var piece : pieces(position, lengthBytes)) {
      if (stream == null || !stream.canRead(range, piece.offset())) {
        closeStream();
        stream = streams.acquire(item, range, piece.offset());
      }
      stream.read(piece.offset(), bytes, done, (int) piece.lengthBytes());
      done += (int) piece.lengthBytes();
    }
    return ByteBuffer.wrap(bytes);
  }

  /// Maps a range of the sequence to image extents.
  private List<VolumeRange> pieces(long position, int lengthBytes) {
    Objects.checkFromIndexSize(position, lengthBytes, sizeBytes());
    int found = Arrays.binarySearch(starts, position);
    var pieces = new ArrayList<VolumeRange>();
    long end = position + lengthBytes;
    for (int i = found < 0 ? -found - 2 : found;
        i < parts.size() && Math.max(position, starts[i]) < end;
        i++) {
      long from = Math.max(position, starts[i]);
      pieces.add(
          new VolumeRange(
              parts.get(i).offset() + from - starts[i], Math.min(end, starts[i + 1]) - from));
    }
    return pieces;
  }

  @Override
  public void write(long position, ByteBuffer bytes) throws StorageException {
    var rest = bytes.duplicate();
    for (var piece : pieces(position, rest.remaining())) {
      var data = new byte[(int) piece.lengthBytes()];
      rest.get(data);
      writeRecordHeader(RbdDiffReader.DATA, piece);
      records.writeBytes(data);
    }
    if (records.size() >= IMPORT_BYTES) {
      flush();
    }
  }

  @Override
  public void zero() throws StorageException {
    for (var part : parts) {
      writeRecordHeader(RbdDiffReader.ZEROES, part);
    }
    flush();
  }

  private void writeRecordHeader(byte tag, VolumeRange extent) throws Refused {
    if (!writable) {
      throw new Refused("'%s' is open for reading only".formatted(item.name()));
    }
    records.writeBytes(
        ByteBuffer.allocate(1 + 2 * Long.BYTES)
            .order(ByteOrder.LITTLE_ENDIAN)
            .put(tag)
            .putLong(extent.offset())
            .putLong(extent.lengthBytes())
            .array());
  }

  /// Zeroes are written like other bytes, so that every object that [#digest] asks for is there.
  private void flush() throws StorageException {
    if (records.size() > 0) {
      closeStream();
      var diff =
          ByteBuffer.allocate(RbdDiffReader.BANNER.length + records.size() + 1)
              .put(RbdDiffReader.BANNER)
              .put(records.toByteArray())
              .put(RbdDiffReader.END);
      records.reset();
      var line = client.rbd("import-diff", "--no-progress", "--sparse-size", "0", "-", item.spec());
      client.expectSuccess(
          HostCommand.of(line).withInput(diff.flip()).withTimeout(Duration.ofMinutes(10)));
    }
  }

  /// Hashes an incoming copy from its objects on the client host, since an export would restart at
  /// the first byte for every batch. Extents that were never written fail verification and are
  /// transferred.
  @Override
  public byte[] digest() throws StorageException {
    flush();
    var info = writable ? client.queryJson(client.rbd("info", item.spec())) : null;
    if (info != null && !info.at("stripe_count").isPresent()) {
      return digestOfObjects(info);
    }
    var digest = new PaddedDigest();
    for (long at = 0; at < sizeBytes(); at += MAX_IO_BYTES) {
      digest.update(read(at, (int) Math.min(MAX_IO_BYTES, sizeBytes() - at)));
    }
    return digest.finish();
  }

  private byte[] digestOfObjects(CephJsonValue info) throws StorageException {
    long objectBytes = info.at("object_size").asLong();
    var prefix = info.at("block_name_prefix").text();
    var pieces = new StringBuilder();
    for (var part : parts) {
      for (long at = part.offset(); at < part.end(); ) {
        long length = Math.min(part.end() - at, objectBytes - at % objectBytes);
        pieces
            .append(prefix)
            .append('.')
            .append(HexFormat.of().toHexDigits(at / objectBytes))
            .append(' ')
            .append(at % objectBytes)
            .append(' ')
            .append(length)
            .append('\n');
        at += length;
      }
    }
    var line = new ArrayList<>(ShellWrapperScripts.checksum());
    line.addAll(
        client.rados(
            info.at("data_pool").textOr(item.namespace().pool().name()), item.namespace().name()));
    var checksum =
        client.expectSuccess(
            HostCommand.of(line).withInput(pieces.toString()).withTimeout(Duration.ofHours(1)));
    return HexFormat.of().parseHex(checksum.split(" ", 2)[0]);
  }

  private void closeStream() {
    if (stream != null) {
      stream.close();
      stream = null;
    }
  }

  @Override
  public void close() throws StorageException {
    flush();
    if (stream != null) {
      streams.release(item, stream, parts.getLast().end());
      stream = null;
    }
  }
}
