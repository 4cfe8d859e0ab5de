package io.lumeo.cluster.store;

import java.util.List;
import java.util.Locale;

/// The types of file in a store. Each file begins with a [ExtentStoreFileLabel].
enum ExtentStoreFileType {
  LOG(0, 4096),
  /// Its content begins at 1 MiB, so that data blocks are aligned in the file.
  DATA(1, 1 << 20),
  CHECKSUMS(2, 4096),
  METADATA(3, 4096),
  EXTENTS(4, 4096);

  /// The files that are changed through the log.
  static final List<ExtentStoreFileType> JOURNALED = List.of(DATA, CHECKSUMS, METADATA, EXTENTS);

  /// The id of this type in labels and redo records.
  final int code;

  /// Where the content begins, after the label.
  final long contentOffset;

  ExtentStoreFileType(int code, long contentOffset) {
    this.code = code;
    this.contentOffset = contentOffset;
  }

  static ExtentStoreFileType of(int code) {
    return JOURNALED.get(code - DATA.code);
  }

  String fileName() {
    return "store." + name().toLowerCase(Locale.ROOT);
  }
}
