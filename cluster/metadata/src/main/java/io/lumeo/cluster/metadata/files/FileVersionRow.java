package io.lumeo.cluster.metadata.files;

import io.lumeo.cluster.metadata.kv.KeyValueReader;
import io.lumeo.cluster.protocol.files.FileVersion;
import io.lumeo.common.binary.BinaryDecoder;
import io.lumeo.common.binary.BinaryEncoder;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/// The stored form of a [FileVersion], without its spans.
///
/// @param packed the etag and metadata
/// @param replacedMillis the time at which this version was superseded
/// @param deleted whether a delete marker superseded it
/// @param dueMillis its key in [FileTable#EXPIRY], or [#NEVER]
/// @param trashed as in [FileVersion#trashed]; stored only if set
@RecordBuilder
@SuppressWarnings("ArrayRecordComponent") // rows are compared by id
public record FileVersionRow(
    long id,
    String path,
    long modifiedMillis,
    byte[] packed,
    long sizeBytes,
    boolean deleteMarker,
    long replacedMillis,
    boolean deleted,
    long dueMillis,
    boolean trashed)
    implements FileVersionRowRecordBuilder.With {
  static final long NEVER = Long.MAX_VALUE;

  public static FileVersionRow of(
      long id,
      String path,
      long atMillis,
      byte[] packed,
      List<FileSpanRef> spans,
      boolean deleteMarker) {
    return new FileVersionRow(
        id,
        path,
        atMillis,
        packed,
        FileSpanRef.totalBytes(spans),
        deleteMarker,
        0,
        false,
        NEVER,
        false);
  }

  static FileVersionRow deleteMarker(long id, String path, long atMillis) {
    return of(id, path, atMillis, pack("", Map.of()), List.of(), true);
  }

  static byte[] pack(String etag, Map<String, String> metadata) {
    var out = new BinaryEncoder().text(etag);
    return out.list(metadata.entrySet(), each -> out.text(each.getKey()).text(each.getValue()))
        .drain();
  }

  static FileVersionRow decode(KeyValueReader.Row row) {
    var in = new BinaryDecoder(row.value());
    return new FileVersionRow(
        in.number(),
        FileTable.path(row.key()),
        in.number(),
        in.bytes(),
        in.number(),
        in.flag(),
        in.number(),
        in.flag(),
        in.flag() ? in.number() : NEVER,
        !in.isAtEnd() && in.flag());
  }

  byte[] encode() {
    var out = new BinaryEncoder().number(id).number(modifiedMillis).bytes(packed).number(sizeBytes);
    out.flag(deleteMarker).number(replacedMillis).flag(deleted).flag(dueMillis != NEVER);
    if (dueMillis != NEVER) {
      out.number(dueMillis);
    }
    return (trashed ? out.flag(true) : out).drain();
  }

  public FileVersionRow replacedAt(long millis, boolean byDeleteMarker) {
    return with().replacedMillis(millis).deleted(byDeleteMarker).build();
  }

  FileVersionRow dueAt(long millis) {
    return withDueMillis(millis);
  }

  FileVersionRow withMetadata(SortedMap<String, String> metadata) {
    return withPacked(pack(etag(), metadata));
  }

  String etag() {
    return new BinaryDecoder(packed).text();
  }

  SortedMap<String, String> metadata() {
    return view(false).metadata();
  }

  public FileVersion view(boolean latest) {
    var in = new BinaryDecoder(packed);
    var etag = in.text();
    var metadata = new TreeMap<String, String>();
    for (int left = in.count(); left > 0; left--) {
      metadata.put(in.text(), in.text());
    }
    var modifiedAt = Instant.ofEpochMilli(modifiedMillis);
    return new FileVersion(
        id,
        path,
        sizeBytes,
        modifiedAt,
        etag,
        metadata,
        deleteMarker,
        latest,
        trashed ? true : null);
  }
}
