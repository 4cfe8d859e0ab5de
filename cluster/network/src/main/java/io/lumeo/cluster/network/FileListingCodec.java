package io.lumeo.cluster.network;

import io.lumeo.cluster.protocol.files.FileListingPage;
import io.lumeo.cluster.protocol.files.FileListingQuery;
import io.lumeo.cluster.protocol.files.FileVersion;
import io.lumeo.common.binary.BinaryDecoder;
import io.lumeo.common.binary.BinaryEncoder;
import java.util.SortedMap;
import java.util.TreeMap;

/// The binary encoding of a [FileListingPage]. In JSON, encoding and parsing would take most of the
/// time of a listing.
final class FileListingCodec {
  private FileListingCodec() {}

  static byte[] encode(FileListingPage page) {
    var out = new BinaryEncoder();
    out.list(page.files(), file -> write(out, file)).texts(page.directories());
    var next = page.next();
    out.flag(next != null);
    if (next != null) {
      out.json(next);
    }
    out.flag(page.stale());
    if (page.files().stream().anyMatch(it -> it.trashed() != null)) {
      page.files().forEach(it -> out.optionalFlag(it.trashed()));
    }
    return out.drain();
  }

  /// @throws IllegalArgumentException if the bytes are malformed
  static FileListingPage decode(byte[] bytes) {
    var in = new BinaryDecoder(bytes);
    var files = in.list(() -> readVersion(in));
    var directories = in.texts();
    var next = in.flag() ? in.json(FileListingQuery.class) : null;
    boolean stale = in.flag();
    return new FileListingPage(
        in.isAtEnd() ? files : files.stream().map(it -> it.withTrashed(in.optionalFlag())).toList(),
        directories,
        next,
        stale);
  }

  private static void write(BinaryEncoder out, FileVersion file) {
    out.number(file.id()).text(file.path()).number(file.sizeBytes());
    out.instant(file.modifiedAt()).text(file.etag());
    out.list(file.metadata().entrySet(), entry -> out.text(entry.getKey()).text(entry.getValue()));
    out.flag(file.deleteMarker()).flag(file.latest());
  }

  private static FileVersion readVersion(BinaryDecoder in) {
    return new FileVersion(
        in.number(),
        in.text(),
        in.number(),
        in.instant(),
        in.text(),
        readMetadata(in),
        in.flag(),
        in.flag());
  }

  private static SortedMap<String, String> readMetadata(BinaryDecoder in) {
    var metadata = new TreeMap<String, String>();
    for (int left = in.count(); left > 0; left--) {
      metadata.put(in.text(), in.text());
    }
    return metadata;
  }
}
